# Runs each language's program against one member. A language whose tool is not selected only has its files written.
# Needs: etcd

# program HEADING N runs the section, and checks the output of its block N if that block is selected.
program() {
  section "$1" | tee program.log
  if line_of "$1" "$2" &> /dev/null; then
    logs program "changed to hello"
    logs program "is hello"
  fi
}

default_urls
background member "Before you start"
await logs member "ready to serve"
section etcdctl
section Node.js
program Go 2
program Python 2
program Java 3
program Rust 2
rest
# The ETag from before the last write must be refused.
test "$(curl --silent --output /dev/null --write-out '%{http_code}' --request PUT --data late \
  --header "If-Match: $etag" "$kv/greeting")" = 412
stop member
