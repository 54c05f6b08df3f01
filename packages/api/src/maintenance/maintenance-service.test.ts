import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { describe, it, type TestContext } from "node:test";
import { concatBytes, StatusCode } from "@quorate/base";
import {
  AlarmAction,
  AlarmType,
  DowngradeAction,
  MaintenanceService as Methods,
  newAlarmRequest,
  type SnapshotResponse,
} from "@quorate/proto";
import { ServiceLab } from "../testing/service-lab.ts";
import { LabImage, SingleMember, type SingleMemberOptions } from "../testing/single-member.ts";
import { type HashKvResult, hashKv } from "./hash.ts";
import { MaintenanceService } from "./maintenance-service.ts";
import type { Digest } from "./snapshot.ts";

const OTHER = 7n;

function newSha256(): Digest {
  const hash = createHash("sha256");
  return { update: (bytes) => void hash.update(bytes), digest: () => new Uint8Array(hash.digest()) };
}

type Lab = { readonly lab: ServiceLab; readonly server: SingleMember };
type StartOptions = SingleMemberOptions & {
  readonly version?: string;
  readonly health?: { readonly setServing: (isServing: boolean) => void };
};

function start(t: TestContext, options: StartOptions = {}): Lab {
  const server = new SingleMember(options);
  if (options.version !== undefined) Object.defineProperty(server, "version", { value: options.version });
  const service = new MaintenanceService(server, { newSha256, health: options.health });
  return { server, lab: new ServiceLab(t, server, [service]) };
}

function setVersion(server: SingleMember, ver: string): Promise<unknown> {
  return server.ask({ kind: "clusterVersionSet", value: { ver } });
}

const { InvalidArgument, FailedPrecondition, OutOfRange, Unknown, Unavailable } = StatusCode;

