# Hardens a CMake project from its own tests, and shows what exploration finds as code scanning alerts.
# The project calls atomfix_harden() for its targets. Set the repository variable ATOMFIX_DEB to the URL of a package from `make deb`.
name: atomfix
on: [push, pull_request]
permissions:
  actions: read
  contents: read
  security-events: write
jobs:
  harden:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # Exploration switches address randomization off, which Docker's default filter forbids.
      options: --security-opt seccomp=unconfined
    env:
      CC: atomfix-cc
      CXX: atomfix-c++
      ATOMFIX_DEB: ${{ vars.ATOMFIX_DEB }}
      # A short multithreaded test of yours.
      TEST: build/queue_test
    steps:
      - name: Install atomfix
        run: |
          apt-get update
          apt-get install -y cmake curl git
          curl -fsSL "$ATOMFIX_DEB" -o /tmp/atomfix.deb
          apt-get install -y /tmp/atomfix.deb
      - uses: actions/checkout@v4
      - name: Build, profile, and install hardened
        run: |
          cmake -B build -DCMAKE_BUILD_TYPE=RelWithDebInfo
          cmake --build build --parallel
          atomfix profile --project build -- ctest --test-dir build
          cmake --install build --prefix dist --strip
      - name: Explore
        # The test must load the hardened libraries, and `check` needs them unstripped.
        run: |
          cmake --install build --prefix unstripped
          atomfix harden "$TEST" -o "$TEST.hard"
          export LD_LIBRARY_PATH="$PWD/unstripped/lib"
          atomfix check "$TEST.hard" --timeout 120 --junit atomfix.xml
      - name: Report
        if: ${{ !cancelled() }}
        run: |
          export LD_LIBRARY_PATH="$PWD/unstripped/lib"
          atomfix report "$TEST.hard" -o atomfix.sarif
          atomfix report "$TEST.hard" -o atomfix.html
      - uses: github/codeql-action/upload-sarif@v3
        if: ${{ !cancelled() }}
        with:
          sarif_file: atomfix.sarif
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: atomfix
          path: |
            dist
            atomfix.*
