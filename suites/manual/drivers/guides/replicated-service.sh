# Runs the StatefulSet's pods as processes. One restarts on its folder, and one is replaced under its old URL.
PORTS=(2380 12380 22380)
for n in 0 1 2; do substitute "bank-$n.bank:7000" "127.0.0.1:${PORTS[n]}"; done
substitute '"0.0.0.0:7000"' 'new URL(process.env.OWN_URL).host'
substitute '`/data/' '`data/'
section Kubernetes

cat > service.mjs <<'END'
import { createServer } from "node:http";
import { jsonCodec, startReplica } from "quorate/replicate";
import { options } from "./pod.mjs";

let count = 0;
const machine = { apply: () => ++count, snapshot: () => Buffer.from(`${count}`), restore: (bytes) => (count = Number(Buffer.from(bytes))) };
const replica = await startReplica({ ...options, machine, codec: jsonCodec() });
const routes = {
  "/count": () => replica.propose(1),
  "/ready": () => replica.read().then(() => count),
  "/remove": () => replica.removeMember(2),
  "/add": () => replica.addMember(4, options.members[2]),
};
createServer((request, response) =>
  routes[request.url]().then((result) => response.end(`${result}`), (error) => response.writeHead(503).end(error.message)),
).listen(Number(process.argv[2]), "127.0.0.1");
process.once("SIGTERM", () => replica.stop());
console.log(await replica.ended);
process.exit();
END
MEMBERS=$(node -p 'require(process.argv[1]).parseAllDocuments(fs.readFileSync("bank.yaml", "utf8"))
  .map((object) => (assert.deepEqual(object.errors, []), object.toJS()))[0].data.MEMBERS' "$ROOT/node_modules/yaml")
export MEMBERS
pod() {
  OWN_URL=http://127.0.0.1:${PEER[$1]} node service.mjs "${CLIENT[$1]}" > "$1.log" 2>&1 &
  PID[$1]=$!
}
ask() { curl --silent --fail "http://127.0.0.1:${CLIENT[$1]}/$2"; }
counts() { test "$(ask "$1" ready)" = "$2"; }

for name in m1 m2 m3; do pod $name; done
for name in m1 m2 m3; do await counts $name 0; done
ask m1 count
stop m2
pod m2
await counts m2 1

crash m2
rm -r data/2
pod m2
await logs m2 LostData
await counts m1 1
ask m1 remove
ask m1 add
MEMBERS=${MEMBERS/'"2"'/'"4"'}
pod m2
await counts m2 1
stop m1
pod m1
await counts m1 1

block "Restore a backup" 4
node backup.mjs
test -d new/member
