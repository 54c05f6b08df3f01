# On every push, runs the README's test command on each system, and the parts of .ci/run side by side on Linux. The long suites are in nightly.yml.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    # The suite has never run on macOS or Windows (docs/reference/guarantees.md), so these two jobs only report.
    continue-on-error: ${{ matrix.os != 'ubuntu-latest' }}
    timeout-minutes: 15
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - run: npm install
      - run: npm test

  part:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        part: [sample, install, simulations, artifacts, clusters, files, alone]
    steps:
      - uses: actions/checkout@v6
        with:
          # The earlier releases are built from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      # These parts install few programs or none, so they must not save the cache that the others restore.
      - if: matrix.part != 'sample' && matrix.part != 'install' && matrix.part != 'simulations'
        uses: ./.github/actions/setup
      - if: matrix.part == 'simulations'
        uses: actions/setup-go@v6
        with:
          go-version: stable
          cache-dependency-path: suites/raft/generator/go.sum
      - run: .ci/run --full "$PART"
        env:
          PART: ${{ matrix.part }}
