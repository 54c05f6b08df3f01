/**
 * Runs docs/guides/recover.md. Each test causes the outage of one section, waits for the symptom that the page's table quotes,
 * runs that section's blocks as they are written, and checks that the cluster serves its data again.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { examplesRunBy, skipWithoutLinux } from "@quorate/testkit";
import { outagesOf, SECTIONS, symptom } from "./testing/outages.ts";

const { outage, tested } = outagesOf(examplesRunBy("suites/manual/process-recover.test.ts"));

/** Backs up the cluster to an encrypted bucket, with `config/mode` at `REVISION` and changed after it. */
const BACK_UP = `
BACKUP=$BUCKET/cluster
age-keygen -o key.txt
quorate backup run --to "$BACKUP" --encrypt-to "$(age-keygen -y key.txt)" >> backup.log 2>&1 &
PID[backup]=$!
await quorate backup verify "$BACKUP" --identity key.txt
REVISION=$(quorate put config/mode fast --json | tr -dc 0-9)
last=$(quorate put config/mode wrong --json | tr -dc 0-9)
await quorate backup restore "$BACKUP" --identity key.txt --revision "$last" --prefix config/ --dry-run
stop backup`;

const FILL_QUOTA = `
head -c 500000 /dev/zero > value
while quorate put big < value; do :; done
await refuses ${symptom("database space exceeded")}
await shows ${symptom("The NOSPACE alarm blocks all writes")}`;

describe("suites/manual/recover", { skip: skipWithoutLinux("the shell's tools") }, () => {
  outage(
    "A member is down",
    (replace) => `
boot
crash m3
rm -r data/m3/member/wal
await shows ${symptom("m3 cannot be reached")}
${replace}`,
  );

  outage(
    "Damaged data",
    (replace) => `
boot
stop m2
echo garbage | tee data/m2/member/backend/*/db.lmdb
start m2
await shows ${symptom("has repaired its data")}
id=$(printf %u "0x$(quorate member list | grep -w m3 | cut -f 1)")
curl --silent --fail http://127.0.0.1:2379/v3/maintenance/alarm \\
  --data '{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": "'"$id"'"}'
await shows ${symptom("The CORRUPT alarm blocks all writes")}
${replace}`,
  );

  outage(
    "A join is stuck",
    (remove) => `
boot
await quorate member add m4 --learner --peer-urls http://127.0.0.1:32380
start m4 --initial-cluster "$CLUSTER,m4=http://127.0.0.1:32380" --initial-cluster-state existing
await shows "m4 is a learner"
crash m4 m3
rm -r data/m3
start m3 --join "$ETCDCTL_ENDPOINTS" --replace
await logs m3 ${symptom("too many learner members")}
${remove}
await logs m3 "joined the cluster as a voter"`,
  );

  outage(
    "The quorum is lost",
    (force, rejoin) => `
boot
quorate get greeting --endpoints 127.0.0.1:12379
crash m1 m3
rm -r data/m1
await shows ${symptom("The cluster has no leader")}
await shows "The best survivor is m2"
${force}
${rejoin}`,
  );

  outage(
    "Only replicas are left",
    (restore, rejoin) => `
boot
CLIENT[m5]=31379 PEER[m5]=31380
for name in m4 m5; do start "$name" --join "$ETCDCTL_ENDPOINTS" --replica; done
await logs m4 "ready to serve"
await logs m5 "ready to serve"
last=$(quorate put last write --json --endpoints 127.0.0.1:32379 | tr -dc 0-9)
crash m1 m2 m3 m4
rm -r data/m1 data/m2 data/m3
${restore}
test "$(quorate get last)" = write
test "$(quorate put probe 1 --json | tr -dc 0-9)" -gt $((last + 1000000))
if wait "\${PID[m5]}"; then false; fi
logs m5 ${symptom("this read replica may have the newest copy")}
quorate snapshot status data/m5/member/snap/db
${rejoin}
await quorate get last --endpoints 127.0.0.1:32379`,
  );

  outage(
    "All members are lost",
    (automatic, manual) => `
lose() { crash m1 m2 m3; rm -r data; shows ${symptom("No member responds")}; }
boot
${BACK_UP}
lose
${automatic}
test "$(quorate get config/mode)" = wrong
serves
lose
${manual}
test "$(quorate get config/mode)" = fast`,
    "bucket",
  );

  outage(
    "Drills and forks",
    (drill) => `
boot
${BACK_UP}
quorate backup list "$BACKUP" --json > before.json
${drill}
quorate backup list "$BACKUP" --json | cmp - before.json`,
    "bucket",
  );

  outage(
    "Keys were deleted by mistake",
    (fromHistory, fromBackup) => `
boot
${BACK_UP}
quorate del --prefix config/ --yes
${fromHistory}
test "$(quorate get config/mode)" = fast
quorate del --prefix config/ --yes
quorate compact "$(quorate put probe 1 --json | tr -dc 0-9)"
${fromBackup}
test "$(quorate get config/mode)" = fast`,
    "bucket",
  );

  outage(
    "NOSPACE",
    (free, disarm) => `
USUAL=(--quota-backend-bytes 8000000)
boot
${FILL_QUOTA}
${free}
serves
crash m1 m2 m3
rm -r data
USUAL+=(--auto-disarm-nospace=false)
boot
${FILL_QUOTA}
${free}
refuses "database space exceeded"
${disarm}`,
  );

  outage(
    "A disk is full",
    (move) => `
mkdir data larger
mount -t tmpfs -o size=200m tmpfs data
CLEAN_UP='umount --lazy data'
start m1 --data-dir larger/m1; start m2 --data-dir larger/m2; start m3
await shows "No problems"
quorate put greeting hello
fallocate --length "$(($(df --output=avail -B 1 data | tail -n 1) - 40000000))" data/ballast
await shows ${symptom("is low on disk space")}
cat /dev/zero > data/rest || true
await logs m3 ${symptom("the disk is full")}
await quorate put meanwhile 1
quorate status || true
${move}`,
    "mount",
  );

  outage(
    "Memory",
    (free) => `
# The election timeout also gives the deletion more time on a busy machine.
USUAL=(--memory-limit-bytes 100000000 --election-timeout 3000)
boot
node -e 'for (let i = 0; i < 2e4; i++) console.log(JSON.stringify({ key: "jobs/" + i + "x".repeat(1000), value: "" }))' > jobs
if quorate load jobs; then exit 1; fi
await refuses ${symptom("a member is near its memory limit")}
await shows ${symptom("has reached its memory limit")}
${free}`,
  );

  outage(
    "Members of another history",
    (swap) => `
boot
stop m1; stop m2; stop m3
mv data volumes
start m1; start m2; start m3
await shows "No problems"
quorate put greeting unwanted
stop m3
rm -r data/m3
mv volumes/m3 data/m3
start m3
await logs m3 ${symptom("keep all of these directories")}
${swap}
quorate snapshot status unwanted.db`,
  );

  it("has a test for every section", () => {
    // process-recover-slow.test.ts has the first one.
    assert.deepEqual(["## The cluster is slow", ...tested], SECTIONS);
  });
});
