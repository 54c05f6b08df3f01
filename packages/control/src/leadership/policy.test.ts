import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, silentLogger } from "@quorate/base";
import { parseStatus } from "../peers/member-status.ts";
import type { PeerResponse } from "../ports.ts";
import { DEFAULT_LEADER_TUNING } from "./options.ts";
import { LeaderPolicy } from "./policy.ts";

const TICK_MS = 100;
const MINUTE = 60;

/** The condition of one member. */
class Condition {
  syncMs = 1;
  /** The process runs once in this many ticks. */
  runsEvery = 1;
  /** By how many ticks applying, and the log as the leader knows it, follow the commit index. */
  applyLag = 0;
  logLag = 0;
  commitStartedMs: number | undefined;
  logWaitMs = 0;
  canLead = true;
  isDefragmenting = false;
  isDiskFull = false;
  refusesTransfer = false;
  /** Replaces its status; "never" is no response at all. */
  response: PeerResponse | "never" | undefined;
}

type SceneOptions = { size?: number; priorities?: readonly number[]; transfers?: boolean };

/** Members 1 to `size`, each with its policy. Member 1 leads, and one entry is committed in each tick. */
class Scene {
  lead = 1;
  term = 1;
  requests = 0;
  attempts = 0;
  /** The transfer times out for the old leader, and takes place two ticks later. */
  isTransferLate = false;
  /** Applied to whichever member leads. */
  leaderSyncMs = 0;
  readonly moves: { readonly to: number; readonly atSeconds: number }[] = [];
  readonly #conditions: Condition[];
  readonly #policies: LeaderPolicy[];
  /** When each link came up, if that was not at the start. */
  readonly #links = new Map<string, number | undefined>();
  #ticks = 0;
  #late: { readonly to: number; readonly atTick: number } | undefined;

  constructor({ size = 3, priorities = [], transfers = true }: SceneOptions = {}) {
    this.#conditions = Array.from({ length: size }, () => new Condition());
    this.#policies = this.#conditions.map((_, i) => this.#newPolicy(i + 1, priorities[i] ?? 0, transfers));
  }

  policy(id: number): LeaderPolicy {
    return this.#policies[id - 1]!;
  }

