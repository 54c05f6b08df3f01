import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, latin1FromBytes, StatusCode } from "@quorate/base";
import {
  type CampaignRequest,
  type CampaignResponse,
  type LeaderKey,
  type LeaderRequest,
  type LeaderResponse,
  ElectionService as Methods,
  newPutRequest,
  newUser,
} from "@quorate/proto";
import { until } from "@quorate/testkit";
import type { LabCall } from "../testing/lab-call.ts";
import { LockLab } from "../testing/lock-lab.ts";

type Campaign = LabCall<CampaignRequest, CampaignResponse>;
type Observed = LabCall<LeaderRequest, LeaderResponse>;

const NAME = bytesFromLatin1("job");
const NOT_LEADER = `${StatusCode.Unknown} election: not leader`;
const bytes = (text: string): Uint8Array => bytesFromLatin1(text);

function campaign(lab: LockLab, lease: bigint, value: string): Campaign {
  return lab.send(Methods.campaign, { name: NAME, lease, value: bytes(value) });
}

async function elected(call: Campaign): Promise<LeaderKey> {
  const [response] = await call.until(1);
  assert.ok(response?.leader !== undefined, `${call.status?.message}`);
  return response.leader;
}

/** Campaigns while there is a leader, and returns once the call waits. */
async function queued(lab: LockLab, lease: bigint, value: string): Promise<Campaign> {
  const before = lab.server.watchable.counts.synced;
  const call = campaign(lab, lease, value);
  await until(() => lab.server.watchable.counts.synced > before, "the candidate waits");
  return call;
}

async function leader(lab: LockLab): Promise<string> {
  const { kv } = await lab.ok(Methods.leader, { name: NAME });
  return told(kv);
}

function told(kv: LeaderResponse["kv"]): string {
  return kv === undefined ? "nobody" : `${latin1FromBytes(kv.key)}=${latin1FromBytes(kv.value)}`;
}

async function observe(lab: LockLab): Promise<Observed> {
  const call = lab.send(Methods.observe, { name: NAME });
  await until(() => lab.server.watchable.counts.synced > 0, "the observer watches");
  return call;
}

async function heard(call: Observed, count: number): Promise<string[]> {
  return (await call.until(count)).map(({ header, kv }) => `${header?.revision} ${told(kv)}`);
}

