import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { StatusCode } from "@quorate/base";
import { NOBODY } from "@quorate/host";
import {
  decodeLeaseBatchRequest,
  decodeLeaseInternalRequest,
  decodeLeaseKeepAliveRequest,
  encodeLeaseBatchResponse,
  encodeLeaseInternalResponse,
  encodeLeaseKeepAliveResponse,
  LeaseService as Methods,
  newLeaseKeepAliveResponse,
  newLeaseTimeToLiveResponse,
} from "@quorate/proto";
import { ServiceLab, SingleMember, type SingleMemberOptions } from "../testing/index.ts";
import { LEASE_BATCH_PATH, MAX_LEASE_BATCH } from "./batch-protocol.ts";
import { MAX_READ_AHEAD } from "./keep-alive-queue.ts";
import { LeaseKeeper, type LeaseResult } from "./keeper.ts";
import { LeaseService } from "./lease-service.ts";
import { MAX_PENDING_RENEWALS } from "./renewal-batcher.ts";

const OTHER = 7n;
const NOT_FOUND = 404;
const UNAVAILABLE = StatusCode.Unavailable;

type Lab = { readonly lab: ServiceLab; readonly server: SingleMember; readonly keeper: LeaseKeeper };

function start(t: TestContext, options: SingleMemberOptions = {}): Lab {
  const server = new SingleMember(options);
  const keeper = new LeaseKeeper(server);
  const service = new LeaseService(server, keeper);
  return { server, keeper, lab: new ServiceLab(t, server, [service]) };
}

async function keepAlive(lab: ServiceLab, ids: readonly bigint[]): Promise<(readonly [bigint, number])[]> {
  const stream = lab.stream(Methods.leaseKeepAlive);
  for (const ID of ids) stream.write({ ID });
  stream.endRequests();
  assert.equal((await stream.ended).code, StatusCode.OK);
  return stream.messages.map(({ ID, TTL }) => [ID, TTL] as const);
}

