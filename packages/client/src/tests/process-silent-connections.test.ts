/**
 * The client behind a relay that forgets connections, and behind proxies. The tests wait side by side.
 *
 * Runs alone: a lock with the default TTL leaves only a few seconds to notice the fault and to connect again.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { setDefaultCACertificates } from "node:tls";
import { ETCD_RELEASES, LabCluster, LabProxy, spawnMember, suiteCluster, tlsFlags, urlOf } from "@quorate/harness";
import {
  encodeUtf8,
  KVService,
  newPutRequest,
  newRangeRequest,
  newWatchCreateRequest,
  WatchService,
} from "@quorate/proto";
import { createCertificateAuthority, freePort, SlowLink, tempFolder, until } from "@quorate/testkit";
import { Relay } from "../testing/node-relay.ts";
import { PATIENT_MS, times } from "../testing/node-suite.ts";
import { connect as connectByFetch } from "../transport/fetch-connect.ts";
import { connect } from "../transport/node-connect.ts";
import { grpcDial } from "../transport/node-grpc.ts";

const TRANSPORTS = { gRPC: connect, fetch: connectByFetch };

async function clientAt(t, port, open = connect) {
  const db = await open({ endpoints: [urlOf(port)], sync: false, connectTimeoutMs: PATIENT_MS, timeoutMs: 30_000 });
  t.after(() => db.close({ force: true }));
  return db;
}

/** Starts `gateway` or `grpc-proxy`, and returns its port. */
async function proxyOf(t, command, members, program) {
  const [port, dir] = [await freePort(), tempFolder()];
  const endpoints = members.map(({ place }) => `127.0.0.1:${place.clientPort}`);
  const flags = [command, "start", `--listen-addr=127.0.0.1:${port}`, `--endpoints=${endpoints}`];
  if (command === "grpc-proxy") flags.push(`--advertise-client-url=127.0.0.1:${port}`);
  const proxy = spawnMember(flags, join(dir, "proxy.log"), program);
  t.after(() => proxy.stop("SIGKILL"));
  return port;
}

/** Resolves when a lease that is granted now has expired. By default it has the TTL of a lock. */
async function ttlPasses(db, key, ttl = 10) {
  const { revision } = await db.put(key, "", { ttl });
  const signal = AbortSignal.timeout(PATIENT_MS);
  for await (const { type } of db.watch({ key, fromRevision: revision, signal })) if (type === "delete") return;
  assert.fail("the key has not expired");
}

/** Three members, and a function that cuts one of them off from its peers. */
async function cuttableCluster(t) {
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3 });
  const relays = new Map();
  for (const member of cluster.members) {
    const port = await freePort();
    relays.set(member, await Relay.start(port, member.place.peerPort));
    t.after(() => relays.get(member).close());
    await cluster.boot(member, [`--listen-peer-urls=${urlOf(port)}`]);
  }
  const ids = await Promise.all(cluster.members.map(async (member) => (await member.ready()).header.memberId));
  const cutOff = (lonely) => {
    for (const [member, relay] of relays)
      member === lonely ? relay.lose("everything") : relay.block(ids[cluster.members.indexOf(lonely)]);
  };
  return { cluster, cutOff };
}

