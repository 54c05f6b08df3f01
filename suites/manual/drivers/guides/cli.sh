# Runs the commands against one member. The first command must itself wait for the member to start.
CLUSTER=m1=http://127.0.0.1:2380
export ETCDCTL_ENDPOINTS=127.0.0.1:2379
start m1
section Connecting
section Keys
test -z "$(quorate get --prefix jobs/)"

quorate put config/mode slow
background watch "React to changes"
await grep -qsx slow mode.txt
quorate put config/mode fast
await grep -qsx fast mode.txt
stop watch

has_watchers() { curl --silent http://127.0.0.1:2379/metrics | grep -x "etcd_debugging_mvcc_watcher_total $1"; }
await has_watchers 0
background changes "React to changes" 2
await has_watchers 1
section "Dump and load"
section Transactions
await grep -q "very fast" changes.jsonl
stop changes

background candidate Elections
background listener Elections 2
await logs candidate host-1
await logs listener host-1
stop listener candidate

# `queue remove` needs a failed job.
node --input-type=module --eval '
  import { connect } from "quorate/client";
  const db = await connect({ endpoints: ["127.0.0.1:2379"], connectTimeoutMs: 30_000 });
  const mails = db.queue("queues/mails");
  await mails.push("eve");
  await (await mails.take()).fail(new Error("the mailbox is full"));
  await db.close();'
rest
test -z "$(quorate get --prefix queues/mails/failed/)"
test -z "$(quorate get --prefix workers/)"
complete -p quorate
