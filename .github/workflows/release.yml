# Publishes the commit of a tag vVERSION to npm, with provenance. CONTRIBUTING.md has the steps before it.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          package-manager-cache: false
      - name: Check that the tag names the package's version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - uses: ./.github/actions/install-etcd
      - uses: ./.github/actions/install-s3
      - run: npm ci
      - run: npm run check
      - run: npm test -- --expect-skips .ci/skips/any-machine
        env:
          SEED: 1
      # npm accepts provenance only if the package names the repository that built it.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm pack
      - run: npx publint --strict ./*.tgz
      - uses: actions/upload-artifact@v4
        with:
          name: package
          path: "*.tgz"

  # Only this job may publish, and it runs no code of the repository or of its dependencies.
  publish:
    needs: pack
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - uses: actions/download-artifact@v4
        with:
          name: package
      - run: npm publish ./*.tgz --provenance --access public
