/** A client that leaks cannot kill a member or the proxy, and `status` names it. `suites/leaks` has the long runs. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { statusOf } from "@quorate/api";
import { Metadata } from "@quorate/grpc";
import {
  authenticate,
  enableAuth,
  get,
  getPrefix,
  LabClient,
  LabCluster,
  LabProxy,
  LEAK_PREFIX,
  Leak,
  put,
  runQuorate,
  SERVER_MAIN,
  watchPrefix,
  workBesideLeak,
} from "@quorate/harness";
import { encodeUtf8, KVService, LeaseService, LoadService, LockService, WatchService } from "@quorate/proto";
import { skipWithoutLinux } from "@quorate/testkit";
import { statusAt } from "../testing/node-status.ts";

const SMALL_HEAP = [process.execPath, "--max-old-space-size=48", "--max-semi-space-size=4", SERVER_MAIN];
const { message: TOO_MUCH } = statusOf("ClientHoldsTooMuch");
const NO_ROOM = /watches get no events until a member has memory/g;
const REFUSALS = {
  ...{ streams: TOO_MUCH, renewals: TOO_MUCH, health: TOO_MUCH, locks: TOO_MUCH, observers: TOO_MUCH },
  watches: `rpc error: code = Unavailable desc = ${TOO_MUCH}`,
  "long-keys": `rpc error: code = Unavailable desc = ${TOO_MUCH}`,
  "long-metadata": TOO_MUCH,
  connections: "closed",
};

async function leakUntilRefused(t, port, kind, token?) {
  const leak = new Leak(port, token);
  t.after(() => leak.close());
  await leak.run(kind, () => leak.refused > 0 || leak.opened > 100_000);
  assert.equal(leak.refusal, REFUSALS[kind], kind);
  return leak;
}

async function holdersAt({ client }) {
  return (await client.ok(LoadService.report, { cluster: false, limit: 0 })).members.find(({ load }) => load).load
    .holders;
}

async function smallMember(t) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, program: SMALL_HEAP });
  return cluster.leader();
}

describe("server/process: a client that leaks", { skip: skipWithoutLinux("127.0.0.2"), concurrency: 2 }, () => {
  it("is refused for each kind while others work, and its memory is free again when it leaves", async (t) => {
    const member = await smallMember(t);
    for (const kind of Object.keys(REFUSALS)) {
      const leak = await leakUntilRefused(t, member.place.clientPort, kind);
      if (kind.startsWith("long-")) assert.ok(leak.opened < 1_000, `${leak.opened} with ${kind}`);
      await workBesideLeak(member.place.clientPort, 0);
      const { codes, problems } = await statusAt([member.clientUrl]);
      assert.deepEqual(codes, ["error MemberProblem"], kind);
      assert.match(problems[0].largestUser.text, /^The largest holder is the address 127\.0\.0\.2, with /);
      leak.close();
      const isGone = async () => (await holdersAt(member)).every(({ address }) => address !== "127.0.0.2") || undefined;
      await member.wait(`the ${kind} are released`, isGone);
    }
    assert.deepEqual((await statusAt([member.clientUrl])).codes, []);
    assert.match(member.log, /clients hold nearly all the memory.*"address":"127\.0\.0\.2"/);
  });

  it("loses its calls if it leaves large responses unread on many connections", async (t) => {
    const flags = [`--memory-limit-bytes=${160 * 2 ** 20}`];
    const member = await (await LabCluster.startFor(t, { mode: "spawned", size: 1, flags })).leader();
    await member.client.ok(KVService.put, put(`${LEAK_PREFIX}large`, "v".repeat(1_000_000)));
    const leak = new Leak(member.place.clientPort);
    t.after(() => leak.close());
    await leak.run("unread-reads", () => leak.opened > 200);
    await member.wait("calls are dropped", () => member.log.match(/did not read them.*"address":"127\.0\.0\.2"/)?.[0]);
    await member.client.ok(KVService.range, get(`${LEAK_PREFIX}large`));
  });

  it("is not confused with one that streams many lists at once, and reads them", { timeout: 120_000 }, async (t) => {
    const flags = [`--memory-limit-bytes=${200 * 2 ** 20}`];
    const member = await (await LabCluster.startFor(t, { mode: "spawned", size: 1, flags })).leader();
    for (let i = 0; i < 25; i++) await member.client.ok(KVService.put, put(`list/${i}`, "v".repeat(100_000)));
    const { clientPort } = member.place;
    const watch = async (client: LabClient) => {
      const stream = client.stream(WatchService.watch);
      stream.call.write(watchPrefix("list/"));
      await stream.until(1);
      return stream.status?.message;
    };
    const list = async (client: LabClient) => {
      const stream = client.stream(KVService.rangeStream);
      stream.call.send(getPrefix("list/"));
      await stream.until(1);
      assert.equal(await LabClient.with(clientPort, watch), undefined, "a new connection and watch are accepted");
      assert.equal((await stream.ended).message, "");
    };
    await Promise.all(Array.from({ length: 48 }, () => LabClient.with(clientPort, list)));
    assert.doesNotMatch(member.log, /clients hold nearly all the memory/);
  });

  it("cannot take all places of waiting locks, however much memory there is", async (t) => {
    const member = await (await LabCluster.startFor(t, { mode: "spawned", size: 1 })).leader();
    const leak = new Leak(member.place.clientPort);
    t.after(() => leak.close());
    await leak.run("locks", () => leak.refused > 0 || leak.opened > 15_000);
    assert.equal(leak.refusal, "etcdserver: too many requests");
    const lock = () => member.client.ok(LockService.lock, { name: encodeUtf8("other"), lease: 0n });
    const { key } = await lock();
    const waiting = lock();
    await member.client.ok(KVService.put, put("a", "1"));
    await member.client.ok(KVService.put, put("a", "2"));
    await member.client.ok(LockService.unlock, { key });
    await waiting;
  });

  it("is a user if there is one, whose name only root learns", async (t) => {
    const member = await smallMember(t);
    await enableAuth(member.client, "secret", ["root", "leaker"]);
    const token = (await authenticate(member.client, "leaker", "secret")).get("token");
    await leakUntilRefused(t, member.place.clientPort, "streams", token);
    const { problems } = await statusAt([member.clientUrl], "--user=root:secret");
    assert.match(problems[0].largestUser.text, /the user "leaker" at the address 127\.0\.0\.2.*streams: \d+, watches/);
    const anonymous = await statusAt([member.clientUrl]);
    assert.deepEqual(anonymous.problems.find(({ kind }) => kind === "client_memory").largestUser.command, ["top"]);
    assert.doesNotMatch(JSON.stringify(anonymous), /leaker|127\.0\.0\.2/);
    const { stdout } = runQuorate("top", "--user=root:secret", `--endpoints=${member.clientUrl}`);
    assert.match(stdout, /HOLDS .*\n.* leaker@127\.0\.0\.2\n/);
  });

  it("moves the watches of our client to a member that has memory", async (t) => {
    const onPlaced = (member, i) => i === 0 && member.use(SMALL_HEAP);
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 2, onPlaced });
    const [small, large] = cluster.members;
    const db = await cluster.connect();
    const { revision } = await db.put("k", "1");
    const count = 4_000;
    const firstOf = async (watch) => (await watch[Symbol.asyncIterator]().next()).value;
    const events = await Promise.all(
      Array.from({ length: count }, () => firstOf(db.watch({ key: "k", fromRevision: revision }))),
    );
    assert.equal(events.filter(Boolean).length, count);
    await large.stop();
    await cluster.boot(large);
    await db.put("k", "2");
    const watchesAt = async (member) => (await holdersAt(member))[0].watches;
    const areAllOpen = async () => (await watchesAt(small)) + (await watchesAt(large)) === count || undefined;
    await cluster.wait("all watches are open again", areAllOpen);
    assert.ok(small.log.includes(TOO_MUCH));
  });

  it("is refused by the proxy, which passes on a member's refusal too", async (t) => {
    const member = await smallMember(t);
    const endpoints = [`--endpoints=${member.clientUrl}`];
    const small = await LabProxy.start(endpoints, join(member.place.dataDir, "../small.log"), SMALL_HEAP);
    t.after(() => small.stop());
    const leak = await leakUntilRefused(t, small.port, "watches");
    await workBesideLeak(small.port, 0);
    leak.close();
    const large = await LabProxy.start(endpoints, join(member.place.dataDir, "../large.log"));
    t.after(() => large.stop());
    await leakUntilRefused(t, large.port, "watches");
    const { ID } = await large.client().ok(LeaseService.leaseGrant, { ID: 0n, TTL: 60 });
    const renewals = large.client().stream(LeaseService.leaseKeepAlive);
    renewals.call.write({ ID });
    assert.equal((await renewals.until(1))[0]?.TTL, 60, "the proxy's other clients keep their leases");
  });

  it("keeps a stopped member's watches waiting, and the proxy says why", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, program: SMALL_HEAP });
    const [leader, [stopped]] = [await cluster.leader(), await cluster.followers()];
    const proxy = await LabProxy.start(
      [`--endpoints=${cluster.clientUrls}`],
      join(leader.place.dataDir, "../proxy.log"),
    );
    t.after(() => proxy.stop());
    await cluster.wait("the proxy has connected", () => proxy.log.match(/connected to a member/g)?.[2]);
    // The members take turns, so each stream has watches on all of them.
    const patient = proxy.client().stream(WatchService.watch);
    const impatient = proxy.client().stream(WatchService.watch, Metadata.of([["hasleader", "true"]]));
    for (const stream of [patient, impatient]) {
      for (let i = 0; i < 9; i++) stream.call.write(watchPrefix("kept/"));
      await stream.until(9);
    }
    const leak = await leakUntilRefused(t, proxy.port, "watches");
    assert.doesNotMatch(proxy.log, NO_ROOM, "a new watch is refused, and does not wait");

    await stopped.kill();
    await leader.client.ok(KVService.put, put("kept/k", "v"));
    assert.equal((await impatient.ended).message, TOO_MUCH);
    assert.equal(proxy.log.match(NO_ROOM)?.length, 1);
    leak.close();
    const events = (await patient.until(18)).flatMap(({ watchId, events }) => events.map(() => watchId));
    assert.deepEqual(events.sort(), [0, 1, 2, 3, 4, 5, 6, 7, 8]);
  });
});
