# The suites that take too long for every push, and `npm test` again, with its long tests and random seeds. Each prints the seed that repeats a failure.
name: nightly
on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  suite:
    name: ${{ matrix.script }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        script:
          - test -- --long --expect-skips .ci/skips/any-machine
          - test:clients -- --slow
          - test:mixed
          - test:install
          - test:windows
          - test:failover
          - test:services
          - sim -- --seeds 2000
          - sim:mutants
          - damage
          - test:repair
          - test:overload
          - test:restores
          - fuzz
          - bench
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - if: startsWith(matrix.script, 'test:clients')
        uses: actions/setup-go@v6
        with:
          go-version: stable
          cache-dependency-path: conformance/clients/clientv3/go.sum
      - if: matrix.script == 'test:windows'
        run: sudo apt-get update && sudo apt-get install -y --no-install-recommends wine wine64
      - uses: ./.github/actions/install-etcd
      - uses: ./.github/actions/install-s3
      - run: npm ci
      - run: npm run ${{ matrix.script }}
