/**
 * The gRPC proxy while its members restart, freeze, are cut off, lose their quorum, are learners, or require a login.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import { Metadata, StatusCode } from "@quorate/grpc";
import {
  authenticate,
  deleteOp,
  enableAuth,
  get,
  type LabClient,
  LabCluster,
  type LabMember,
  LabProxy,
  type OpenStream,
  put,
  putOp,
  urlOf,
  watchPrefix,
} from "@quorate/harness";
import {
  ClusterService,
  ElectionService,
  encodeUtf8,
  FilterType,
  KVService,
  LeaseService,
  newCampaignRequest,
  newCompactionRequest,
  newLeaseGrantRequest,
  newMemberAddRequest,
  newTxnRequest,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { startCluster } from "@quorate/server";
import { request, skipWithoutLinux, tempFolder, waitUntil } from "@quorate/testkit";

type WatchStream = OpenStream<WatchRequest, WatchResponse>;

const WITHIN_MS = 60_000;
const TTL = 600;
const HAS_LEADER = Metadata.of([["hasleader", "true"]]);
const PROGRESS: WatchRequest = { requestUnion: { kind: "progressRequest", value: {} } };
const HEALTHY = '200 {"health":"true","reason":""}';

let proxies = 0;

async function startProxy(t: TestContext, root: string, members: readonly (LabMember | string)[], ...flags: string[]) {
  const urls = members.map((member) => (typeof member === "string" ? member : urlOf(member.place.clientPort)));
  const endpoints = `--endpoints=${urls.join()}`;
  const proxy = await LabProxy.start([endpoints, ...flags], join(root, `proxy${proxies++}.log`));
  const client = proxy.client();
  t.after(async () => {
    client.close();
    await proxy.stop();
  });
  await connected(proxy, members.length);
  return { proxy, client };
}

/** Waits until the proxy has made `count` connections since its start. */
function connected(proxy: LabProxy, count: number): Promise<true> {
  return waitUntil("the proxy is connected", WITHIN_MS, () => connections(proxy) >= count || undefined);
}

function connections(proxy: LabProxy): number {
  return proxy.log.split("connected to a member").length - 1;
}

async function page({ port }: LabProxy, path: string): Promise<string> {
  const { status, body } = await request(port, "GET", path);
  return `${status} ${body}`;
}

function pageMatches(proxy: LabProxy, path: string, pattern: RegExp): Promise<true> {
  return waitUntil(`${path} is ${pattern}`, WITHIN_MS, async () => pattern.test(await page(proxy, path)) || undefined);
}

/** Waits for a condition of an open stream. */
function whileOpen<T>(stream: WatchStream, what: string, probe: () => T | undefined): Promise<T> {
  return waitUntil(what, WITHIN_MS, () => {
    assert.equal(stream.status, undefined, "the stream has ended");
    return probe();
  });
}

/** Sends the create requests at once, and returns their responses. */
function create(stream: WatchStream, prefix: string, ...watches: Partial<WatchCreateRequest>[]) {
  const created = (): WatchResponse[] => stream.messages.filter((message) => message.created);
  const before = created().length;
  for (const watch of watches) stream.call.write(watchPrefix(prefix, watch));
  const isDone = (): boolean => created().length === before + watches.length;
  return whileOpen(stream, "the watches are created", () => (isDone() ? created().slice(before) : undefined));
}

/** Waits for `count` events of a watch, and returns all that it has. */
function eventsOf(stream: WatchStream, id: number, count: number) {
  return whileOpen(stream, `watch ${id} has ${count} events`, () => {
    const events = stream.messages.flatMap(({ watchId, events }) => (watchId === id ? events : []));
    return events.length >= count ? events : undefined;
  });
}

function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes && decodeUtf8(bytes);
}

/** Creates the key once, even if an attempt is lost with its leader. */
async function write(cluster: LabCluster, key: string, client?: LabClient): Promise<void> {
  const isAbsent = { key: encodeUtf8(key), target: 1, result: 0, rangeEnd: undefined, targetUnion: undefined } as const;
  const txn = newTxnRequest({ compare: [isAbsent], success: [putOp(key, "1")] });
  const through = client ?? (await cluster.leader()).client;
  await cluster.wait(
    `${key} is written`,
    async () => (await through.call(KVService.txn, txn, { timeoutMs: 2_000 })).response,
  );
}

