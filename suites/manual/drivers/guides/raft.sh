# Runs the counter and checks its values. It must also survive the loss of a replica, which then catches up.
ln -s ../node_modules node_modules
export PEER_PORTS=2380,12380,22380
for ports in 8001/2379 8002/12379 8003/22379; do
  substitute ":${ports%/*}" ":${ports#*/}"
done
substitute " 8001" " 2379"
replica() {
  node counter.mjs "$1" "$2" > "$3.log" 2>&1 &
  await logs "$3" listening
}
counts() { test "$(curl --silent "http://127.0.0.1:$1")" = "$2"; }

block "A counter on three processes"
background first "A counter on three processes" 2
await logs first listening
replica 2 12379 second
replica 3 22379 third
await counts 2379 0
block "A counter on three processes" 3
counts 22379 2

crash first
await counts 12379 2
curl --fail -X POST http://127.0.0.1:12379
replica 1 2379 restarted
await counts 2379 3
