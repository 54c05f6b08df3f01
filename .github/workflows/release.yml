# Publishes the commit of a tag vVERSION to npm, with provenance, under the name in the repository variable
# NPM_PACKAGE_NAME. Without that variable it fails and publishes nothing. CONTRIBUTING.md has the steps of a release.
# It also attaches the archives and the separate libraries to a GitHub release, and pushes the images if the variable
# IMAGE_NAME is set.
#
# The repository's owner sets up these things once:
#
# - NPM_PACKAGE_NAME is a name such as @OWNER/quorate, because `quorate` on npm belongs to an unrelated program.
# - The workflow stores no token for npm, so an owner of the npm package must make it a trusted publisher:
#       npm trust github PACKAGE --repo OWNER/REPOSITORY --file release.yml --env npm --allow-publish
#   This needs npm 11.15, two-factor authentication, and a package that exists. So publish the very first version by
#   hand, from the artifact `package`. A new trusted publisher expires unless it publishes within two days, so run the
#   command just before the second release. Provenance needs a public repository.
# - For images, IMAGE_NAME is REGISTRY/OWNER/NAME, and the environment `images` has the secrets REGISTRY_USER and
#   REGISTRY_PASSWORD. The tags are VERSION, and VERSION-etcd-3.5 to VERSION-etcd-3.7, each for both processors.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - name: Check that the tag names the package's version
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - uses: ./.github/actions/setup
      # Some tests nest user namespaces, which Ubuntu denies even if root has created the outer one.
      - run: sudo sysctl --ignore kernel.apparmor_restrict_unprivileged_userns=0
      # Power cuts and images need root. Some tests then become another user, who cannot enter a home directory.
      - name: Run every test, and fail if one is skipped
        run: |
          sudo cp -r . /srv/checkout
          sudo -H env "PATH=$PATH" CI=true QUORATE_PROGRAMS=/srv/programs /srv/checkout/.ci/run --full --no-skips

  pack:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm ci
      - run: mkdir "$RUNNER_TEMP/libraries" && npm run libraries "$RUNNER_TEMP/libraries"
      - run: for file in "$RUNNER_TEMP"/libraries/*.tgz; do node_modules/.bin/publint --strict "$file"; done
      - uses: actions/upload-artifact@v7
        with:
          name: libraries
          path: ${{ runner.temp }}/libraries/*.tgz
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
      # Any finding fails, except the one for the CommonJS declarations with which `require` loads an ES module.
      - run: |
          NO_COLOR=1 node_modules/.bin/publint --level warning ./*.tgz | tee "$RUNNER_TEMP/publint"
          test "$(grep -oP '^\d+\. \K\S+ \S+ \S+ \S+' "$RUNNER_TEMP/publint")" = 'pkg.exports["."].require.types types is interpreted'
      - uses: actions/upload-artifact@v7
        with:
          name: package
          path: "*.tgz"

  build:
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          check-latest: true
          package-manager-cache: false
      - run: npm ci
      - run: npm run archive -- --node "$(command -v node)"
      - name: Check that the archive serves a write
        run: |
          tar -xzf ./*.tar.gz -C "$RUNNER_TEMP"
          cd "$RUNNER_TEMP"/quorate-v*
          ./etcd &
          ./etcdctl --command-timeout=1m put greeting hello
          kill $!
      - name: Build the images, and check that each serves a write
        run: |
          docker build --tag "quorate:$GITHUB_REF_NAME-$ARCH" .
          for target in etcd-3.5 etcd-3.6 etcd-3.7; do
            docker build --target "$target" --tag "quorate:$GITHUB_REF_NAME-$target-$ARCH" .
          done
          for tag in $(docker images quorate --format '{{.Tag}}'); do
            docker run --detach --name member "quorate:$tag"
            docker exec member quorate put greeting hello -w fields --command-timeout=1m
            docker rm --force member
          done
          docker save --output "images-$ARCH.tar" quorate
      - uses: actions/upload-artifact@v7
        with:
          name: archive-${{ matrix.arch }}
          path: "*.tar.gz*"
      - uses: actions/upload-artifact@v7
        with:
          name: images-${{ matrix.arch }}
          path: images-*.tar

  # Only the jobs below may publish, and they run no code of the repository or of its dependencies.
  publish:
    needs: [pack, build]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    environment: npm
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@v8
        with:
          name: package
      - run: npm publish ./*.tgz --provenance --access public

  publish-archives:
    needs: [pack, build]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: archive-*
          merge-multiple: true
      - uses: actions/download-artifact@v8
        with:
          name: libraries
      - run: sha256sum ./*.tgz | cat ./*.sha256 - > SHA256SUMS && sha256sum --check SHA256SUMS
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md." ./*.tar.gz ./*.tgz SHA256SUMS

  publish-images:
    if: vars.IMAGE_NAME != ''
    needs: [pack, build]
    runs-on: ubuntu-latest
    timeout-minutes: 20
    environment: images
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: images-*
          merge-multiple: true
      - env:
          IMAGE: ${{ vars.IMAGE_NAME }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          for file in images-*.tar; do docker load --input "$file"; done
          for tag in "$GITHUB_REF_NAME"{,-etcd-3.5,-etcd-3.6,-etcd-3.7}; do
            name=$IMAGE:${tag#v}
            for arch in amd64 arm64; do
              docker tag "quorate:$tag-$arch" "$name-$arch"
              docker push "$name-$arch"
            done
            docker buildx imagetools create --tag "$name" "$name-amd64" "$name-arm64"
          done