describe("cli/process-proxy-failover with three members", () => {
  let cluster: LabCluster;

  before(async () => {
    const flags = ["--experimental-watch-progress-notify-interval=200ms"];
    cluster = await LabCluster.start({ mode: "spawned", size: 3, flags });
  });

  after(() => cluster.stop());

  it("keeps watches and keep-alives through the restart of every member", async (t) => {
    const { proxy, client } = await startProxy(t, cluster.root, cluster.members, "--namespace=restart/");
    const stream = client.stream(WatchService.watch);
    const watches = [{}, { watchId: 1 }, { prevKv: true }, { filters: [FilterType.NOPUT] }];
    const ids = (await create(stream, "k", ...watches)).map(({ watchId }) => watchId);
    assert.deepEqual(ids, [0, 1, 2, 3]);
    const { ID } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL }));
    const renewals = client.stream(LeaseService.leaseKeepAlive);
    const keys: string[] = [];
    const writeNext = async (): Promise<void> => {
      keys.push(`k${keys.length}`);
      await write(cluster, `restart/${keys.at(-1)}`);
      await eventsOf(stream, 0, keys.length);
      renewals.call.write({ ID });
      assert.equal((await renewals.until(keys.length))[keys.length - 1]?.TTL, TTL);
    };
    for (const [i, member] of cluster.members.entries()) {
      await writeNext();
      const before = connections(proxy);
      await (i === 0 ? member.kill() : member.stop());
      await writeNext();
      await cluster.boot(member);
      await member.ready();
      await connected(proxy, before + 1);
    }
    await client.ok(KVService.txn, newTxnRequest({ success: [deleteOp("k0")] }));
    for (const id of [0, 1, 2]) {
      const events = await eventsOf(stream, id, keys.length + 1);
      assert.deepEqual(
        events.map(({ kv }) => textOf(kv?.key)),
        [...keys, "k0"],
      );
      assert.equal(textOf(events.at(-1)?.prevKv?.key), id === 2 ? "k0" : undefined);
    }
    assert.deepEqual(
      (await eventsOf(stream, 3, 1)).map(({ kv }) => textOf(kv?.key)),
      ["k0"],
    );
    assert.equal(stream.messages.filter(({ created }) => created).length, watches.length);
  });

  it("moves watches and reads away from a frozen member", { skip: skipWithoutLinux("SIGSTOP") }, async (t) => {
    const [frozen] = await cluster.followers();
    assert.ok(frozen !== undefined);
    const { client } = await startProxy(t, cluster.root, cluster.members);
    const { ID: lease } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL }));
    const name = encodeUtf8("election");
    await client.ok(ElectionService.campaign, newCampaignRequest({ name, lease }));
    // One of each on every member.
    const stream = client.stream(WatchService.watch);
    await create(stream, "frozen/", {}, {}, {});
    const observers = cluster.members.map(() => client.stream(ElectionService.observe));
    for (const { call } of observers) call.send({ name });
    await Promise.all(observers.map((observer) => observer.until(1)));
    frozen.process.child.kill("SIGSTOP");
    t.after(() => frozen.process.child.kill("SIGCONT"));
    await Promise.all(cluster.members.map(() => client.ok(KVService.range, get("a"))));
    await write(cluster, "frozen/a", client);
    for (const id of [0, 1, 2]) assert.equal((await eventsOf(stream, id, 1)).length, 1);
    assert.equal((await Promise.race(observers.map(({ ended }) => ended))).code, StatusCode.Unavailable);
  });

  it("answers watch requests as a member does", async (t) => {
    const { client } = await startProxy(t, cluster.root, cluster.members);
    const leader = await cluster.leader();
    const revision = (await client.ok(KVService.put, put("same", "1"))).header?.revision ?? 0;
    await client.ok(KVService.compact, newCompactionRequest({ revision }));
    await cluster.settled();
    const transcriptOf = async (stream: WatchStream) => {
      const step = async (request: WatchRequest, responses: number): Promise<void> => {
        const count = stream.messages.length + responses;
        stream.call.write(request);
        await stream.until(count);
      };
      const cancel = (watchId: number): WatchRequest => ({
        requestUnion: { kind: "cancelRequest", value: { watchId } },
      });
      await step(watchPrefix("same", { watchId: 1 }), 1);
      await step(watchPrefix("same", { watchId: 1 }), 1);
      await step(watchPrefix("same", { rangeEnd: encodeUtf8("a") }), 1);
      await step(watchPrefix("same", { startRevision: -1 }), 1);
      await step(watchPrefix("same", { startRevision: revision }), 2);
      await step(watchPrefix("same", { startRevision: 1 }), 2);
      await step(watchPrefix("same"), 1);
      await step(cancel(99), 0);
      await step(cancel(1), 1);
      await step(watchPrefix("same", { watchId: 1 }), 1);
      await step(PROGRESS, 1);
      stream.call.cancel();
      return stream.messages.map(({ header, ...rest }) => ({ ...rest, at: header?.revision, of: header?.clusterId }));
    };
    const expected = await transcriptOf(leader.client.stream(WatchService.watch));
    assert.deepEqual(await transcriptOf(client.stream(WatchService.watch)), expected);
  });

  it("sends fragments and progress notifications only to the watches that ask for them", async (t) => {
    const { client } = await startProxy(t, cluster.root, cluster.members);
    for (const key of ["a", "b", "c"]) await client.ok(KVService.put, put(`large/${key}`, "x".repeat(1_000_000)));
    await cluster.settled();
    const stream = client.stream(WatchService.watch);
    await create(stream, "large/", { prevKv: true }, { prevKv: true, fragment: true, progressNotify: true });
    await client.ok(KVService.txn, newTxnRequest({ success: ["a", "b", "c"].map((key) => deleteOp(`large/${key}`)) }));
    for (const id of [0, 1]) await eventsOf(stream, id, 3);
    const shapesOf = (id: number): string[] =>
      stream.messages
        .filter(({ watchId, created }) => watchId === id && !created)
        .map(({ events, fragment }) => `${events.length}${fragment ? "+" : ""}`);
    await whileOpen(stream, "two notifications", () => shapesOf(1).slice(-2).join() === "0,0" || undefined);
    assert.deepEqual(shapesOf(0), ["3"]);
    assert.deepEqual(
      shapesOf(1).filter((shape) => shape !== "0"),
      ["2+", "1"],
    );
  });

  it("answers many renewals in the order of their requests", async (t) => {
    const { client } = await startProxy(t, cluster.root, cluster.members);
    const { ID: granted } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL }));
    const ids = Array.from({ length: 300 }, (_, i) => (i % 2 === 0 ? granted : BigInt(i)));
    const renewals = client.stream(LeaseService.leaseKeepAlive);
    for (const ID of ids) renewals.call.write({ ID });
    renewals.call.end();
    assert.equal((await renewals.ended).code, StatusCode.OK);
    assert.deepEqual(
      renewals.messages,
      ids.map((ID, i) => ({ header: renewals.messages[i]?.header, ID, TTL: ID === granted ? TTL : 0 })),
    );
  });

  it("without a quorum is unhealthy, and ends only the watches that require a leader", async (t) => {
    const { proxy, client } = await startProxy(t, cluster.root, cluster.members);
    const [patient, strict] = [client.stream(WatchService.watch), client.stream(WatchService.watch, HAS_LEADER)];
    for (const stream of [patient, strict]) await create(stream, "quorum/", {});
    const [back, gone] = await cluster.followers();
    assert.ok(back !== undefined && gone !== undefined);
    await Promise.all([back.kill(), gone.kill()]);
    assert.deepEqual(await strict.ended, { code: StatusCode.Unavailable, message: "etcdserver: no leader" });
    for (const path of ["/health", "/proxy/health"]) assert.match(await page(proxy, path), /^503 .*"GET ERROR:/);
    await cluster.boot(back);
    await write(cluster, "quorum/a");
    assert.equal((await eventsOf(patient, 0, 1)).length, 1);
  });
});

