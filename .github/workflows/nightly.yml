# Runs the long suites in full, and every test file with random seeds. A failure prints its seed.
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
          - test -- --long --seed=random --expect-skips .ci/skips/rights
          - sim -- --seeds 2000
          - suite -- artifacts
          - suite -- clients --slow
          - suite -- damage
          - suite -- fuzz --seed=random
          - suite -- install
          - suite -- leaks
          - suite -- leaks --proxy --seconds=60
          - suite -- machines docker
          - suite -- machines kubernetes
          - suite -- machines systemd
          - suite -- mixed
          - suite -- mutants
          - suite -- overload
          - suite -- power
          - suite -- raft
          - suite -- repair
          - suite -- restores
          - suite -- robustness
          - suite -- schedules --seed=random
          - suite -- services
          - bench -- micro
    env:
      # Building and running the images needs root, and so do power cuts and virtual machines.
      NEEDS_ROOT: ${{ startsWith(matrix.script, 'suite -- machines') || contains(fromJSON('["suite -- artifacts", "suite -- power", "suite -- robustness"]'), matrix.script) }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      - uses: ./.github/actions/setup
      - run: .ci/install
      - if: startsWith(matrix.script, 'suite -- machines')
        run: sudo apt-get update && .ci/install machines
      - run: npm ci
      - if: env.NEEDS_ROOT == 'false'
        run: npm run ${{ matrix.script }}
      - if: env.NEEDS_ROOT == 'true'
        run: sudo env "PATH=$PATH" "QUORATE_PROGRAMS=$HOME/.cache/quorate-tests" QUORATE_NO_SKIPS=1 npm run ${{ matrix.script }}
