# Publishes the commit of a tag vVERSION to npm, with provenance, under the name in the repository variable
# NPM_PACKAGE_NAME. Without that variable it fails and publishes nothing. CONTRIBUTING.md has the steps of a release.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          package-manager-cache: false
      - name: Check that the tag names the package's version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - uses: ./.github/actions/setup
      - run: .ci/run
      - name: Give the package the name that the repository's owner has set
        id: name
        env:
          NPM_PACKAGE_NAME: ${{ vars.NPM_PACKAGE_NAME }}
        run: |
          if [[ ! $NPM_PACKAGE_NAME =~ ^(@[a-z0-9._-]+/)?[a-z0-9._-]+$ || $NPM_PACKAGE_NAME == quorate ]]; then
            echo "::error::Set the repository variable NPM_PACKAGE_NAME to a package name that you own. The name quorate belongs to an unrelated program."
            exit 1
          fi
          npm pkg set "name=$NPM_PACKAGE_NAME"
          npm pkg delete private
      # npm accepts provenance only if the package names the repository that built it.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm pack
      - run: node_modules/.bin/publint --strict ./*.tgz
      - uses: actions/upload-artifact@v7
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
          package-manager-cache: false
      - uses: actions/download-artifact@v8
        with:
          name: package
      - run: npm publish ./*.tgz --provenance --access public
