name: Set up
description: Provides Go and micromamba for .ci/install, and keeps what that script installs between runs.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version: stable
        cache-dependency-path: suites/clients/clientv3/go.sum
    - uses: mamba-org/setup-micromamba@v3
    # A release does not trust what other runs have cached.
    - if: github.ref_type != 'tag'
      uses: actions/cache@v5
      with:
        path: ~/.cache/quorate-tests
        key: programs-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('.ci/install') }}