describe("cli/process-proxy-failover with a partition", () => {
  it("moves watches away from a member that is cut off, also while their client does not read", async (t) => {
    const cluster = await startCluster({ size: 3 });
    t.after(() => cluster.close());
    const leader = await cluster.leader();
    const { client } = await startProxy(
      t,
      tempFolder(),
      cluster.members.map(({ clientUrl }) => clientUrl),
    );
    const stream = client.stream(WatchService.watch);
    await create(stream, "k", {}, {}, {});
    stream.call.pause();
    const db = leader.client({ sync: false, timeoutMs: WITHIN_MS });
    const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
    for (const key of keys) {
      if (key === "k10") cluster.partition(cluster.members.filter((member) => member !== leader).slice(0, 1));
      await db.put(key, "x".repeat(100_000));
    }
    stream.call.resume();
    for (const id of [0, 1, 2])
      assert.deepEqual(
        (await eventsOf(stream, id, keys.length)).map(({ kv }) => textOf(kv?.key)),
        keys,
      );
    const { revision } = await db.put("other", "1");
    await whileOpen(stream, "the progress of the whole stream is reported", () => {
      stream.call.write(PROGRESS);
      return stream.messages.find(({ watchId, header }) => watchId === -1 && header?.revision === revision);
    });
  });
});