describe("api/maintenance-service", () => {
  it("raises alarms once, lists them, and disarms only the named one", async (t) => {
    const { lab } = start(t);
    const ask = async (action: AlarmAction, memberID: bigint, alarm: AlarmType): Promise<unknown[]> => {
      const { alarms } = await lab.ok(Methods.alarm, newAlarmRequest({ action, memberID, alarm }));
      return alarms.map((one) => [one.memberID, one.alarm]);
    };
    const { GET, ACTIVATE, DEACTIVATE } = AlarmAction;
    const { NONE, NOSPACE, CORRUPT } = AlarmType;
    assert.deepEqual(await ask(ACTIVATE, 1n, NOSPACE), [[1n, NOSPACE]]);
    assert.deepEqual(await ask(ACTIVATE, 1n, NOSPACE), [[1n, NOSPACE]]);
    assert.deepEqual(await ask(ACTIVATE, 2n, CORRUPT), [[2n, CORRUPT]]);
    assert.deepEqual(await ask(ACTIVATE, 2n, NONE), []);
    assert.deepEqual(await ask(GET, 0n, NONE), [
      [1n, NOSPACE],
      [2n, CORRUPT],
    ]);
    assert.deepEqual(await ask(GET, 0n, CORRUPT), [[2n, CORRUPT]]);
    assert.deepEqual(await ask(DEACTIVATE, 0n, NONE), []);
    assert.deepEqual(await ask(DEACTIVATE, 1n, NOSPACE), [[1n, NOSPACE]]);
    assert.deepEqual(await ask(GET, 0n, NONE), [[2n, CORRUPT]]);
    assert.deepEqual(await ask(9 as AlarmAction, 0n, NONE), []);
  });

  it("reports its status locally, with its error messages", async (t) => {
    const { lab, server } = start(t, { limits: { quotaBytes: Number.POSITIVE_INFINITY } });
    await server.put("a");
    await lab.ok(Methods.alarm, { action: AlarmAction.ACTIVATE, memberID: 3n, alarm: AlarmType.NOSPACE });
    server.follow(0n);
    server.failure = "NoLeader";
    const status = await lab.ok(Methods.status, {});
    assert.deepEqual(status, {
      header: { clusterId: server.clusterId, memberId: server.memberId, revision: 2, raftTerm: 2 },
      version: "3.5.30",
      dbSize: 20_480,
      leader: 0n,
      raftIndex: server.raft.commitIndex,
      raftTerm: 2,
      raftAppliedIndex: server.raft.appliedIndex,
      errors: ["etcdserver: no leader", "memberID:3 alarm:NOSPACE "],
      dbSizeInUse: 16_384,
      isLearner: false,
      isReplica: false,
      storageVersion: "",
      dbSizeQuota: -1,
      downgradeInfo: undefined,
      historyId: 0n,
      hasStartedEmpty: false,
      historyCopy: undefined,
    });
  });

  it("reports more fields if it claims a newer version", async (t) => {
    const { lab, server } = start(t, { version: "3.6.14", limits: { quotaBytes: 1_000 } });
    await setVersion(server, "3.6.0");
    const status = await lab.ok(Methods.status, {});
    assert.deepEqual([status.storageVersion, status.dbSizeQuota], ["3.6.0", 1_000]);
    assert.deepEqual(status.downgradeInfo, { enabled: false, targetVersion: "" });
    // By this an operator sees that the members may go down.
    await setVersion(server, "3.5.0");
    assert.equal((await lab.ok(Methods.status, {})).storageVersion, "3.5.0");
    assert.equal((await lab.ok(Methods.hashKV, { revision: 0 })).hashRevision, 1);
  });

  it("serves status and snapshots as a learner, and nothing else", async (t) => {
    const { lab } = start(t, { isLearner: true });
    assert.equal((await lab.ok(Methods.status, {})).isLearner, true);
    const stream = lab.send(Methods.snapshot, {});
    assert.equal((await stream.ended).code, StatusCode.OK);
    const refused = `${Unavailable} etcdserver: rpc not supported for learner`;
    assert.equal(await lab.failure(Methods.hash, {}), refused);
  });

  it("hashes the backend, and the keys at any available revision", async (t) => {
    const { lab, server } = start(t);
    assert.equal((await lab.ok(Methods.hash, {})).hash, 1);
    const fresh = await lab.ok(Methods.hashKV, { revision: 0 });
    assert.deepEqual([fresh.compactRevision, fresh.hashRevision, fresh.header?.revision], [-1, 0, 1]);
    for (let i = 0; i < 2_000; i++) await server.put(`k${i % 10}`);
    const { store } = server.machine.parts;
    const now = await lab.ok(Methods.hashKV, { revision: 0 });
    assert.equal(now.hash, store.hashKv(0).finish().hash);
    const then = await lab.ok(Methods.hashKV, { revision: 900 });
    assert.equal(then.hash, store.hashKv(900).finish().hash);
    assert.equal(then.header?.revision, 2_001);
    await server.compact(1_000);
    const future = `${OutOfRange} etcdserver: mvcc: required revision is a future revision`;
    const compacted = `${OutOfRange} etcdserver: mvcc: required revision has been compacted`;
    assert.equal(await lab.failure(Methods.hashKV, { revision: 2_002 }), future);
    assert.equal(await lab.failure(Methods.hashKV, { revision: 999 }), compacted);
    const answer = await new Promise<HashKvResult>((done, failed) => hashKv(server, 999, done, failed));
    assert.deepEqual(answer, { kind: "failed", code: "Compacted" });
    assert.equal((await lab.ok(Methods.hashKV, { revision: 1_500 })).compactRevision, 1_000);
  });

  it("sends a snapshot in pieces with the remaining size, followed by its checksum", async (t) => {
    const { lab, server } = start(t);
    const image = new Uint8Array(300_000).map((_, i) => i * 7);
    server.image = new LabImage(image, 100_000);
    const stream = lab.send(Methods.snapshot, {});
    assert.equal((await stream.ended).code, StatusCode.OK);
    const pieces: readonly SnapshotResponse[] = stream.messages.slice(0, -1);
    const last = stream.messages.at(-1)!;
    assert.deepEqual(concatBytes(pieces.map(({ blob }) => blob)), image);
    assert.deepEqual(last.blob, new Uint8Array(createHash("sha256").update(image).digest()));
    assert.deepEqual([last.remainingBytes, last.version, last.header], [0, "", undefined]);
    let left = image.length;
    for (const { blob, remainingBytes } of pieces) {
      left -= blob.length;
      assert.ok(blob.length <= 32 * 1024);
      assert.equal(remainingBytes, left);
    }
  });

  it("moves leadership to a voter, and only when it leads", async (t) => {
    const { lab, server } = start(t);
    const bad = `${FailedPrecondition} etcdserver: bad leader transferee`;
    assert.equal(await lab.failure(Methods.moveLeader, { targetID: OTHER }), bad);
    server.join(9n, true);
    assert.equal(await lab.failure(Methods.moveLeader, { targetID: 9n }), bad);
    server.join(OTHER, false);
    assert.deepEqual(await lab.ok(Methods.moveLeader, { targetID: server.memberId }), { header: undefined });
    server.failure = "TimeoutLeaderTransfer";
    const timeout = `${Unknown} etcdserver: request timed out, leader transfer took too long`;
    assert.equal(await lab.failure(Methods.moveLeader, { targetID: OTHER }), timeout);
    server.failure = undefined;
    assert.deepEqual(await lab.ok(Methods.moveLeader, { targetID: OTHER }), { header: undefined });
    const notLeader = `${FailedPrecondition} etcdserver: not leader`;
    assert.equal(await lab.failure(Methods.moveLeader, { targetID: server.memberId }), notLeader);
  });

  it("defragments, and answers without a header", async (t) => {
    const { lab } = start(t);
    assert.deepEqual(await lab.ok(Methods.defragment, {}), { header: undefined });
  });

  it("reports NOT_SERVING during a defragmentation if so configured, and recovers even if that fails", async (t) => {
    const said: string[] = [];
    const health = { setServing: (isServing: boolean): void => void said.push(isServing ? "serving" : "not serving") };
    const { lab, server } = start(t, { health });
    const work = (done: () => void): void => {
      said.push("defragments");
      done();
    };
    Object.defineProperty(server, "defragment", { value: work, configurable: true });
    await lab.ok(Methods.defragment, {});
    assert.deepEqual(said.splice(0), ["not serving", "defragments", "serving"]);
    const noRoom: SingleMember["defragment"] = (_done, failed) => failed(new Error("no room"));
    Object.defineProperty(server, "defragment", { value: noRoom });
    assert.equal(await lab.failure(Methods.defragment, {}), `${Unknown} no room`);
    assert.deepEqual(said, ["not serving", "serving"]);
  });

  it("reports NOT_SERVING until the last of two defragmentations has finished", async (t) => {
    const said: unknown[] = [];
    const { lab, server } = start(t, { health: { setServing: (isServing) => void said.push(isServing) } });
    const waiting: (() => void)[] = [];
    server.defragment = (done) => {
      if (waiting.push(done) < 2) return;
      for (const finish of waiting) {
        said.push("finishes");
        finish();
      }
    };
    await Promise.all([lab.ok(Methods.defragment, {}), lab.ok(Methods.defragment, {})]);
    assert.deepEqual(said, [false, "finishes", "finishes", true]);
  });

  it("validates downgrades as 3.5 does, and starts none there", async (t) => {
    const { lab, server } = start(t);
    const { VALIDATE, ENABLE, CANCEL } = DowngradeAction;
    const ask = (action: DowngradeAction, version: string): Promise<string> =>
      lab.failure(Methods.downgrade, { action, version });
    const unavailable = `${Unavailable} etcdserver: cluster version not found during downgrade`;
    assert.equal(await ask(VALIDATE, "3.4"), unavailable);
    await setVersion(server, "3.5.0");
    const wrong = `${InvalidArgument} etcdserver: wrong downgrade target version format`;
    for (const text of ["", "3", "x.y", "3.4.0.1", "v3.4.0"]) assert.equal(await ask(VALIDATE, text), wrong, text);
    const invalid = `${InvalidArgument} etcdserver: invalid downgrade target version`;
    for (const text of ["3.5", "3.3.0", "3.6.1"]) assert.equal(await ask(ENABLE, text), invalid, text);
    const { version, header } = await lab.ok(Methods.downgrade, { action: VALIDATE, version: "3.4.7" });
    assert.deepEqual([version, header?.revision], ["3.5.0", 1]);
    assert.equal(await ask(ENABLE, "3.4"), invalid);
    assert.equal(await ask(CANCEL, ""), `${FailedPrecondition} etcdserver: no inflight downgrade job`);
    assert.equal(await ask(7 as DowngradeAction, "3.4"), `${Unknown} etcdserver: unknown method`);
    assert.ok(!server.proposed.includes("downgradeInfoSet"));
    server.failure = "Timeout";
    assert.equal(await ask(VALIDATE, "3.4"), `${Unavailable} etcdserver: request timed out`);
  });

  it("begins and cancels a downgrade from 3.6 on", async (t) => {
    const { lab, server } = start(t, { version: "3.6.14" });
    await setVersion(server, "3.6.0");
    const { VALIDATE, ENABLE, CANCEL } = DowngradeAction;
    assert.equal((await lab.ok(Methods.downgrade, { action: ENABLE, version: "3.5" })).version, "3.6");
    assert.equal(server.machine.parts.cluster.downgradeTo, "3.5.0");
    const inProcess = `${FailedPrecondition} etcdserver: cluster has a downgrade job in progress`;
    assert.equal(await lab.failure(Methods.downgrade, { action: VALIDATE, version: "3.5" }), inProcess);
    assert.deepEqual((await lab.ok(Methods.status, {})).downgradeInfo, { enabled: true, targetVersion: "3.5.0" });
    await lab.ok(Methods.downgrade, { action: CANCEL, version: "" });
    assert.equal(server.machine.parts.cluster.downgradeTo, undefined);
    await lab.ok(Methods.downgrade, { action: CANCEL, version: "" });
  });
});
