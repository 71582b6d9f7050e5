# Explores the tests of a CMake project, and shows the bugs as code scanning alerts.
name: atomfix
on: [push, pull_request]
permissions:
  actions: read
  contents: read
  security-events: write
jobs:
  test:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # Optional: Docker's defaults forbid the namespaces that make atomfix's sandbox faster, and turning address randomization off.
      # Ubuntu's runners allow user namespaces only with CAP_SYS_ADMIN.
      options: --cap-add SYS_ADMIN --security-opt seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined
    env:
      CC: atomfix-cc
      CXX: atomfix-c++
      # Write the URL of a package from `make deb` here. A pull request from a fork gets no repository variables or secrets.
      ATOMFIX_DEB: https://example.com/atomfix.deb
    steps:
      - name: Install atomfix
        run: |
          apt-get update
          apt-get install -y cmake curl git make
          curl -fsSL "$ATOMFIX_DEB" -o /tmp/atomfix.deb
          apt-get install -y /tmp/atomfix.deb
      - uses: actions/checkout@v7
      - name: Build
        run: |
          cmake -B build -DCMAKE_BUILD_TYPE=Debug
          cmake --build build --parallel "$(nproc)"
      - name: Explore
        run: atomfix test build -j "$(nproc)" --timeout 300 --junit atomfix.xml --sarif atomfix.sarif --html atomfix.html
      - uses: github/codeql-action/upload-sarif@v4
        if: ${{ !cancelled() && hashFiles('atomfix.sarif') != '' }}
        with:
          sarif_file: atomfix.sarif
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: atomfix
          path: |
            atomfix.*
            build/**/*.schedule