describe("cli/process-proxy-failover with one voter", () => {
  it("sends a learner only what it serves, and only if there is no voter", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const [voter, learner] = [await cluster.leader(), await cluster.place()];
    await voter.client.ok(
      ClusterService.memberAdd,
      newMemberAddRequest({ peerURLs: [learner.peerUrl], isLearner: true }),
    );
    await cluster.join(learner, [voter]);
    await learner.ready();
    const { proxy, client } = await startProxy(t, cluster.root, [voter, learner]);
    const stream = client.stream(WatchService.watch);
    await create(stream, "k", {}, {});
    for (let i = 0; i < 4; i++) await client.ok(KVService.put, put(`k${i}`, "1"));
    for (const id of [0, 1]) await eventsOf(stream, id, 4);
    await cluster.settled();
    await voter.stop();
    assert.equal((await client.ok(KVService.range, get("k3", { serializable: true }))).count, 1);
    assert.equal(await client.failure(KVService.put, put("k", "1")), "14 there is no connection available");
    assert.match(await page(proxy, "/health"), /^503 /);
  });

  it("is healthy with auth enabled, and watches and renews with the caller's token", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags: ["--bcrypt-cost=4"] });
    const member = await cluster.leader();
    const { proxy, client } = await startProxy(t, cluster.root, [member]);
    const { ID } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL }));
    await enableAuth(client, "r");
    for (const path of ["/health", "/proxy/health"]) assert.equal(await page(proxy, path), HEALTHY);

    const metadata = await authenticate(client, "root", "r");
    const stream = client.stream(WatchService.watch, metadata);
    await create(stream, "a", {});
    assert.equal((await client.call(KVService.put, put("a", "1"), { metadata })).status.code, StatusCode.OK);
    await eventsOf(stream, 0, 1);
    const refusalsOf = async (from: LabClient) => {
      const renewals = from.stream(LeaseService.leaseKeepAlive, Metadata.of([["token", "wrong"]]));
      renewals.call.write({ ID });
      const [watch] = await create(from.stream(WatchService.watch), "a", {});
      return [await from.failure(KVService.put, put("a", "1")), watch?.cancelReason, await renewals.ended];
    };
    assert.deepEqual(await refusalsOf(client), await refusalsOf(member.client));

    // The member forgets its simple tokens. Only the client can get a new one, so it must open a new stream.
    await member.stop();
    await pageMatches(proxy, "/health", /^503 /);
    await cluster.boot(member);
    assert.equal((await stream.ended).code, StatusCode.Unavailable);
    await pageMatches(proxy, "/proxy/health", /^200 /);
  });
});
