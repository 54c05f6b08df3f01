import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1, StatusCode } from "@quorate/base";
import { NOBODY } from "@quorate/host";
import {
  decodeLeaseInternalRequest,
  decodeLeaseKeepAliveRequest,
  encodeLeaseInternalResponse,
  encodeLeaseKeepAliveResponse,
  LeaseService as Methods,
  newLeaseKeepAliveResponse,
  newLeaseTimeToLiveResponse,
  newPutRequest,
} from "@quorate/proto";
import { ServiceLab, SingleMember, type SingleMemberOptions } from "../testing/index.ts";
import { MAX_READ_AHEAD } from "./keep-alive-queue.ts";
import { LeaseKeeper, type LeaseResult } from "./keeper.ts";
import { LeaseService } from "./lease-service.ts";

const OTHER = 7n;
const NOT_FOUND = 404;
const UNAVAILABLE = StatusCode.Unavailable;

type Lab = { readonly lab: ServiceLab; readonly server: SingleMember; readonly keeper: LeaseKeeper };

async function start(options: SingleMemberOptions = {}): Promise<Lab> {
  const server = new SingleMember(options);
  const keeper = new LeaseKeeper(server);
  const service = new LeaseService(server, keeper);
  return { server, keeper, lab: new ServiceLab(server, (registry) => service.register(registry)) };
}

function put(server: SingleMember, key: string, lease: bigint): Promise<void> {
  const value = newPutRequest({ key: bytesFromLatin1(key), lease });
  return new Promise((resolve) => server.propose(NOBODY, { kind: "put", value }, () => resolve()));
}

async function keepAlive({ lab }: Lab, ids: readonly bigint[]): Promise<(readonly [bigint, number])[]> {
  const stream = lab.stream(Methods.leaseKeepAlive);
  for (const ID of ids) stream.write({ ID });
  stream.endRequests();
  assert.equal((await stream.ended).code, StatusCode.OK);
  return stream.messages.map(({ ID, TTL }) => [ID, TTL] as const);
}