describe("api/lease-service", () => {
  it("lists many leases over several turns, as they were when the call arrived", async (t) => {
    const { lab, server } = start(t);
    const { lessor } = server.machine.parts;
    for (let id = 20_000n; id > 0n; id--) lessor.grant(id, 60 + Number(id % 7n));
    const expected = lessor.list();
    const listed = lab.ok(Methods.leaseLeases, {});
    await nextTurn();
    assert.equal(await Promise.race([listed, nextTurn("unfinished")]), "unfinished");
    lessor.grant(30_000n, 60);
    assert.deepEqual(
      (await listed).leases.map(({ ID }) => ID),
      expected,
    );
  });

  it("grants the requested ID, or generates a positive one", async (t) => {
    const { lab, server } = start(t);
    const asked = await lab.ok(Methods.leaseGrant, { ID: -5n, TTL: 60 });
    assert.deepEqual([asked.ID, asked.TTL, asked.error], [-5n, 60, ""]);
    assert.deepEqual([asked.header?.revision, asked.header?.memberId], [1, server.memberId]);
    const drawn = await lab.ok(Methods.leaseGrant, { ID: 0n, TTL: 0 });
    assert.ok(drawn.ID > 0n && drawn.ID < 1n << 63n);
    assert.equal(drawn.TTL, 2, "raised to the least");
    const exists = `${StatusCode.FailedPrecondition} etcdserver: lease already exists`;
    assert.equal(await lab.failure(Methods.leaseGrant, { ID: -5n, TTL: 60 }), exists);
    const tooLarge = `${StatusCode.OutOfRange} etcdserver: too large lease TTL`;
    assert.equal(await lab.failure(Methods.leaseGrant, { ID: 9n, TTL: 9_000_000_001 }), tooLarge);
    const { leases } = await lab.ok(Methods.leaseLeases, {});
    assert.deepEqual(
      leases.map(({ ID }) => ID),
      [drawn.ID, -5n],
      "the next to expire first",
    );
  });

  it("revokes a lease with its keys, once", async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    await server.put("a", "", 5n);
    assert.equal((await lab.ok(Methods.leaseRevoke, { ID: 5n })).header?.revision, 3);
    const unknown = `${StatusCode.NotFound} etcdserver: requested lease not found`;
    assert.equal(await lab.failure(Methods.leaseRevoke, { ID: 5n }), unknown);
  });

  it("refuses a grant that does not fit, and raises the alarm", async (t) => {
    const { lab, server } = start(t, { limits: { quotaBytes: 1_000 } });
    const noSpace = `${StatusCode.ResourceExhausted} etcdserver: mvcc: database space exceeded`;
    assert.equal(await lab.failure(Methods.leaseGrant, { ID: 5n, TTL: 60 }), noSpace);
    assert.equal(await lab.failure(Methods.leaseGrant, { ID: 5n, TTL: 60 }), noSpace);
    assert.deepEqual(server.proposed, ["alarm"]);
  });

  it("renews in order, returns TTL 0 for a missing lease, and ends when the client does", async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    await lab.ok(Methods.leaseGrant, { ID: 6n, TTL: 3 });
    server.advance(30_000);
    const answers = await keepAlive(lab, [5n, 6n, 7n, 5n]);
    assert.deepEqual(answers, [
      [5n, 60],
      [6n, 0],
      [7n, 0],
      [5n, 60],
    ]);
    assert.equal((await lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false })).TTL, 60);
  });

  it("renews from the current time, not from the member's last step", async (t) => {
    const { lab, server, keeper } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 1n, TTL: 10 });
    server.advance(5_000);
    server.passUnseen(90);
    const renewed = await new Promise<LeaseResult<number>>((done) => keeper.renew(1n, done));
    assert.deepEqual(renewed, { kind: "ok", value: 10 });
    server.advance(9_999);
    assert.deepEqual(server.machine.parts.lessor.expired(1), []);
    server.advance(1);
    assert.deepEqual(server.machine.parts.lessor.expired(1), [1n]);
  });

  it("finds no lease whose revocation is committed, though not applied when it was asked", async (t) => {
    const { lab, server, keeper } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 1n, TTL: 10 });
    server.isHeld = true;
    server.propose(NOBODY, { kind: "leaseRevoke", value: { ID: 1n } }, () => undefined);
    const answered = new Promise<LeaseResult<number>>((done) => keeper.renew(1n, done));
    server.release();
    assert.deepEqual(await answered, { kind: "failed", code: "LeaseNotFound" });
  });

  it("asks the successor, however recently its own leadership was confirmed", async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    assert.deepEqual(await keepAlive(lab, [5n]), [[5n, 60]]);
    // No time passes. The successor has revoked the lease, and this member has not heard of either.
    server.leaderAnswers = () => ({ status: NOT_FOUND, body: new Uint8Array(0) });
    server.isHeld = true;
    const renewed = keepAlive(lab, [5n]);
    const left = lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false });
    await nextTurn();
    assert.equal(server.confirmedReads, 2);
    server.follow(OTHER);
    server.release();
    assert.deepEqual([await renewed, (await left).TTL], [[[5n, 0]], -1]);
  });

  it("confirms its leadership once for the requests that wait on a stream", async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    const ids = Array.from({ length: 4 * MAX_READ_AHEAD }, (_, i) => BigInt(i % 7));
    assert.deepEqual(
      await keepAlive(lab, ids),
      ids.map((id) => [id, id === 5n ? 60 : 0]),
    );
    assert.equal(server.confirmedReads, 4);
  });

  it("waits until a new leader's lessor is primary", async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    server.machine.parts.lessor.demote();
    const renewed = keepAlive(lab, [5n]);
    const left = lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false });
    await nextTurn();
    server.follow(server.memberId);
    assert.deepEqual([await renewed, (await left).grantedTTL], [[[5n, 60]], 60]);
  });

  it("does not wait for the response of a leader that has been replaced", { timeout: 60_000 }, async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    server.follow(OTHER);
    server.isHeld = true;
    const renewed = keepAlive(lab, [5n]);
    await nextTurn();
    // The request to the old leader stays held.
    server.isHeld = false;
    server.follow(server.memberId);
    assert.deepEqual(await renewed, [[5n, 60]]);
  });

  it("returns the remaining TTL, with the keys on request", async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    await server.put("b", "", 5n);
    await server.put("a", "", 5n);
    server.advance(10_500);
    const left = await lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: true });
    assert.deepEqual([left.ID, left.TTL, left.grantedTTL, left.header?.revision], [5n, 49, 60, 3]);
    assert.deepEqual(left.keys.map(String), ["97", "98"]);
    assert.deepEqual((await lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false })).keys, []);
    const none = await lab.ok(Methods.leaseTimeToLive, { ID: 6n, keys: true });
    assert.deepEqual([none.ID, none.TTL, none.grantedTTL], [6n, -1, 0]);
  });

  it("forwards requests to the leader, and retries if there is no response", async (t) => {
    const { lab, server } = start(t);
    let asked = 0;
    server.leaderAnswers = (path, body) => {
      if (path === LEASE_BATCH_PATH) return { status: NOT_FOUND, body: new Uint8Array(0) };
      if (++asked === 1) return undefined;
      if (asked === 2) return { status: 408, body: new Uint8Array(0) };
      if (asked === 3) return { status: 200, body: Uint8Array.of(255) };
      if (path === "/leases/internal") {
        const { ID = 0n, keys } = decodeLeaseInternalRequest(body).leaseTimeToLiveRequest ?? {};
        const response = newLeaseTimeToLiveResponse({ ID, TTL: 9, grantedTTL: keys === true ? 20 : 10 });
        return { status: 200, body: encodeLeaseInternalResponse({ leaseTimeToLiveResponse: response }) };
      }
      const { ID } = decodeLeaseKeepAliveRequest(body);
      if (ID !== 5n) return { status: NOT_FOUND, body: new Uint8Array(0) };
      return { status: 200, body: encodeLeaseKeepAliveResponse(newLeaseKeepAliveResponse({ ID, TTL: 33 })) };
    };
    server.follow(OTHER);
    const answers = await keepAlive(lab, [5n, 6n]);
    assert.deepEqual(answers, [
      [5n, 33],
      [6n, 0],
    ]);
    assert.equal(asked, 5);
    const left = await lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: true });
    assert.deepEqual([left.TTL, left.grantedTTL, left.header?.memberId], [9, 20, server.memberId]);
  });

  it("fails if there is no leader within the request timeout", async (t) => {
    const { lab, server } = start(t);
    server.follow(0n);
    const stream = lab.send(Methods.leaseKeepAlive, { ID: 5n });
    const unary = lab.call(Methods.leaseTimeToLive, { ID: 5n, keys: false });
    const time = setInterval(() => server.advance(4_000), 1);
    assert.deepEqual(await stream.ended, { code: UNAVAILABLE, message: "etcdserver: no leader" });
    assert.deepEqual((await unary).status, { code: UNAVAILABLE, message: "etcdserver: no leader" });
    clearInterval(time);
  });

  it("resets a checkpoint through the log when its lease is renewed", async (t) => {
    const { lab, server } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 600 });
    server.machine.parts.lessor.checkpoint({ ID: 5n, remainingTTL: 100 }, false);
    assert.deepEqual(await keepAlive(lab, [5n, 5n]), [
      [5n, 600],
      [5n, 600],
    ]);
    assert.deepEqual(server.proposed, ["leaseGrant", "leaseCheckpoint"]);
  });

  it("does not confirm a renewal whose checkpoint was reset by a successor", async (t) => {
    const { lab, server, keeper } = start(t);
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 600 });
    server.machine.parts.lessor.checkpoint({ ID: 5n, remainingTTL: 100 }, false);
    const propose = server.propose.bind(server);
    server.propose = (...args) => {
      server.raft.term++;
      server.follow(OTHER);
      propose(...args);
    };
    assert.deepEqual(await new Promise((done) => keeper.renew(5n, done)), { kind: "failed", code: "NotPrimary" });
  });

  it("returns errors to requests that other members forward", async (t) => {
    const { server, keeper } = start(t);
    const renew = (id: bigint): Promise<LeaseResult<number>> => new Promise((done) => keeper.renew(id, done));
    assert.deepEqual(await renew(5n), { kind: "failed", code: "LeaseNotFound" });
    server.whenApplied = (_ms, confirmed) => confirmed("TimeoutWaitAppliedIndex");
    assert.deepEqual(await renew(5n), { kind: "failed", code: "TimeoutWaitAppliedIndex" });
    server.follow(OTHER);
    assert.deepEqual(await renew(5n), { kind: "failed", code: "NotPrimary" });
  });
});

