# The functions that every driver of a page can use. ROOT is the checkout, and PAGE is the page's file.
# DEV_PORT is the first of six free ports, for `quorate dev`.
# With `# Needs: bucket`, BUCKET is the URL of an empty bucket, and the AWS variables are set for it.

# A busy machine must not fail a command of the page.
export ETCDCTL_COMMAND_TIMEOUT=30s ETCDCTL_DIAL_TIMEOUT=30s
# This writes to stderr, because the redirections of the failed command still apply.
report_failure() {
  echo "--- stopped at: $1 (in ${FUNCNAME[*]:1})"
  tail -n 12 ./*.log "$BLOCKS"/*.log 2> /dev/null | cut -c 1-400 || true
}
trap '{ test $? = 0 || report_failure "$BASH_COMMAND"; eval "${CLEAN_UP:-}"; } >&2' EXIT
trap 'echo "the driver has timed out"; exit 124' TERM
(sleep "${PAGE_SECONDS:-600}"; kill 0) &
disown

# --- Running the page. A block is named by its heading, and by its position under that heading (default 1).

lines_under() { awk -F '\t' -v heading="$1" '$2 == heading { print $1 }' "$BLOCKS/index"; }
line_of() { lines_under "$1" | sed -n "${2:-1}p" | grep . || { echo "no block ${2:-1} under \"$1\"" >&2; false; }; }
run_line() {
  echo "--- line $1"
  touch "$BLOCKS/$1.ran"
  source "$BLOCKS/$1.sh"
  echo "--- end"
}
run_new() { local _line; for _line; do if [[ ! -e $BLOCKS/$_line.ran ]]; then run_line "$_line"; fi; done; }

# block HEADING [N] runs one block in this shell. Never call it in a condition, where bash ignores failing commands.
block() { local _line; _line=$(line_of "$@"); run_line "$_line"; }
# section HEADING runs the blocks under the heading that have not run yet, and `rest` those of the whole page.
section() { line_of "$1" > /dev/null; run_new $(lines_under "$1"); }
rest() { run_new $(cut -f 1 "$BLOCKS/index"); }
# failing HEADING [N] runs a block that must fail. The output on the page shows the reason.
failing() {
  local _line _code
  _line=$(line_of "$@")
  set +e
  (set -e; run_line "$_line")
  _code=$?
  set -e
  test "$_code" != 0
}
# background NAME HEADING [N] runs a block in a second terminal. Its output is in NAME.log, and `stop NAME` ends it.
background() {
  local _line
  _line=$(line_of "${@:2}")
  touch "$BLOCKS/$_line.ran" "$BLOCKS/$_line.log"
  ln -sf "$BLOCKS/$_line.log" "$1.log"
  # The terminal has its own process group. Its first process ends that group when the terminal closes.
  script --quiet --flush --return --command "stty cols 200 rows 50; echo \$\$ > '$BLOCKS/$1.group'
    trap 'kill -KILL 0' HUP; trap : TERM; bash -euo pipefail -c 'trap exit TERM; . $BLOCKS/$_line.sh' &
    while kill -0 \$! 2> /dev/null; do wait \$!; done; wait \$!" /dev/null >> "$1.log" 2>&1 &
  PID[$1]=$!
}
# substitute OLD NEW replaces an example value in all blocks, such as a revision or a host, with the real one.
substitute() {
  local _file _text
  grep -qF -- "$1" "$BLOCKS"/*.sh || { echo "no block has \"$1\"" >&2; return 1; }
  for _file in "$BLOCKS"/*.sh; do _text=$(< "$_file"); printf '%s\n' "${_text//"$1"/"$2"}" > "$_file"; done
}
# in_checkout makes this folder look like a built checkout, in which the package is not installed.
in_checkout() {
  rm ../node_modules/quorate
  cp "$ROOT/package.json" .
  ln -s "$ROOT/bin" "$ROOT/dist" .
}

# --- Waiting and checking.

# await COMMAND... repeats the command until it succeeds.
await() {
  local _limit=$((SECONDS + 400))
  until "$@"; do
    if ((SECONDS > _limit)); then echo "timed out: $*" >&2; return 1; fi
    sleep "${POLL_SECONDS:-0.3}"
  done
}
# logs NAME TEXT succeeds if NAME.log has the text, and `shows TEXT` if `quorate status` prints it.
logs() { grep -qsF -- "$2" "$1.log"; }
shows() { quorate status > status.log 2>&1 || true; grep -F -- "$1" status.log; }

# --- The members m1 to m4. USUAL has further flags for all of them.

CLUSTER=m1=http://127.0.0.1:2380,m2=http://127.0.0.1:12380,m3=http://127.0.0.1:22380
declare -A CLIENT=([m1]=2379 [m2]=12379 [m3]=22379 [m4]=32379) PEER=([m1]=2380 [m2]=12380 [m3]=22380 [m4]=32380) PID
USUAL=()

# start NAME [FLAG...] starts a member in the background, with its data in data/NAME and its output in NAME.log.
start() {
  local client=http://127.0.0.1:${CLIENT[$1]} peer=http://127.0.0.1:${PEER[$1]}
  quorate --name "$1" --data-dir "data/$1" --initial-cluster "$CLUSTER" --listen-client-urls "$client" \
    --advertise-client-urls "$client" --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
    "${USUAL[@]}" "${@:2}" >> "$1.log" 2>&1 &
  PID[$1]=$!
}
signal_and_wait() {
  local name target
  for name in "${@:2}"; do
    target=${PID[$name]}
    if [[ -e $BLOCKS/$name.group ]]; then target=-$(< "$BLOCKS/$name.group"); rm "$BLOCKS/$name.group"; fi
    kill "$1" -- "$target" || true
    wait "${PID[$name]}" || true
  done
}
stop() { signal_and_wait -TERM "$@"; }
crash() { signal_and_wait -KILL "$@"; }

# one_member [FLAG...] and three_members [FLAG...] start a cluster, wait for it, and set ETCDCTL_ENDPOINTS.
one_member() {
  CLUSTER=m1=http://127.0.0.1:2380
  export ETCDCTL_ENDPOINTS=127.0.0.1:2379
  start m1 "$@"
  await logs m1 "ready to serve"
}
three_members() {
  local name
  export ETCDCTL_ENDPOINTS=127.0.0.1:2379,127.0.0.1:12379,127.0.0.1:22379
  for name in m1 m2 m3; do start "$name" "$@"; done
  for name in m1 m2 m3; do await logs "$name" "ready to serve"; done
  await shows "No problems"
}
# default_urls is for a page that starts a member without URLs. It sets them, so that their ports are replaced too.
default_urls() {
  export ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2379 ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
  export ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380 ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:2380
  export ETCDCTL_ENDPOINTS=127.0.0.1:2379
}
