import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { statusOf } from "@quorate/api";
import {
  type Answered,
  compactAll,
  deleteAll,
  deleteOp,
  get,
  getOp,
  KEYS_PER_BATCH,
  LabCluster,
  type LabMember,
  put,
  putOp,
  SERVER_MAIN,
  scatteredPuts,
  swap,
  urlOf,
  watchPrefix,
} from "@quorate/harness";
import {
  AuthService,
  ElectionService,
  encodeUtf8,
  KVService,
  LeaseService,
  LockService,
  newAuthRoleAddRequest,
  newAuthUserAddRequest,
  newCampaignRequest,
  newTxnRequest,
  WatchService,
} from "@quorate/proto";

const REFUSED = `8 ${statusOf("NoMemory").message}`;
/** Raises the request timeout to 15 s, for one large deletion on a busy machine. */
const LONG_REQUESTS = "--election-timeout=5000";
const SMALL_HEAP = [process.execPath, "--max-old-space-size=48", "--max-semi-space-size=4", SERVER_MAIN];

/** Sends numbered requests, `width` at a time, until one is refused. Returns how many succeeded. */
async function fill(width: number, most: number, send: (n: number) => Promise<Answered<unknown>>): Promise<number> {
  for (let sent = 0; sent < most; sent += width) {
    const results = await Promise.all(Array.from({ length: width }, (_, i) => send(sent + i)));
    const failures = results.filter(({ response }) => response === undefined);
    for (const { status } of failures) assert.equal(`${status.code} ${status.message}`, REFUSED);
    if (failures.length > 0) return sent + width - failures.length;
  }
  return assert.fail("nothing was refused");
}

async function assertRefusesGrowth({ client, place }: LabMember): Promise<void> {
  const name = encodeUtf8("name");
  const nested = newTxnRequest({ failure: [{ request: { kind: "requestTxn", value: swap("a", "1", "2") } }] });
  const failures = await Promise.all([
    client.failure(KVService.put, put("a", "1")),
    client.failure(KVService.txn, swap("a", "1", "2")),
    client.failure(KVService.txn, nested),
    client.failure(KVService.txn, newTxnRequest({ success: [putOp("compact_rev_key", "1"), putOp("a", "1")] })),
    client.failure(LeaseService.leaseGrant, { ID: 0n, TTL: 60 }),
    client.failure(LockService.lock, { name, lease: 1n }),
    client.failure(ElectionService.campaign, newCampaignRequest({ name })),
    client.failure(AuthService.userAdd, newAuthUserAddRequest({ name: "user" })),
    client.failure(AuthService.roleAdd, newAuthRoleAddRequest({ name: "role" })),
  ]);
  assert.deepEqual(
    failures,
    failures.map(() => REFUSED),
  );
  const url = urlOf(place.clientPort);
  assert.equal((await fetch(`${url}/v3/kv/put`, { method: "POST", body: '{"key":"YQ=="}' })).status, 429);
  assert.equal((await fetch(`${url}/kv/a`, { method: "PUT", body: "1" })).status, 507);
  assert.match(await (await fetch(`${url}/metrics`)).text(), /^quorate_memory_refusing_writes 1$/m);
}

async function acceptsWritesAgain(member: LabMember): Promise<void> {
  await member.wait("a put succeeds", async () => (await member.client.call(KVService.put, put("z", "1"))).response);
}

describe("server/process: the memory limit", () => {
  it("refuses growth when leases fill the heap, restarts, and recovers after revocations", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, program: SMALL_HEAP });
    const member = await cluster.leader();
    const grantFrom = (first: number): Promise<number> =>
      fill(500, 1e6, (n) => member.client.call(LeaseService.leaseGrant, { ID: BigInt(first + n), TTL: 3_600 }));
    const granted = await grantFrom(1);
    await member.logged("memory limit reached");
    await assertRefusesGrowth(member);
    await member.client.ok(KVService.txn, swap("compact_rev_key", "1", "2"));
    await member.client.ok(KVService.txn, newTxnRequest({ success: [deleteOp("a")], failure: [getOp("a")] }));
    const keepAlive = member.client.stream(LeaseService.leaseKeepAlive);
    keepAlive.call.write({ ID: 1n });
    assert.equal((await keepAlive.until(1))[0]?.TTL, 3_600);

    await member.kill();
    await cluster.boot(member);
    await member.ready();
    await member.client.ok(KVService.range, get("a"));
    const grantedLater = await grantFrom(2e6);
    const { leases } = await member.client.ok(LeaseService.leaseLeases, {});
    assert.equal(leases.length, granted + grantedLater);
    while (leases.length > granted / 2)
      await Promise.all(leases.splice(-500).map((lease) => member.client.ok(LeaseService.leaseRevoke, lease)));
    await acceptsWritesAgain(member);
  });

  it("refuses keys on the leader for a follower with less memory, which restarts and recovers after a compaction", async (t) => {
    const cluster = await LabCluster.startFor(t, {
      mode: "spawned",
      size: 3,
      later: 1,
      flags: [LONG_REQUESTS],
      program: SMALL_HEAP,
    });
    const leader = await cluster.leader();
    const small = cluster.members[2] ?? assert.fail();
    const flags = [`--memory-limit-bytes=${160 * 1024 * 1024}`];
    await cluster.boot(small, flags);
    await small.ready();
    // A linearizable read keeps the writer from running ahead of the follower.
    const caughtUp = <T>(result: T): Promise<T> => small.client.ok(KVService.range, get("a")).then(() => result);
    const batches = await fill(4, 5_000, (n) =>
      leader.client.call(KVService.txn, scatteredPuts(n, 800, 1)).then(caughtUp),
    );
    await small.logged("memory limit reached");
    await leader.logged("peer reached its memory limit");

    await small.kill();
    await cluster.boot(small, flags);
    await small.ready();
    await cluster.settled();
    const { count } = await small.client.ok(KVService.range, get("0", { rangeEnd: Uint8Array.of(0), countOnly: true }));
    assert.equal(count, batches * KEYS_PER_BATCH);
    // One deletion, whose tombstones outlast a compaction at its revision.
    await deleteAll(small.client);
    await compactAll(small.client);
    for (const member of cluster.members) await acceptsWritesAgain(member);
  });

  it("stays within it while all of its long keys are deleted under a watch", async (t) => {
    const limitMib = 640;
    const flags = [LONG_REQUESTS, `--memory-limit-bytes=${limitMib * 2 ** 20}`];
    const member = await (await LabCluster.startFor(t, { mode: "spawned", size: 1, flags })).leader();
    const keys = await fill(2, 5_000, (n) =>
      member.client.call(KVService.put, put(`jobs/${n}/`.padEnd(100_000, "x"), "")),
    );
    const watch = member.client.stream(WatchService.watch);
    watch.call.write(watchPrefix("jobs/"));
    await watch.until(1);
    let peakMib = 0;
    const sampler = setInterval(() => {
      const kib = /^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${member.process.child.pid}/status`, "utf8"))?.[1];
      peakMib = Math.max(peakMib, Number(kib) / 1024);
    }, 5);
    try {
      await deleteAll(member.client);
      assert.equal((await watch.until(2))[1]?.events.length, keys);
      await compactAll(member.client);
    } finally {
      clearInterval(sampler);
    }
    assert.ok(peakMib > 0 && peakMib < limitMib, `${peakMib} MiB with ${keys} keys`);
  });
});
