# Runs the README's commands on every push. On Linux it also compares Quorate with etcd. Long suites: nightly.yml.
name: ci
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
env:
  # A commit gets the same random inputs in every run; nightly.yml draws new ones.
  SEED: 1
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    name: ${{ matrix.os }}, Node ${{ matrix.node }}
    runs-on: ${{ matrix.os }}
    # The suite has never run on macOS or Windows (docs/platforms.md), so these two jobs only report.
    continue-on-error: ${{ matrix.os != 'ubuntu-latest' }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest]
        node: [20, 22, 24]
        include:
          - os: macos-latest
            node: 24
          - os: windows-latest
            node: 24
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      - if: runner.os == 'Linux'
        uses: ./.github/actions/install-etcd
      - if: runner.os == 'Linux'
        uses: ./.github/actions/install-s3
      - run: npm install
      - if: runner.os != 'Linux'
        run: npm test
      - if: runner.os == 'Linux'
        run: npm test -- --expect-skips .ci/skips/any-machine

  check:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - run: npm ci
      - run: npm run check
