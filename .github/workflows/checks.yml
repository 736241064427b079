name: checks

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  make:
    name: make ${{ matrix.targets }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        targets: [lint docs, test-settings test-all, demo]
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      # Each job has its own cache, because the demo downloads fewer networks than the tests.
      - uses: actions/cache@v5
        with:
          path: ~/.cache/tempcons
          key: weights ${{ matrix.targets }} ${{ hashFiles('tempcons/networks/weights/manifest.yaml') }}
      - run: make ${{ matrix.targets }}
        env:
          PIP_NO_CACHE_DIR: "1" # a second copy of PyTorch could fill the disk