describe("api/lease-service", () => {
  it("grants the requested ID, or generates a positive one", async () => {
    const { lab, server } = await start();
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
    lab.close();
  });

  it("revokes a lease with its keys, once", async () => {
    const { lab, server } = await start();
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    await put(server, "a", 5n);
    assert.equal((await lab.ok(Methods.leaseRevoke, { ID: 5n })).header?.revision, 3);
    const unknown = `${StatusCode.NotFound} etcdserver: requested lease not found`;
    assert.equal(await lab.failure(Methods.leaseRevoke, { ID: 5n }), unknown);
    lab.close();
  });

  it("refuses a grant that does not fit, and raises the alarm", async () => {
    const { lab, server } = await start({ limits: { quotaBytes: 1_000 } });
    const noSpace = `${StatusCode.ResourceExhausted} etcdserver: mvcc: database space exceeded`;
    assert.equal(await lab.failure(Methods.leaseGrant, { ID: 5n, TTL: 60 }), noSpace);
    assert.equal(await lab.failure(Methods.leaseGrant, { ID: 5n, TTL: 60 }), noSpace);
    assert.deepEqual(server.proposed, ["alarm"]);
    lab.close();
  });

  it("renews in order, returns TTL 0 for a missing lease, and ends when the client does", async () => {
    const lab = await start();
    await lab.lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    await lab.lab.ok(Methods.leaseGrant, { ID: 6n, TTL: 3 });
    lab.server.advance(30_000);
    const answers = await keepAlive(lab, [5n, 6n, 7n, 5n]);
    assert.deepEqual(answers, [
      [5n, 60],
      [6n, 0],
      [7n, 0],
      [5n, 60],
    ]);
    assert.equal((await lab.lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false })).TTL, 60);
    lab.lab.close();
  });

  it("renews from the current time, not from the member's last step", async () => {
    const { lab, server, keeper } = await start();
    await lab.ok(Methods.leaseGrant, { ID: 1n, TTL: 10 });
    server.advance(5_000);
    server.passUnseen(90);
    const renewed = await new Promise<LeaseResult<number>>((done) => keeper.renew(1n, done));
    assert.deepEqual(renewed, { kind: "ok", value: 10 });
    server.advance(9_999);
    assert.deepEqual(server.machine.parts.lessor.expired(1), []);
    server.advance(1);
    assert.deepEqual(server.machine.parts.lessor.expired(1), [1n]);
    lab.close();
  });

  it("finds no lease whose revocation is committed, though not applied when it was asked", async () => {
    const { lab, server, keeper } = await start();
    await lab.ok(Methods.leaseGrant, { ID: 1n, TTL: 10 });
    server.isHeld = true;
    server.propose(NOBODY, { kind: "leaseRevoke", value: { ID: 1n } }, () => undefined);
    const answered = new Promise<LeaseResult<number>>((done) => keeper.renew(1n, done));
    server.release();
    assert.deepEqual(await answered, { kind: "failed", code: "LeaseNotFound" });
    lab.close();
  });

  it("asks the successor, however recently its own leadership was confirmed", async () => {
    const lab = await start();
    const { server } = lab;
    await lab.lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    assert.deepEqual(await keepAlive(lab, [5n]), [[5n, 60]]);
    // No time passes. The successor has revoked the lease, and this member has not heard of either.
    server.leaderAnswers = () => ({ status: NOT_FOUND, body: new Uint8Array(0) });
    server.isHeld = true;
    const renewed = keepAlive(lab, [5n]);
    const left = lab.lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false });
    assert.equal(server.confirmedReads, 2);
    server.follow(OTHER);
    server.release();
    assert.deepEqual([await renewed, (await left).TTL], [[[5n, 0]], -1]);
  });

  it("confirms its leadership once for the requests that wait on a stream", async () => {
    const lab = await start();
    await lab.lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    const ids = Array.from({ length: 4 * MAX_READ_AHEAD }, (_, i) => BigInt(i % 7));
    assert.deepEqual(
      await keepAlive(lab, ids),
      ids.map((id) => [id, id === 5n ? 60 : 0]),
    );
    // In each batch the first request starts a round before the others arrive.
    assert.equal(lab.server.confirmedReads, 8);
  });

  it("waits until a new leader's lessor is primary", async () => {
    const lab = await start();
    const { server } = lab;
    await lab.lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    server.machine.parts.lessor.demote();
    const renewed = keepAlive(lab, [5n]);
    const left = lab.lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false });
    await nextTurn();
    server.follow(server.memberId);
    assert.deepEqual([await renewed, (await left).grantedTTL], [[[5n, 60]], 60]);
  });

  it("does not wait for the response of a leader that has been replaced", { timeout: 60_000 }, async () => {
    const lab = await start();
    const { server } = lab;
    await lab.lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    server.follow(OTHER);
    server.isHeld = true;
    const renewed = keepAlive(lab, [5n]);
    // The request to the old leader stays held.
    server.isHeld = false;
    server.follow(server.memberId);
    assert.deepEqual(await renewed, [[5n, 60]]);
  });

  it("returns the remaining TTL, with the keys on request", async () => {
    const { lab, server } = await start();
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 60 });
    await put(server, "b", 5n);
    await put(server, "a", 5n);
    server.advance(10_500);
    const left = await lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: true });
    assert.deepEqual([left.ID, left.TTL, left.grantedTTL, left.header?.revision], [5n, 49, 60, 3]);
    assert.deepEqual(left.keys.map(String), ["97", "98"]);
    assert.deepEqual((await lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: false })).keys, []);
    const none = await lab.ok(Methods.leaseTimeToLive, { ID: 6n, keys: true });
    assert.deepEqual([none.ID, none.TTL, none.grantedTTL], [6n, -1, 0]);
    lab.close();
  });

  it("forwards requests to the leader, and retries if there is no response", async () => {
    const lab = await start();
    const { server } = lab;
    let asked = 0;
    server.leaderAnswers = (path, body) => {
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
    const left = await lab.lab.ok(Methods.leaseTimeToLive, { ID: 5n, keys: true });
    assert.deepEqual([left.TTL, left.grantedTTL, left.header?.memberId], [9, 20, server.memberId]);
    lab.lab.close();
  });

  it("fails if there is no leader within the request timeout", async () => {
    const { lab, server } = await start();
    server.follow(0n);
    const stream = lab.stream(Methods.leaseKeepAlive);
    stream.write({ ID: 5n });
    const unary = lab.call(Methods.leaseTimeToLive, { ID: 5n, keys: false });
    const time = setInterval(() => server.advance(4_000), 1);
    assert.deepEqual(await stream.ended, { code: UNAVAILABLE, message: "etcdserver: no leader" });
    assert.deepEqual((await unary).status, { code: UNAVAILABLE, message: "etcdserver: no leader" });
    clearInterval(time);
    lab.close();
  });

  it("resets a checkpoint through the log when its lease is renewed", async () => {
    const lab = await start();
    const { server } = lab;
    await lab.lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 600 });
    server.machine.parts.lessor.checkpoint({ ID: 5n, remainingTTL: 100 }, false);
    assert.deepEqual(await keepAlive(lab, [5n, 5n]), [
      [5n, 600],
      [5n, 600],
    ]);
    assert.deepEqual(server.proposed, ["leaseGrant", "leaseCheckpoint"]);
    lab.lab.close();
  });

  it("does not confirm a renewal whose checkpoint was reset by a successor", async () => {
    const { lab, server, keeper } = await start();
    await lab.ok(Methods.leaseGrant, { ID: 5n, TTL: 600 });
    server.machine.parts.lessor.checkpoint({ ID: 5n, remainingTTL: 100 }, false);
    const propose = server.propose.bind(server);
    server.propose = (...args) => {
      server.raft.term++;
      server.follow(OTHER);
      propose(...args);
    };
    assert.deepEqual(await new Promise((done) => keeper.renew(5n, done, 0)), { kind: "failed", code: "NotPrimary" });
    lab.close();
  });

  it("returns errors to requests that other members forward", async () => {
    const { lab, server, keeper } = await start();
    // All share the first confirmation of leadership.
    const renew = (id: bigint): Promise<LeaseResult<number>> => new Promise((done) => keeper.renew(id, done, 0));
    assert.deepEqual(await renew(5n), { kind: "failed", code: "LeaseNotFound" });
    server.failure = "TimeoutWaitAppliedIndex";
    assert.deepEqual(await renew(5n), { kind: "failed", code: "TimeoutWaitAppliedIndex" });
    server.follow(OTHER);
    assert.deepEqual(await renew(5n), { kind: "failed", code: "NotPrimary" });
    lab.close();
  });
});