describe("api/election-service", () => {
  it("elects the first candidate, and the next one when it resigns", async (t) => {
    const lab = await LockLab.start(t);
    const first = await elected(campaign(lab, 1n, "one"));
    assert.deepEqual(first, { name: NAME, key: bytes("job/1"), rev: 2, lease: 1n });
    const next = await queued(lab, 2n, "two");
    assert.equal(await leader(lab), "job/1=one");
    await lab.ok(Methods.resign, { leader: first });
    assert.deepEqual(await elected(next), { name: NAME, key: bytes("job/2"), rev: 3, lease: 2n });
    assert.equal(next.messages[0]?.header?.revision, 3, "of the revision in which the key was created");
    assert.equal(await leader(lab), "job/2=two");
  });

  it("accepts a new value from the current leader", async (t) => {
    const lab = await LockLab.start(t);
    const first = await elected(campaign(lab, 1n, "one"));
    assert.deepEqual(await elected(campaign(lab, 1n, "uno")), first);
    assert.equal(await leader(lab), "job/1=uno");
    assert.equal((await elected(campaign(lab, 1n, "uno"))).rev, 2);
    assert.equal(lab.server.machine.parts.store.currentRev, 3, "the same value is not written again");
  });

  it("lets the leader proclaim, and nobody else", async (t) => {
    const lab = await LockLab.start(t);
    const first = await elected(campaign(lab, 1n, "one"));
    const { header } = await lab.ok(Methods.proclaim, { leader: first, value: bytes("more") });
    assert.equal(header?.revision, 3);
    assert.equal(await leader(lab), "job/1=more");
    const earlier = { ...first, rev: first.rev - 1 };
    assert.equal(await lab.failure(Methods.proclaim, { leader: earlier, value: bytes("x") }), NOT_LEADER);
    await lab.ok(Methods.resign, { leader: earlier });
    assert.equal(await leader(lab), "job/1=more", "who does not lead resigns from nothing");
    await lab.ok(Methods.resign, { leader: first });
    assert.equal(await lab.failure(Methods.proclaim, { leader: first, value: bytes("x") }), NOT_LEADER);
  });

  it("says what is missing", async (t) => {
    const lab = await LockLab.start(t);
    assert.equal(await lab.failure(Methods.leader, { name: NAME }), `${StatusCode.Unknown} election: no leader`);
    const missing = `${StatusCode.Unknown} "leader" field must be provided`;
    assert.equal(await lab.failure(Methods.proclaim, { leader: undefined, value: NAME }), missing);
    assert.equal(await lab.failure(Methods.resign, { leader: undefined }), missing);
    lab.server.failure = "Timeout";
    assert.equal(
      await lab.failure(Methods.leader, { name: NAME }),
      `${StatusCode.Unknown} etcdserver: request timed out`,
    );
  });

  it("does not elect a candidate whose lease ended while it waited", async (t) => {
    const lab = await LockLab.start(t);
    await elected(campaign(lab, 1n, "one"));
    const waiting = await queued(lab, 2n, "two");
    await lab.revoke(2n);
    const { code, message } = await waiting.ended;
    assert.equal(`${code} ${message}`, NOT_LEADER);
  });

  it("sends an observer the leader, its values, and the next leader", async (t) => {
    const lab = await LockLab.start(t);
    const early = await observe(lab);
    const first = await elected(campaign(lab, 1n, "one"));
    assert.deepEqual(await heard(early, 1), ["2 job/1=one"]);
    const late = lab.send(Methods.observe, { name: NAME });
    assert.deepEqual(await heard(late, 1), ["2 job/1=one"]);
    const next = campaign(lab, 2n, "two");
    for (const value of ["a", "b"]) await lab.ok(Methods.proclaim, { leader: first, value: bytes(value) });
    await lab.revoke(1n);
    await elected(next);
    for (const call of [early, late]) {
      assert.deepEqual(await heard(call, 4), ["2 job/1=one", "4 job/1=a", "5 job/1=b", "6 job/2=two"]);
    }
  });

  it("sends a slow observer every proclaimed value once", async (t) => {
    const lab = await LockLab.start(t, { limits: { watchStream: { maxQueuedEvents: 4 } } });
    await elected(campaign(lab, 1n, "one"));
    const call = lab.send(Methods.observe, { name: NAME });
    await call.until(1);
    call.pause();
    const value = new Uint8Array(10_000);
    const count = 100;
    for (let i = 0; i < count; i++) {
      await lab.server.ask({ kind: "put", value: newPutRequest({ key: bytes("job/1"), value, lease: 1n }) });
    }
    call.resume();
    const revisions = (await call.until(count + 1)).map(({ kv }) => kv?.modRevision);
    assert.deepEqual(
      revisions,
      Array.from({ length: count + 1 }, (_, i) => i + 2),
    );
  });

  it("ends observers when the member stops, or cannot tell who leads", async (t) => {
    const lab = await LockLab.start(t);
    const observer = await observe(lab);
    lab.server.pump.stop();
    const stopped = { code: StatusCode.Unavailable, message: "etcdserver: server stopped" };
    assert.deepEqual(await observer.ended, stopped);
    const other = await LockLab.start(t);
    other.server.failure = "Timeout";
    const early = { code: StatusCode.Unknown, message: "election: observe closed early" };
    const call = other.send(Methods.observe, { name: NAME });
    assert.deepEqual(await call.ended, early);
  });

  it("keeps nothing of an observer that is refused", async (t) => {
    const lab = await LockLab.start(t);
    const { auth } = lab.server.machine.parts;
    auth.saveUser(newUser({ name: bytes("eve") }));
    auth.enable();
    const refused = lab.send(Methods.observe, { name: NAME }, { credentials: { token: undefined, commonName: "eve" } });
    assert.deepEqual(await refused.ended, { code: StatusCode.Unknown, message: "etcdserver: permission denied" });
    assert.equal(lab.server.pump.size, 0);
  });

  it("releases an observer that cancels", async (t) => {
    const lab = await LockLab.start(t);
    const observer = await observe(lab);
    observer.cancel();
    assert.equal(lab.server.watchable.counts.synced, 0);
    assert.equal(lab.server.pump.size, 0);
  });
});
