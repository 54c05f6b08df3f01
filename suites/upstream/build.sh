#!/usr/bin/env bash
# `build.sh DIR` builds etcd 3.5's end-to-end suite as DIR/e2e.test, and puts etcd's programs into DIR/bin.
# The source and the Go compiler come from Debian unstable. They are unpacked in DIR, so the system is not changed.
set -euo pipefail
mkdir -p "$1"
cd "$1"
[[ ! -x e2e.test ]] || exit 0

KEYRING=/usr/share/keyrings/debian-archive-keyring.gpg
fail() { echo "cannot build etcd's end-to-end suite: $1" >&2 && exit 1; }
command -v apt-get >/dev/null && [[ -f $KEYRING ]] || fail "it needs apt-get and the package debian-archive-keyring"
mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m1 '/debian/$' || true)
mirror=${DEBIAN_MIRROR:-$mirror}
[[ -n $mirror ]] || fail "apt has no Debian mirror, so name one in DEBIAN_MIRROR"

# An empty status file tells apt that nothing is installed, so it downloads every dependency.
rm -rf apt go bin
mkdir -p apt/lists/partial apt/archives/partial
touch apt/status
echo "deb [signed-by=$KEYRING] $mirror sid main" >apt/sources.list
apt=(apt-get -qq -o "Dir::Etc::sourcelist=$PWD/apt/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State=$PWD/apt"
  -o "Dir::State::status=$PWD/apt/status" -o "Dir::Cache=$PWD/apt" -o APT::Sandbox::User=root -o Debug::NoLocking=1)
"${apt[@]}" update
"${apt[@]}" install --download-only --no-install-recommends golang-go golang-etcd-server-dev etcd-server etcd-client
for deb in apt/archives/{golang,etcd}-*.deb; do dpkg -x "$deb" go; done
rm -r apt
ln -s go/usr/bin bin
[[ $(bin/etcd --version) == "etcd Version: 3.5."* ]] || fail "the etcd of Debian unstable is no longer 3.5"

GOROOT=$(echo "$PWD"/go/usr/lib/go-*)
export GOROOT GOPATH=$PWD/go/usr/share/gocode GOCACHE=$PWD/gocache GO111MODULE=off GOTOOLCHAIN=local GOGC=400
tests=$GOPATH/src/go.etcd.io/etcd/tests
# Debian skips some tests because of its own build machines.
find "$tests" -type f -name '*.go' -exec sed -i '/t\.Skip.*Debian-/d' {} +
"$GOROOT/bin/go" test -C "$tests/e2e" -c -o "$PWD/e2e.test" .
rm -r "$GOCACHE"