describe("client/process-silent-connections", { concurrency: true }, () => {
  const single = suiteCluster({ mode: "spawned", size: 1 });

  async function behindRelay(t, open) {
    const { clientPort } = single.members[0].place;
    const link = new SlowLink({}, t);
    return { link, db: await clientAt(t, await link.open(clientPort), open), near: await clientAt(t, clientPort) };
  }

  for (const [transport, open] of Object.entries(TRANSPORTS)) {
    it(`keeps a lock when all connections are forgotten, over ${transport}`, async (t) => {
      const { link, db, near } = await behindRelay(t, open);
      // With `fetch`, this leaves many idle sockets.
      await Promise.all(times(30, () => db.get("k")));
      const lock = await db.lock(`lock-${transport}`);
      // That lock may be saved by a renewal that overtakes. With this TTL, the connection is given up before that.
      const patient = await behindRelay(t, open);
      const longer = await patient.db.lock(`longer-${transport}`, { ttl: 15 });
      patient.link.forget();
      link.forget();
      await ttlPasses(near, `clock-${transport}`, 15);
      longer.signal.throwIfAborted();
      lock.signal.throwIfAborted();
      await db.put("k", "", { guard: lock.guard });
    });
  }

  it("keeps a lock and reads in time over fetch with HTTPS, where Node would use one socket", async (t) => {
    const authority = createCertificateAuthority("ours");
    setDefaultCACertificates([authority.ca]);
    const [port, cluster] = [await freePort(), await LabCluster.placeFor(t, { mode: "spawned", size: 1 })];
    const [member] = cluster.members;
    const urls = `--listen-client-urls=${member.clientUrl},https://127.0.0.1:${port}`;
    await cluster.boot(member, [urls, ...tlsFlags(authority.issue("member"))]);
    const near = await clientAt(t, member.place.clientPort);
    const withHeader = (url, init) => fetch(url, { ...init, headers: { ...init.headers, "X-Mine": "1" } });
    const survives = async (fetch, name) => {
      const link = new SlowLink({}, t);
      const endpoints = `https://127.0.0.1:${await link.open(port)}`;
      const db = await clientAt(t, port, (options) => connectByFetch({ ...options, endpoints, fetch }));
      const lock = await db.lock(`${name}`);
      link.forget();
      await Promise.all([db.get("k", { timeoutMs: 8_000 }), ttlPasses(near, `clock-${name}`)]);
      lock.signal.throwIfAborted();
      await db.put("k", "", { guard: lock.guard });
    };
    await Promise.all([undefined, withHeader].map(survives));
  });

  it("resumes a view over fetch when only its own connection is forgotten, and leaves an idle one alone", async (t) => {
    const { link, db, near } = await behindRelay(t, connectByFetch);
    const interrupted = [];
    const viewOf = (prefix) => db.view({ prefix, onStatus: (error) => error && interrupted.push(prefix) });
    const view = await viewOf("lost");
    await view.waitFor((await near.put("lost", "1")).revision);
    assert.equal(link.forget("/v3/watch"), 1);
    await viewOf("idle");
    await Promise.all([view.waitFor((await near.put("lost", "2")).revision), ttlPasses(near, "clock")]);
    assert.deepEqual(interrupted, ["lost"]);
  });

  it("keeps a lock over fetch when only idle sockets are forgotten, which another client has opened", async (t) => {
    const { link, db, near } = await behindRelay(t, connectByFetch);
    const neighbour = await clientAt(t, new URL(db.endpoints[0].url).port, connectByFetch);
    const lock = await db.lock("shared");
    // Its events must not pass for signs of life of the other sockets.
    await db.view({ key: "busy" });
    const writing = setInterval(() => void near.put("busy", "").catch(() => {}), 300).unref();
    // Node closes idle sockets after a few seconds, so they are opened shortly before the renewal.
    await ttlPasses(near, "clock-shared", 2);
    await Promise.all(times(30, () => neighbour.get("k")));
    assert.ok(link.forget(/v3.(?!watch)/) > 8);
    await ttlPasses(near, "clock-shared").finally(() => clearInterval(writing));
    lock.signal.throwIfAborted();
  });

  it("keeps the revision of an idle watch over fetch recent, so that it can resume after a compaction", async (t) => {
    const { db, near } = await behindRelay(t, connectByFetch);
    const watch = db.watch({ key: "untouched", signal: AbortSignal.timeout(30_000) });
    await watch.ready;
    const { revision } = await near.put("k", "");
    for await (const batch of watch.batches()) if (batch.revision >= revision) return;
    assert.fail("no progress was reported");
  });

  it("sends no heartbeats to a client that has not asked for them", async (t) => {
    const { clientUrl, place } = single.members[0];
    const body = JSON.stringify({ create_request: { key: btoa("plain") } });
    const response = await fetch(`${clientUrl}/v3/watch`, { method: "POST", body });
    await (await clientAt(t, place.clientPort)).put("plain", "", { ttl: 5 });
    let text = "";
    for await (const chunk of response.body) {
      text += Buffer.from(chunk);
      if (text.includes("DELETE")) break;
    }
    assert.doesNotMatch(text, /heartbeat/i);
  });

  it("gets a sign of life on a connection that only finishes its calls", async (t) => {
    const channel = grpcDial()(single.members[0].clientUrl, () => {});
    t.after(() => channel.close());
    const request = { requestUnion: { kind: "createRequest", value: newWatchCreateRequest({ key: encodeUtf8("-") }) } };
    await new Promise((onMessage) => channel.stream(WatchService.watch, request, {}, { onMessage, onEnd() {} }));
    channel.drain();
    for (let i = 0; i < 3; i++) {
      const { progress } = channel;
      channel.ping();
      await until(() => channel.progress !== progress, "the acknowledgement", PATIENT_MS);
    }
  });

  for (const { minor, program, skip } of ETCD_RELEASES) {
    it(`keeps a lock through the gRPC proxy of etcd ${minor}`, { skip }, async (t) => {
      const db = await clientAt(t, await proxyOf(t, "grpc-proxy", single.members, program));
      const lock = await db.lock(`lock-${minor}`);
      await ttlPasses(db, `clock-${minor}`);
      lock.signal.throwIfAborted();
    });
  }

  it("leaves a member that is cut off behind the gateway", async (t) => {
    const { cluster, cutOff } = await cuttableCluster(t);
    const [lonely, other] = await cluster.followers();
    const port = await proxyOf(t, "gateway", [lonely, other]);
    const [db, near] = [await clientAt(t, port), await clientAt(t, other.place.clientPort)];
    assert.equal((await db.maintenance.status()).memberId, (await lonely.ready()).header.memberId);
    const [lock, view] = [await db.lock("lock"), await db.view({ prefix: "k" })];
    const fetchLock = await (await clientAt(t, port, connectByFetch)).lock("fetch");
    const proxy = await LabProxy.start([`--endpoints=${cluster.clientUrls}`], join(tempFolder(), "proxy.log"));
    t.after(() => proxy.stop());
    cutOff(lonely);
    await ttlPasses(near, "clock");

    await t.test("and so does grpc-proxy, for calls that do not require a leader", async () => {
      for (let i = 0; i < 6; i++) await proxy.client().ok(KVService.put, newPutRequest({ key: encodeUtf8("k") }));
    });
    await view.waitFor((await near.put("k", "")).revision);
    lock.signal.throwIfAborted();
    fetchLock.signal.throwIfAborted();

    await other.kill();
    await until(() => proxy.log.split("has no leader").length > 2, "no member has a leader", PATIENT_MS);
    const read = newRangeRequest({ key: encodeUtf8("missing"), serializable: true });
    assert.equal((await proxy.client().ok(KVService.range, read)).count, 0);
    assert.equal(await db.get("missing", { serializable: true }), undefined);
  });
});
