import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, silentLogger } from "@quorate/base";
import { DEFAULT_DEFRAG_OPTIONS } from "../defrag/defrag-policy.ts";
import type { MemberStatus } from "../peers/member-status.ts";
import type { PeerResponse } from "../ports.ts";
import { ResourcePolicies } from "./resource-policies.ts";

const GIB = 2 ** 30;

function responseOf(status: Partial<MemberStatus>): PeerResponse {
  return { status: 200, body: bytesFromLatin1(JSON.stringify({ memory: "ok", claimsDefrag: false, ...status })) };
}

/** The policies of a member with one peer and a half-empty file. Memory is in percent of the heap. */
class Scene {
  data = 0;
  other = 5;
  garbage = 0;
  pinned = 0;
  collections = 0;
  samples = 0;
  polls = 0;
  entriesPerTick = 100;
  #appliedIndex = 0;
  peerResponse: PeerResponse | undefined = responseOf({});
  isPeerLearner = false;
  hasLeader = true;
  isCompacting = false;
  spareDiskBytes = 10 * GIB;
  /** The `done` of each defragmentation that was started. */
  readonly runs: (() => void)[] = [];
  #nowMs = 0;
  #tick = (): void => {};
  readonly resources: ResourcePolicies = new ResourcePolicies(
    { guardsMemory: true, autoDefrag: DEFAULT_DEFRAG_OPTIONS },
    {
      now: () => this.#nowMs,
      timers: {
        every: (_ms, tick) => {
          this.#tick = tick;
          return () => {};
        },
      },
      random: { below: () => 0 },
      logger: silentLogger,
      cluster: {
        peers: () => [{ id: 2n, isLearner: this.isPeerLearner }],
        appliedIndex: () => Math.floor(this.#appliedIndex),
        catchUp: (done) => done(this.hasLeader),
        requestStatus: (_id, done) => {
          this.polls++;
          done(this.peerResponse);
        },
      },
      backend: {
        size: () => ({ sizeBytes: 2 * GIB, sizeInUseBytes: GIB }),
        isCompacting: () => this.isCompacting,
        spareDiskBytes: () => this.spareDiskBytes,
        defragment: (done) => void this.runs.push(done),
      },
      memory: {
        sample: () => {
          this.samples++;
          const heap = { usedBytes: this.data + this.other + this.garbage, dataBytes: this.data, limitBytes: 100 };
          return { heap: { ...heap, pinnedBytes: this.pinned }, process: { ...heap, limitBytes: 1_000 } };
        },
        collectGarbage: () => {
          this.garbage = 0;
          this.collections++;
        },
      },
    },
  );

  constructor(initial: Partial<Scene> = {}) {
    Object.assign(this, initial);
    this.resources.start();
  }

  after(seconds: number, change: Partial<Scene> = {}): ResourcePolicies {
    Object.assign(this, change);
    for (let i = 0; i < 10 * seconds; i++) {
      this.#nowMs += 100;
      this.#appliedIndex += this.entriesPerTick;
      this.#tick();
    }
    return this.resources;
  }
}

describe("control/member/resource-policies: memory", () => {
  it("warns, refuses, and recovers only clearly below the threshold", () => {
    const scene = new Scene();
    const levels = [20, 36, 46, 42, 39, 20].map((data) => scene.after(1, { data }).status.memory);
    assert.deepEqual(levels, ["ok", "high", "exhausted", "exhausted", "high", "ok"]);
  });

  it("samples and polls in proportion to the writes", () => {
    const workPerMinute = (entriesPerTick: number) => {
      const scene = new Scene({ entriesPerTick, isCompacting: true });
      scene.after(60, { samples: 0, polls: 0 });
      return [scene.samples, scene.polls];
    };
    assert.deepEqual([0, 1 / 32, 15].map(workPerMinute), [
      [60, 0],
      [74, 5],
      [600, 60],
    ]);
  });

  it("refuses from the start if the stored data is at the limit", () => {
    assert.ok(new Scene({ data: 50 }).resources.isMemoryLow);
  });

  it("neither refuses nor keeps collecting because of garbage", () => {
    const scene = new Scene({ data: 20 });
    for (let i = 0; i < 100; i++) assert.equal(scene.after(0.1, { garbage: 70 }).status.memory, "ok");
    assert.equal(scene.collections, 1);
  });

  it("ignores memory that an embedding program fills", () => {
    const scene = new Scene({ data: 2, other: 90 });
    assert.equal(scene.after(5).isMemoryLow, false);
    assert.equal(scene.collections, 0);
  });

  it("collects what was deleted on an idle member", () => {
    assert.equal(new Scene({ data: 46 }).after(3, { data: 38, garbage: 8 }).isMemoryLow, false);
  });

  it("recovers even if freed memory is not returned, and refuses again when the data is back", () => {
    const scene = new Scene({ data: 50 });
    assert.equal(scene.after(1, { data: 30, other: 25 }).isMemoryLow, false);
    assert.equal(scene.after(1, { data: 50, other: 5 }).isMemoryLow, true);
  });

  it("accepts a bounded amount of writes while tombstones wait for the next compaction", () => {
    const scene = new Scene({ data: 50 });
    assert.equal(scene.after(1, { pinned: 50 }).isMemoryLow, false);
    assert.equal(scene.after(1, { pinned: 0, data: 54 }).isMemoryLow, false);
    assert.equal(scene.after(1, { data: 56 }).isMemoryLow, true);
    assert.equal(scene.after(1, { data: 6 }).isMemoryLow, false);
    assert.equal(scene.after(1, { data: 50 }).isMemoryLow, true);
  });

  it("refuses for a voter until it has been gone for a while, and never for a learner", () => {
    const peerResponse = responseOf({ memory: "exhausted" });
    const scene = new Scene({ peerResponse });
    assert.equal(scene.after(10, { peerResponse: undefined }).isMemoryLow, true);
    assert.equal(scene.resources.status.memory, "ok");
    assert.equal(scene.after(10).isMemoryLow, false);
    assert.equal(scene.after(2, { peerResponse, isPeerLearner: true }).isMemoryLow, false);
  });
});

describe("control/member/resource-policies: defragmentation", () => {
  const etcd = { peerResponse: { status: 404, body: new Uint8Array(0) } };
  const obstacles: readonly (readonly [string, Partial<Scene>, Partial<Scene>])[] = [
    ["a compaction", { isCompacting: true }, { isCompacting: false }],
    ["disk space", { spareDiskBytes: GIB }, { spareDiskBytes: 2 * GIB }],
    ["memory", { data: 60 }, { data: 0 }],
    ["a leader", { hasLeader: false }, { hasLeader: true }],
    ["a peer's claim", { peerResponse: responseOf({ claimsDefrag: true }) }, { peerResponse: responseOf({}) }],
    ["a silent peer, but not for etcd", { peerResponse: undefined }, etcd],
    ["a silent voter, but not for a learner", { peerResponse: undefined }, { isPeerLearner: true }],
    ["a peer with an unreadable status", { peerResponse: { status: 200, body: bytesFromLatin1("null") } }, etcd],
  ];
  for (const [name, blocked, cleared] of obstacles) {
    it(`waits for ${name}`, () => {
      const scene = new Scene(blocked);
      assert.deepEqual([scene.after(60).status.claimsDefrag, scene.runs.length], [false, 0]);
      assert.deepEqual([scene.after(11, cleared).status.claimsDefrag, scene.runs.length], [true, 1]);
    });
  }

  it("serves the requests that arrive during a run by one later run, and refuses more than 1,024", () => {
    const { resources, runs } = new Scene();
    let [served, refused] = [0, 0];
    for (let i = 0; i < 1_030; i++)
      resources.defragmenter.runManually(
        () => served++,
        () => refused++,
      );
    assert.deepEqual([runs.length, served, refused], [1, 0, 5]);
    runs[0]();
    assert.deepEqual([runs.length, served, resources.status.claimsDefrag], [2, 1, true]);
    runs[1]();
    assert.deepEqual([runs.length, served, resources.status.claimsDefrag], [2, 1_025, false]);
  });

  it("runs a manual request after the automatic run, and starts none beside it", () => {
    const scene = new Scene();
    let responses = 0;
    scene.after(11).defragmenter.runManually(() => responses++, assert.ifError);
    assert.equal(scene.runs.length, 1);
    scene.runs[0]?.();
    assert.deepEqual([scene.after(60).status.claimsDefrag, scene.runs.length, responses], [true, 2, 0]);
    scene.runs[1]?.();
    assert.deepEqual([scene.resources.status.claimsDefrag, responses], [false, 1]);
  });
});
