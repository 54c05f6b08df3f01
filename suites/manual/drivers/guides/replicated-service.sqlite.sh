# Starts, backs up, moves, repairs, recovers and restores the SQLite example, and checks the data after each step.
for ports in 7001/2380 7002/12380 7003/22380 7013/22381 7014/32381; do
  substitute ":${ports%/*}" ":${ports#*/}"
done
for ports in 8001/2379 8002/12379 8003/22379 8004/32379; do
  substitute ":${ports%/*}/" ":${ports#*/}/"
  substitute " ${ports%/*} " " ${ports#*/} "
done
ln -s ../node_modules node_modules
has() { test "$(curl --silent "http://127.0.0.1:$2/seats")" = "$1"; }
all_have() { local port; for port in "${@:2}"; do await has "$1" "$port"; done; }
ANN='[{"seat":"A1","guest":"ann"}]'

for n in 1 2 3; do block Start $n; done
all_have '[]' 2379 12379 22379
section Start
has "$ANN" 22379

mkdir wrong
cp simulate.mjs wrong
sed 's/:now + 600000/random() % 1000/' database.mjs > wrong/database.mjs
if node wrong/simulate.mjs 1 > wrong.log 2>&1; then false; fi
logs wrong "replicas have diverged"
node --input-type=module <<'END'
import { equal, notEqual, throws } from "node:assert/strict";
import { createReadStream, statSync, truncateSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { Database } from "./database.mjs";
const [long, short, cut, upgraded] = Array.from({ length: 4 }, () => new Database("cut"));
for (const seat of ["A1", "A2"]) long.apply({ name: "hold", seat, guest: "ann", now: 1 });
long.apply({ name: "book", seat: "A1", guest: "ann", now: 2 });
long.apply({ name: "expire", now: 700_000 });
short.apply({ name: "hold", seat: "A1", guest: "ann", now: 5 });
notEqual(short.digest(), long.digest());
short.apply({ name: "book", seat: "A1", guest: "ann", now: 6 });
equal(short.digest(), long.digest());

// A snapshot of version 1 has no digest.
const old = new DatabaseSync("cut/old.db");
old.exec("CREATE TABLE seats (seat TEXT PRIMARY KEY, guest TEXT NOT NULL, until INTEGER) STRICT");
old.exec("INSERT INTO seats VALUES ('A1', 'ann', NULL)");
await upgraded.restoreStream(createReadStream("cut/old.db"));
equal(upgraded.digest(), long.digest());

await long.suspend("token");
truncateSync("cut/token.db", statSync("cut/token.db").size - 1);
await cut.resume("token");
throws(() => cut.digest(), /is cut short/);
END

section "Back up"
for n in 1 2; do block "Addresses and TLS" $n; done
all_have "$ANN" 2379 12379 22379
section "Addresses and TLS"

section "Replace a replica"
all_have "$ANN" 32379

for n in 1 2 3; do block "Recover from one survivor" $n; done
all_have "$ANN" 32379
section "Recover from one survivor"

for n in 1 2; do block "Restore a backup" $n; done
all_have "$ANN" 2379 12379 22379
block "Restore a backup" 3
