import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { raftError, snapshotAt } from "@quorate/testkit";
import { type Config, resolveConfig } from "./config.ts";
import { MemoryStorage } from "./memory-storage.ts";
import { restartNode } from "./node.ts";
import { RawNode } from "./raw-node.ts";

const valid: Config = { id: 1n, electionTick: 2, heartbeatTick: 1, storage: new MemoryStorage(), maxInflightMsgs: 1 };

/** Invalid options with their error messages, in the order in which they are checked. */
const problems: readonly (readonly [Partial<Config>, string])[] = [
  [{ id: 0n }, "cannot use none as id"],
  [{ id: 2n ** 64n - 1n }, "cannot use local target as id"],
  [{ heartbeatTick: 0 }, "heartbeat tick must be greater than 0"],
  [{ electionTick: 1 }, "election tick must be greater than heartbeat tick"],
  [{ storage: undefined as unknown as MemoryStorage }, "storage cannot be nil"],
  [{ maxInflightMsgs: 0 }, "max inflight messages must be greater than 0"],
  [{ maxSizePerMsg: 101, maxInflightBytes: 100 }, "max inflight bytes must be >= max message size"],
  [{ readOnlyOption: "leaseBased" }, "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased"],
];

function refuses(config: Config, message: string): void {
  assert.throws(() => new RawNode(config), raftError("InvalidConfig", message), message);
}

describe("raft/config", () => {
  it("refuses an unknown option, and uses the default for undefined", () => {
    assert.equal(resolveConfig({ ...valid, maxSizePerMsg: undefined }).maxSizePerMsg, 1 << 20);
    refuses({ ...valid, prevote: true }, 'unknown option "prevote"; did you mean "preVote"?');
    assert.throws(() => restartNode(valid, { schedule() {}, onReady() {}, onrefused() {} }), {
      code: "InvalidConfig",
      message: 'unknown option "onrefused"; did you mean "onRefused"?',
    });
  });

  for (const [change, message] of problems) {
    it(`refuses with: ${message}`, () => refuses({ ...valid, ...change }, message));
  }

  it("rejects the id of either storage thread, and accepts the id below them", () => {
    refuses({ ...valid, id: 2n ** 64n - 2n }, "cannot use local target as id");
    assert.equal(resolveConfig({ ...valid, id: 2n ** 64n - 3n }).id, 2n ** 64n - 3n);
  });

  it("reports the first of several problems, in etcd's order", () => {
    for (let first = 0; first < problems.length; first++) {
      const changes = problems.slice(first).map(([change]) => change);
      const config: Config = Object.assign({}, valid, ...changes.reverse());
      // One option cannot have two problems at once.
      if (first === 2) refuses({ ...config, electionTick: 2 }, problems[first]?.[1] as string);
      else refuses(config, problems[first]?.[1] as string);
    }
  });

  it("accepts an in-flight byte limit of at least one message, and 0 for none", () => {
    for (const maxInflightBytes of [0, 100, 101]) resolveConfig({ ...valid, maxSizePerMsg: 100, maxInflightBytes });
    refuses(
      { ...valid, maxSizePerMsg: Number.POSITIVE_INFINITY, maxInflightBytes: 1e9 },
      "max inflight bytes must be >= max message size",
    );
  });

  it("accepts lease-based reads together with check-quorum", () => {
    assert.equal(
      resolveConfig({ ...valid, checkQuorum: true, readOnlyOption: "leaseBased" }).readOnlyOption,
      "leaseBased",
    );
  });

  it("fills in defaults: etcd's, and messages of up to 1 MiB", () => {
    const { logger, random, storage, trace, ...rest } = resolveConfig(valid);
    assert.deepEqual(rest, {
      id: 1n,
      electionTick: 2,
      heartbeatTick: 1,
      applied: 0,
      asyncStorageWrites: false,
      unsafeEarlyVoteRequests: false,
      maxSizePerMsg: 1 << 20,
      maxCommittedSizePerReady: 1 << 20,
      maxUncommittedEntriesSize: Number.POSITIVE_INFINITY,
      maxInflightMsgs: 1,
      maxInflightBytes: 0,
      checkQuorum: false,
      preVote: false,
      readOnlyOption: "safe",
      commitInVoteRequests: false,
      protectsLastVoter: false,
      maxProbeBytes: Number.POSITIVE_INFINITY,
      disableProposalForwarding: false,
      disableConfChangeValidation: false,
      stepDownOnRemoval: false,
      traceLogger: undefined,
    });
  });

  it("defaults maxCommittedSizePerReady to maxSizePerMsg", () => {
    assert.equal(resolveConfig({ ...valid, maxSizePerMsg: 77 }).maxCommittedSizePerReady, 77);
    assert.equal(
      resolveConfig({ ...valid, maxSizePerMsg: 77, maxCommittedSizePerReady: 5 }).maxCommittedSizePerReady,
      5,
    );
    assert.equal(resolveConfig({ ...valid, maxUncommittedEntriesSize: 5 }).maxUncommittedEntriesSize, 5);
  });

  it("lowers the default message size to a smaller maxInflightBytes", () => {
    assert.equal(resolveConfig({ ...valid, maxInflightBytes: 100 }).maxSizePerMsg, 100);
    assert.equal(resolveConfig({ ...valid, maxSizePerMsg: 0 }).maxCommittedSizePerReady, 1);
  });

  it("names an invalid option and its value", () => {
    const cases: readonly (readonly [object, string])[] = [
      [{ id: 1 }, "id must be a bigint, not the number 1"],
      [{ electionTick: undefined }, "electionTick must be a number, not undefined"],
      [{ heartbeatTick: "1" }, 'heartbeatTick must be a number, not the string "1"'],
      [{ maxInflightMsgs: Number.NaN }, "maxInflightMsgs must be a number, not the number NaN"],
      [{ applied: 1n }, "applied must be a number, not the bigint 1"],
      [{ storage: {} }, "storage must have a method initialState"],
      [{ applied: 5 }, "applied is 5, but the storage has a snapshot of 0 and is committed up to 0"],
    ];
    for (const [change, message] of cases) refuses({ ...valid, ...change } as Config, message);
    const storage = new MemoryStorage();
    storage.applySnapshot(snapshotAt(5, 1));
    refuses({ ...valid, storage, applied: 5 }, "applied is 5, but the ConfState of the storage has no voters");
    refuses(
      { ...valid, storage, applied: 4 },
      "applied is 4, but the storage has a snapshot of 5 and is committed up to 5",
    );
  });
});
