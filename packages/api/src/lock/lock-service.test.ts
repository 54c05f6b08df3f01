import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, latin1FromBytes, StatusCode } from "@quorate/base";
import { openMachine } from "@quorate/machine";
import { type LockRequest, type LockResponse, LockService as Methods } from "@quorate/proto";
import { until } from "@quorate/testkit";
import type { LabCall } from "../testing/lab-call.ts";
import { LockLab } from "../testing/lock-lab.ts";

type LockCall = LabCall<LockRequest, LockResponse>;

const WAITERS = 50;
const NAME = bytesFromLatin1("job");

function lock(lab: LockLab, lease: bigint, wantsLeader = false): LockCall {
  return lab.send(Methods.lock, { name: NAME, lease }, { wantsLeader });
}

/** The key that a call got. */
async function held(call: LockCall): Promise<string> {
  const [response] = await call.until(1);
  return response === undefined ? `${call.status?.code} ${call.status?.message}` : latin1FromBytes(response.key);
}

/** Requests the lock while it is held, and returns once the call waits. */
async function queued(lab: LockLab, lease: bigint, wantsLeader = false): Promise<LockCall> {
  const before = lab.server.watchable.counts.synced;
  const call = lock(lab, lease, wantsLeader);
  await until(() => lab.server.watchable.counts.synced > before, "the call waits");
  return call;
}

function unlock(lab: LockLab, key: string): Promise<unknown> {
  return lab.ok(Methods.unlock, { key: bytesFromLatin1(key) });
}

function transactions({ server }: LockLab): number {
  return server.proposed.filter((kind) => kind === "txn").length;
}