  set(id: number, change: Partial<Condition>): this {
    Object.assign(this.#conditions[id - 1]!, change);
    return this;
  }

  link(a: number, b: number, isUp: boolean): this {
    for (const key of [`${a} ${b}`, `${b} ${a}`]) this.#links.set(key, isUp ? this.nowMs : undefined);
    return this;
  }

  elect(id: number): this {
    this.lead = id;
    this.term++;
    return this;
  }

  get nowMs(): number {
    return this.#ticks * TICK_MS;
  }

  /** Returns the leader after that time. */
  after(seconds: number): number {
    for (let i = 0; i < (seconds * 1_000) / TICK_MS; i++) {
      if (++this.#ticks === this.#late?.atTick) this.#move(this.#late.to);
      for (const [index, { runsEvery, syncMs, logWaitMs }] of this.#conditions.entries()) {
        if (this.#ticks % runsEvery !== 0) continue;
        const policy = this.policy(index + 1);
        if (logWaitMs === 0) policy.meter.synced(syncMs + (this.lead === index + 1 ? this.leaderSyncMs : 0));
        policy.tick();
      }
    }
    return this.lead;
  }

  #move(to: number): void {
    this.elect(to).moves.push({ to, atSeconds: this.nowMs / 1_000 });
  }

  #newPolicy(id: number, priority: number, transfers: boolean): LeaderPolicy {
    const of = (other: bigint | number): Condition => this.#conditions[Number(other) - 1]!;
    const voters = this.#conditions.map((_, i) => BigInt(i + 1));
    const raftNow = () => ({
      ...of(id),
      isLeader: this.lead === id,
      term: this.term,
      commitIndex: this.#ticks,
      appliedIndex: Math.max(0, this.#ticks - of(id).applyLag),
      confState: { voters },
      matchOf: (other: bigint) => this.#ticks - of(other).logLag,
    });
    const member = {
      memberId: BigInt(id),
      get raft() {
        return raftNow();
      },
      now: () => this.nowMs,
      activeSince: (other: bigint) => (this.#links.has(`${id} ${other}`) ? this.#links.get(`${id} ${other}`) : 0),
    };
    return new LeaderPolicy(
      { ...DEFAULT_LEADER_TUNING, tickMs: TICK_MS, electionMs: 10 * TICK_MS, priority, transfers },
      {
        member,
        requestStatus: (other, done) => {
          this.requests++;
          const { response = statusOf({ leadership: this.policy(Number(other)).report() }) } = of(other);
          if (response !== "never") done(response);
        },
        moveLeader: (target, done) => {
          this.attempts++;
          if (this.isTransferLate) this.#late = { to: Number(target), atTick: this.#ticks + 2 };
          else if (!of(target).refusesTransfer) this.#move(Number(target));
          done(this.lead === id ? "TimeoutLeaderTransfer" : undefined);
        },
        progress: { stall: undefined, isStarved: false },
        canLead: () => of(id).canLead,
        isDefragmenting: () => of(id).isDefragmenting,
        isDiskFull: () => of(id).isDiskFull,
        logger: silentLogger,
      },
    );
  }
}

function statusOf(status: unknown): PeerResponse {
  return { status: 200, body: bytesFromLatin1(JSON.stringify(status)) };
}

/** A cluster that has been healthy for a minute. */
function settled(options?: SceneOptions): Scene {
  const scene = new Scene(options);
  scene.after(MINUTE);
  return scene;
}

const SLOW = { syncMs: 300 };
const FAULTS = [
  ["slow syncs", "disk", SLOW],
  ["a sync that does not end", "disk", { logWaitMs: 2_000 }],
  ["a commit that does not end", "disk", { commitStartedMs: MINUTE * 1_000 }],
  ["a starved process", "event_loop", { runsEvery: 4 }],
  ["slow applying", "apply", { applyLag: 8 }],
] as const;

describe("control/leadership: slowness", () => {
  for (const [name, cause, fault] of FAULTS) {
    it(`moves off a leader with ${name}, and does not return`, () => {
      const scene = settled().set(1, fault);
      assert.equal(scene.after(5), 1);
      assert.equal(scene.after(5), 2);
      assert.equal(scene.after(MINUTE), 2);
      assert.equal(scene.policy(1).slowness?.cause, cause);
      assert.deepEqual(scene.policy(1).counts, { slow: 1, priority: 0, stall: 0 });
    });

    it(`stays if all members have ${name}`, () => {
      const scene = settled().set(1, fault).set(2, fault).set(3, fault);
      scene.after(MINUTE);
      assert.deepEqual([scene.moves, scene.policy(1).slowness], [[], undefined]);
    });
  }

  it("reports a slow follower, until it has recovered", () => {
    const scene = settled().set(3, SLOW);
    assert.equal(scene.after(10), 1);
    assert.deepEqual(scene.policy(3).slowness, { cause: "disk", ownMs: 300, peersMs: 1 });
    scene.set(3, { syncMs: 1 }).after(5);
    assert.equal(scene.policy(3).slowness, undefined);
  });

  it("asks each peer once in a term while no delay reaches its floor", () => {
    const scene = new Scene().set(1, { syncMs: 45, applyLag: 2 });
    assert.equal(scene.after(10 * MINUTE), 1);
    assert.equal(scene.requests, 2);
  });

  it("ignores single stalls and a defragmentation", () => {
    const scene = settled();
    scene.set(1, { runsEvery: 1e6 }).after(20);
    scene.set(1, { runsEvery: 1 }).after(20);
    scene.set(1, { commitStartedMs: scene.nowMs, ...SLOW }).after(5);
    scene.set(1, { commitStartedMs: undefined, syncMs: 1 }).after(MINUTE);
    scene.set(1, { isDefragmenting: true, ...SLOW }).after(MINUTE);
    scene.set(1, { isDefragmenting: false, syncMs: 1 }).after(MINUTE);
    assert.equal(scene.attempts, 0);
  });

  it("does not blame applying for the wait on disks that are all slow", () => {
    const scene = settled().set(1, { ...SLOW, applyLag: 6 });
    assert.equal(scene.set(2, SLOW).set(3, SLOW).after(MINUTE), 1);
  });

  it("only reports if transfers are off, and does nothing once it stops", () => {
    const off = settled({ transfers: false, priorities: [0, 1] }).set(1, SLOW);
    assert.deepEqual([off.after(MINUTE), off.policy(1).slowness?.cause], [1, "disk"]);
    const stopping = settled().set(1, SLOW);
    stopping.policy(1).stop();
    assert.deepEqual([stopping.after(MINUTE), stopping.policy(1).report().canLead], [1, false]);
  });
});

describe("control/leadership: the target", () => {
  const UNFIT: Readonly<Record<string, Partial<Condition>>> = {
    "is slow too": SLOW,
    "is slow in another way": { commitStartedMs: 0 },
    "lacks entries": { logLag: 50 },
    "lacks disk space": { canLead: false },
    defragments: { isDefragmenting: true },
    "is etcd": { response: { status: 404, body: new Uint8Array(0) } },
    "is an older release": { response: statusOf({ memory: "ok", claimsDefrag: false }) },
    "does not respond": { response: "never" },
  };
  for (const [name, condition] of Object.entries(UNFIT)) {
    it(`is no member that ${name}, whatever its priority`, () => {
      const scene = new Scene({ priorities: [0, 9] }).set(2, condition);
      assert.equal(scene.after(MINUTE), 1);
      assert.equal(scene.set(1, SLOW).after(12), 3);
      assert.equal(settled().set(1, SLOW).set(2, condition).set(3, condition).after(MINUTE), 1);
    });
  }

  it("is no member with a slow disk, even if the starved leader's syncs take as long", () => {
    const scene = settled().set(1, { runsEvery: 4, ...SLOW });
    assert.equal(scene.set(2, SLOW).after(12), 3);
  });

  it("reaches a quorum without the slow leader", () => {
    assert.equal(settled().link(2, 3, false).set(1, SLOW).after(MINUTE), 1);
    assert.equal(settled({ size: 5 }).link(2, 3, false).link(2, 4, false).set(1, SLOW).after(10), 3);
  });

  it("is another one after a failure, and failures are repeated ever more rarely", () => {
    const refuses = { refusesTransfer: true };
    assert.equal(settled().set(1, SLOW).set(2, refuses).after(12), 3);
    const scene = settled().set(1, SLOW).set(2, refuses).set(3, refuses);
    scene.after(5 * MINUTE);
    assert.deepEqual([scene.attempts, scene.policy(1).counts.slow], [9, 0]);
  });
});

describe("control/leadership: back-off", () => {
  it("grows across leaders if whoever leads is slow", () => {
    const scene = settled();
    scene.leaderSyncMs = 300;
    scene.after(75 * MINUTE);
    const pauses = scene.moves.slice(1).map(({ atSeconds }, i) => atSeconds - scene.moves[i]!.atSeconds);
    assert.deepEqual(
      pauses.map((seconds) => Math.round(seconds / 10) * 10),
      [30, 600, 1_200, 2_400],
    );
  });

  it("counts a transfer that succeeds after its timeout", () => {
    const scene = Object.assign(settled(), { isTransferLate: true, leaderSyncMs: 300 });
    scene.after(10 * MINUTE);
    assert.equal(scene.moves.length, 2);
  });

  it("allows two transfers in ten minutes of overload, with a preferred member too", () => {
    for (const priorities of [[9], [0, 9]]) {
      const scene = new Scene({ priorities });
      scene.after(12);
      scene.leaderSyncMs = 300;
      scene.after(10 * MINUTE - 12);
      assert.equal(scene.moves.length, 2);
    }
  });

  it("is forgotten after a quiet time, and does not count elections", () => {
    const scene = Object.assign(settled(), { leaderSyncMs: 300 });
    scene.after(MINUTE);
    scene.leaderSyncMs = 0;
    scene.after(41 * MINUTE);
    for (const id of [2, 3, 1]) scene.elect(id).after(5);
    scene.leaderSyncMs = 300;
    scene.after(MINUTE);
    assert.equal(scene.moves.length, 4);
  });

  it("leaves a slow member that an operator has chosen in place for a minute", () => {
    const scene = settled().set(2, SLOW);
    scene.after(20);
    scene.policy(1).noteManualTransfer();
    assert.deepEqual([scene.elect(2).after(55), scene.after(10)], [2, 1]);
    scene.after(MINUTE * 30);
    scene.set(2, { syncMs: 1 }).policy(1).noteManualTransfer();
    scene.elect(3).after(1);
    assert.equal(scene.set(3, SLOW).after(12), 1, "one that becomes slow afterwards is replaced as usual");
  });
});

describe("control/leadership: priority", () => {
  it("moves to the highest priority, once", () => {
    const scene = settled({ priorities: [1, 2, 3] });
    const { requests } = scene;
    scene.after(30 * MINUTE);
    assert.deepEqual([scene.moves.map(({ to }) => to), scene.requests], [[3], requests]);
    assert.deepEqual(scene.policy(1).counts, { slow: 0, priority: 1, stall: 0 });
  });

  for (const [name, condition] of [
    ["slow disks", { syncMs: 375 }],
    ["little CPU time", { runsEvery: 4 }],
  ])
    for (const fromSeconds of [0, 10])
      it(`waits while all members have ${name}, from second ${fromSeconds} on`, () => {
        const scene = new Scene({ priorities: [0, 1] });
        assert.equal(scene.after(fromSeconds), 1);
        for (const id of [1, 2, 3]) scene.set(id, condition);
        assert.equal(scene.after(MINUTE), 1);
        for (const id of [1, 2, 3]) scene.set(id, new Condition());
        assert.equal(scene.after(12), 2);
      });

  it("moves among slow disks that leave time for an election", () => {
    const scene = new Scene({ priorities: [0, 1] });
    for (const id of [1, 2, 3]) scene.set(id, { syncMs: 150 });
    assert.equal(scene.after(12), 2);
  });

  it("waits until the member has been connected for a while, to all that the leader reaches", () => {
    const scene = new Scene({ priorities: [0, 0, 1] }).link(1, 3, false).link(2, 3, false);
    assert.equal(scene.after(MINUTE), 1);
    assert.equal(scene.link(1, 3, true).after(MINUTE), 1);
    assert.deepEqual([scene.link(2, 3, true).after(9), scene.after(3)], [1, 3]);
  });

  it("yields to health, and returns only after ten minutes", () => {
    const scene = settled({ priorities: [0, 1] });
    assert.equal(scene.set(2, SLOW).after(10), 1);
    assert.equal(scene.set(2, { syncMs: 1 }).after(9 * MINUTE), 1);
    assert.equal(scene.policy(1).preferenceFor(2n), 0);
    assert.equal(scene.after(2 * MINUTE), 2);
  });

  it("respects an operator's transfer for five minutes", () => {
    const scene = settled({ priorities: [1] });
    scene.policy(1).noteManualTransfer();
    assert.equal(scene.elect(2).after(4 * MINUTE), 2);
    assert.deepEqual([scene.policy(2).preferenceFor(1n), scene.policy(2).preferenceFor(3n)], [1, 0]);
    assert.equal(scene.after(2 * MINUTE), 1);
  });

  it("backs off from a preferred member that keeps losing the leadership", () => {
    const scene = new Scene({ priorities: [0, 1] });
    for (let i = 0; i < 30; i++) if (scene.after(20) === 2) scene.elect(1);
    assert.equal(scene.moves.length, 2);
  });
});

describe("control/leadership: reports", () => {
  it("takes a malformed report for none", () => {
    const report = settled().policy(2).report();
    assert.deepEqual(parseStatus(statusOf({ leadership: report })).leadership, report);
    const changes = [
      { priority: "1" },
      { reaches: 1 },
      { delaysMs: {} },
      { transfers: null },
      { transfers: { slow: 1 } },
    ];
    for (const change of changes)
      assert.equal(parseStatus(statusOf({ leadership: { ...report, ...change } })).leadership, undefined);
    assert.equal(parseStatus({ status: 200, body: bytesFromLatin1("{") }), undefined);
  });
});

describe("control/leadership: the speed of the disk", () => {
  it("does not take the wait for a full disk for slowness", () => {
    const scene = new Scene();
    scene.set(3, { isDiskFull: true, logWaitMs: 37_000, commitStartedMs: 0, applyLag: 400 }).after(37);
    scene.policy(3).meter.synced(37_000);
    scene.set(3, new Condition()).after(1);
    assert.equal(scene.policy(3).slowness, undefined);
  });

  it("reports syncs that are slow everywhere, until they are fast or old", () => {
    const scene = new Scene();
    for (const id of [1, 2, 3]) scene.set(id, { syncMs: 300 });
    const times = () => [1, 2, 3].map((id) => scene.policy(id).meter.slowSyncMs);
    scene.after(6);
    assert.deepEqual(times(), [300, 300, 300]);
    scene.set(1, { syncMs: 1 }).set(2, { logWaitMs: 1 }).after(6);
    assert.deepEqual(times(), [0, 300, 300]);
    scene.after(2 * MINUTE);
    assert.deepEqual(times(), [0, 0, 300]);
  });

  it("reports neither one long sync, nor the syncs during a defragmentation", () => {
    const scene = new Scene();
    scene.set(1, { logWaitMs: 20_000 }).set(2, { syncMs: 300, isDefragmenting: true }).after(20);
    scene.policy(1).meter.synced(20_000);
    assert.deepEqual(
      [1, 2].map((id) => scene.policy(id).meter.slowSyncMs),
      [0, 0],
    );
  });
});
