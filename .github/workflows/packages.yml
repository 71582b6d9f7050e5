name: Packages
on:
  push:
    branches: [main]
    tags: ["*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The oldest supported Debian, since the packages need the glibc that built them or a newer one.
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: make dist
      - run: make deb
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          if-no-files-found: error
          path: |
            target/dist/*.tar.gz
            target/debian/*.deb