/** Follows a leader that gives each lease its ID as the TTL, unless `ttlsOf` differs. Returns the batches it gets. */
function followBatches(server: SingleMember, ttlsOf = (ids: readonly bigint[]) => ids.map(Number)): bigint[][] {
  const batches: bigint[][] = [];
  server.leaderAnswers = (_path, body) => {
    const { ids } = decodeLeaseBatchRequest(body);
    batches.push([...ids]);
    return { status: 200, body: encodeLeaseBatchResponse({ ttls: ttlsOf(ids) }) };
  };
  server.follow(OTHER);
  return batches;
}

describe("api/lease-service, batches", () => {
  it("sends the renewals of all streams together, and repeats only those without a result", async (t) => {
    const { lab, server } = start(t);
    const responses = [[9], [-1, 0, 30], [10]];
    const batches = followBatches(server, () => responses.shift()!);
    const answers = await Promise.all([keepAlive(lab, [1n, 2n]), keepAlive(lab, [3n])]);
    assert.deepEqual(answers.flat(2), [1n, 10, 2n, 0, 3n, 30]);
    assert.deepEqual(batches, [[1n, 2n, 3n], [1n, 2n, 3n], [1n]]);
  });

  it("does not let a lost batch hold up other streams", async (t) => {
    const { lab, server } = start(t);
    followBatches(server);
    server.isHeld = true;
    const lost = keepAlive(lab, [1n]);
    await nextTurn();
    server.isHeld = false;
    assert.deepEqual(await keepAlive(lab, [2n]), [[2n, 2]]);
    server.release();
    await lost;
  });

  it("stops reading at the bound, and fails no renewal", async (t) => {
    const { lab, server } = start(t);
    const batches = followBatches(server);
    const ids = Array.from({ length: MAX_READ_AHEAD }, (_, i) => BigInt(i));
    const lateStreams = 5;
    server.isHeld = true;
    const streams = Array.from({ length: MAX_PENDING_RENEWALS / ids.length + lateStreams }, () => keepAlive(lab, ids));
    await nextTurn();
    server.release();
    assert.equal(batches.flat().length, MAX_PENDING_RENEWALS + lateStreams);
    const expected = ids.map((id) => [id, Number(id)]);
    for (const answers of await Promise.all(streams)) assert.deepEqual(answers, expected);
    assert.equal(Math.max(...batches.map(({ length }) => length)), MAX_LEASE_BATCH);
  });

  it("sends singly to a leader that does not know batches, until the next term", async (t) => {
    const { lab, server } = start(t);
    const paths: string[] = [];
    server.leaderAnswers = (path) => {
      paths.push(path);
      return { status: NOT_FOUND, body: new Uint8Array(0) };
    };
    server.follow(OTHER);
    for (const id of [1n, 2n]) await keepAlive(lab, [id]);
    server.raft.term++;
    await keepAlive(lab, [3n]);
    assert.deepEqual(paths, [LEASE_BATCH_PATH, "/leases", "/leases", LEASE_BATCH_PATH, "/leases"]);
  });

  it("needs no read round only if the sender is a voter in its term, and the two are a quorum", async (t) => {
    const { server, keeper } = start(t);
    const rounds = async (sender: bigint, term = server.raft.term): Promise<number> => {
      server.confirmedReads = 0;
      await new Promise((done) => keeper.renewBatch({ ids: [1n, 2n], sender, term }, done));
      return server.confirmedReads;
    };
    for (const id of [2n, 3n, 4n]) server.join(id, id === 4n);
    assert.equal(await rounds(2n), 0);
    for (const sender of [4n, 5n, server.memberId]) assert.equal(await rounds(sender), 1);
    for (const step of [-1, 1]) assert.equal(await rounds(2n, server.raft.term + step), 1);
    server.join(5n, false);
    assert.equal(await rounds(2n), 1);
  });

  it("answers the rest of a batch while the log is too slow to clear a checkpoint", async (t) => {
    const { lab, server } = start(t);
    for (const ID of [5n, 6n]) await lab.ok(Methods.leaseGrant, { ID, TTL: 600 });
    server.machine.parts.lessor.checkpoint({ ID: 5n, remainingTTL: 100 }, false);
    const { propose } = server;
    server.propose = () => {};
    const checkpointed = keepAlive(lab, [5n]);
    assert.deepEqual(await keepAlive(lab, [6n]), [[6n, 600]]);
    server.propose = propose;
    assert.deepEqual(await checkpointed, [[5n, 600]]);
    assert.equal(server.proposed.at(-1), "leaseCheckpoint");
  });
});
