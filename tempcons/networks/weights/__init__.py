"""Downloads, verifies, loads and stores weights. ``manifest.yaml`` lists the published files and their licences."""
