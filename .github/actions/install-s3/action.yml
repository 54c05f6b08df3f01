name: install-s3
description: Puts rclone, whose S3 server the tests of backups start, and age on the PATH.
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
      with:
        environment-name: programs
        create-args: --channel conda-forge rclone age
    - shell: bash
      run: echo "$MAMBA_ROOT_PREFIX/envs/programs/bin" >> "$GITHUB_PATH"