describe("api/lock-service", () => {
  it("gives the lock to the first caller, and to the next when it is unlocked", async (t) => {
    const lab = await LockLab.start(t);
    const first = lock(lab, 1n);
    assert.equal(await held(first), "job/1");
    assert.equal(first.messages[0]?.header?.revision, 2);
    const second = await queued(lab, 0x2n);
    assert.equal(second.status, undefined);
    assert.deepEqual(lab.keys, ["job/1", "job/2"]);
    await unlock(lab, "job/1");
    assert.equal(await held(second), "job/2");
    assert.deepEqual(lab.keys, ["job/2"]);
    assert.equal(lab.server.watchable.counts.synced, 0, "nobody watches any more");
  });

  it("returns the same key to the current holder", async (t) => {
    const lab = await LockLab.start(t);
    await held(lock(lab, 1n));
    const again = lock(lab, 1n);
    assert.equal(await held(again), "job/1");
    assert.equal(again.messages[0]?.header?.revision, 2, "nothing was written");
  });

  it("serves waiters in order", async (t) => {
    const lab = await LockLab.start(t);
    const ids = Array.from({ length: WAITERS }, (_, i) => BigInt(0x1000 + ((i * 7) % WAITERS)));
    await lab.grant(...ids);
    await held(lock(lab, 1n));
    const waiting: LockCall[] = [];
    for (const id of ids) waiting.push(await queued(lab, id));
    const order: string[] = [];
    const all = waiting.map(async (call) => {
      const key = await held(call);
      order.push(key);
      assert.equal(lab.keys[0], key, "the holder's key is the oldest");
      await unlock(lab, key);
    });
    await unlock(lab, "job/1");
    await Promise.all(all);
    assert.deepEqual(
      order,
      ids.map((id) => `job/${id.toString(16)}`),
    );
    assert.deepEqual(lab.keys, []);
  });

  it("passes the lock on when the lease of its holder ends", async (t) => {
    const lab = await LockLab.start(t);
    await held(lock(lab, 1n));
    const next = await queued(lab, 2n);
    await lab.revoke(1n);
    assert.equal(await held(next), "job/2");
  });

  it("fails a waiter as soon as its lease ends", async (t) => {
    const lab = await LockLab.start(t);
    await held(lock(lab, 1n));
    const waiting = await queued(lab, 2n);
    await lab.revoke(2n);
    assert.equal(await held(waiting), `${StatusCode.Unknown} mutex: session is expired`);
    assert.deepEqual(lab.keys, ["job/1"]);
  });

  it("deletes the key of a call that is cancelled, and nobody waits for it", async (t) => {
    const lab = await LockLab.start(t);
    await held(lock(lab, 1n));
    const cancelled = await queued(lab, 2n);
    const last = await queued(lab, 3n);
    cancelled.cancel();
    await until(() => lab.keys.length === 2, "its key is deleted");
    assert.deepEqual(lab.keys, ["job/1", "job/3"]);
    await unlock(lab, "job/1");
    assert.equal(await held(last), "job/3");
  });

  it("deletes the key of a call that is cancelled before its key is there", async (t) => {
    const lab = await LockLab.start(t);
    lab.server.isHeld = true;
    lock(lab, 1n).cancel();
    lab.server.release();
    await until(() => transactions(lab) === 2, "the key was created and given up");
    await lab.server.remove("another");
    assert.deepEqual(lab.keys, []);
  });

  it("leaves the lock with its holder when another call of the holder is cancelled", async (t) => {
    const lab = await LockLab.start(t);
    await held(lock(lab, 1n));
    lab.server.isHeld = true;
    lock(lab, 1n).cancel();
    lab.server.release();
    for (let i = 0; i < 2; i++) await lab.server.remove("another");
    assert.deepEqual(lab.keys, ["job/1"]);
  });

  it("tries again where the key of a cancelled call could not be deleted", async (t) => {
    const lab = await LockLab.start(t);
    await held(lock(lab, 1n));
    const cancelled = await queued(lab, 2n);
    lab.server.failure = "Timeout";
    cancelled.cancel();
    await until(() => transactions(lab) === 3, "the key is given up");
    await lab.server.remove("another");
    assert.deepEqual(lab.keys, ["job/1", "job/2"]);
    lab.server.failure = undefined;
    await until(() => lab.keys.length === 1, "its key is deleted");
  });

  it("grants a lease of 60 s to a caller without one", async (t) => {
    const lab = await LockLab.start(t);
    const key = await held(lock(lab, 0n));
    const lease = BigInt(`0x${key.slice("job/".length)}`);
    assert.equal(lab.server.machine.parts.lessor.timeToLive(lease)?.grantedSeconds, 60);
    assert.ok(lease > 0n && lease < 1n << 63n);
  });

  it("proposes in the name of the caller", async (t) => {
    const lab = await LockLab.start(t);
    const caller = { user: "alice", authRevision: 3 };
    lab.server.callers.length = 0;
    const call = lab.send(Methods.lock, { name: NAME, lease: 0n }, { caller });
    await held(call);
    assert.deepEqual(lab.server.callers, [caller, caller]);
  });

  it("reports internal errors as etcd does: their message, with the status Unknown", async (t) => {
    const lab = await LockLab.start(t, { limits: { quotaBytes: 20_900 } });
    const failure = (lease: bigint): Promise<string> => lab.failure(Methods.lock, { name: NAME, lease });
    assert.equal(await failure(9n), `${StatusCode.Unknown} etcdserver: requested lease not found`);
    const noKey = `${StatusCode.Unknown} etcdserver: key is not provided`;
    assert.equal(await lab.failure(Methods.unlock, { key: new Uint8Array(0) }), noKey);
    lab.server.backendSize.sizeBytes = 20_800;
    assert.equal(await failure(1n), `${StatusCode.Unknown} etcdserver: mvcc: database space exceeded`);
  });

  it("fails waiters when the member stops", async (t) => {
    const lab = await LockLab.start(t);
    await held(lock(lab, 1n));
    const waiting = await queued(lab, 2n);
    lab.server.pump.stop();
    const stopped = `${StatusCode.Unavailable} etcdserver: server stopped`;
    assert.equal(await held(waiting), stopped);
    assert.equal(await held(lock(lab, 3n)), stopped);
  });

  it("fails only the waiters that require a leader when there is none for a while", async (t) => {
    const lab = await LockLab.start(t, { limits: { electionTimeoutMs: 1 } });
    await held(lock(lab, 1n));
    const patient = await queued(lab, 2n);
    const waiting = await queued(lab, 3n, true);
    lab.server.follow(0n);
    assert.equal(await held(waiting), `${StatusCode.Unavailable} etcdserver: no leader`);
    assert.equal(patient.status, undefined);
  });

  it("continues after a snapshot in which all older keys are gone, with their history", async (t) => {
    const [lab, newer] = [await LockLab.start(t), await LockLab.start(t)];
    const calls: LockCall[] = [];
    for (const one of [lab, newer]) {
      await held(lock(one, 1n));
      calls.push(await queued(one, 2n), await queued(one, 3n));
    }
    await newer.server.remove("job/1");
    await newer.server.remove("job/2");
    await newer.server.compact(6);
    // A member that was far behind: it never sees the deletions.
    const machine = openMachine(newer.server.backend);
    Object.assign(lab.server, { machine });
    Object.assign(lab.server.raft, newer.server.raft);
    lab.server.watchable.replaceStore(machine.parts.store);
    lab.server.pump.flush();
    lab.server.pump.wake();
    assert.equal(await held(calls[0]!), `${StatusCode.Unknown} mutex: session is expired`);
    assert.equal(await held(calls[1]!), "job/3");
  });
});
