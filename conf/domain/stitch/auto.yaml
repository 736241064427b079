defaults: [in]
