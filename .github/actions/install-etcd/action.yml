name: Install etcd
description: Installs the etcd releases that the tests compare Quorate with, and the transcripts of etcd-io/raft.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        for pair in QUORATE_ETCD=3.5.30 QUORATE_ETCD_36=3.6.14 QUORATE_ETCD_37=3.7.1; do
          variable=${pair%=*} version=v${pair#*=}
          mkdir -p "$RUNNER_TEMP/$variable"
          curl -fsSL "https://github.com/etcd-io/etcd/releases/download/$version/etcd-$version-linux-amd64.tar.gz" |
            tar -xz --strip-components=1 -C "$RUNNER_TEMP/$variable"
          echo "$variable=$RUNNER_TEMP/$variable/etcd" >> "$GITHUB_ENV"
        done
        # The conformance suites and the manual's commands use etcdctl and etcdutl of 3.5.
        echo "QUORATE_ETCD_DIR=$RUNNER_TEMP/QUORATE_ETCD" >> "$GITHUB_ENV"
        echo "$RUNNER_TEMP/QUORATE_ETCD" >> "$GITHUB_PATH"
    - shell: bash
      run: |
        git clone --quiet --depth 1 --branch v3.7.0 https://github.com/etcd-io/raft "$RUNNER_TEMP/raft"
        echo "RAFT_CORPUS=$RUNNER_TEMP/raft" >> "$GITHUB_ENV"
