/**
 * Measures a member's free disk space, learns from /version whether its peers are low on space, and passes both to
 * `DiskPolicy`. The leader polls /version regularly anyway, so it also notices when a majority is low on space.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { ClusterMember } from "@quorate/machine";
import type { DiskSpace } from "@quorate/member";
import { gather } from "../peers/gather.ts";
import { DiskMonitor, type DiskMonitorDeps } from "./monitor.ts";
import { type DiskActions, DiskPolicy } from "./policy.ts";

/**
 * The interval between measurements. A member cannot write fast enough to go from enough space to a full disk in one
 * interval.
 */
const MEASURE_MS = 1_000;

type PeerVersion = { readonly server: string; readonly isDiskLow: boolean };

export type DiskGuardDeps = DiskMonitorDeps &
  DiskActions & {
    readonly memberId: bigint;
    readonly version: string;
    readonly timers: Pick<Timers, "every">;
    readonly members: () => readonly ClusterMember[];
    /** Calls back exactly once, with undefined if the peer does not respond. */
    readonly requestVersion: (peer: ClusterMember, done: (version: PeerVersion | undefined) => void) => void;
  };

export class DiskGuard {
  readonly monitor: DiskMonitor;
  readonly #deps: DiskGuardDeps;
  readonly #policy: DiskPolicy;
  /** The responses to the last poll, by member ID. A member that did not respond has undefined. */
  #responses: ReadonlyMap<bigint, PeerVersion | undefined> = new Map();
  /** True if, at the last poll, a peer was low on disk space and no majority of the voters reported enough space. */
  #isClusterLow = false;
  /** Cancels the timer. It is undefined before `start`. */
  #cancel: Cancel | undefined;

  constructor(deps: DiskGuardDeps) {
    this.#deps = deps;
    this.monitor = new DiskMonitor(deps);
    this.#policy = new DiskPolicy({
      ...deps,
      checkMajority: (done) => this.#pollSpace(() => done(this.#majorityHasSpace)),
    });
  }

  start(): void {
    const measure = (): void => this.monitor.measure((level) => this.#policy.update(level));
    measure();
    this.#cancel = this.#deps.timers.every(MEASURE_MS, measure);
  }

  stop(): void {
    this.#cancel?.();
  }

  get space(): DiskSpace {
    return this.#policy.state;
  }

  /** Whether requests that add data must be refused. */
  get refusesGrowth(): boolean {
    return this.#policy.refusesGrowth || (this.#isClusterLow && this.#deps.isLeader());
  }

  /** Whether this member has stopped serving clients and peers until its disk has space again. */
  get isAway(): boolean {
    return this.#policy.state === "away";
  }

  /** Returns true if a member has enough disk space. For a peer, the result is from the last poll. */
  hasSpace(id: bigint): boolean {
    return id === this.#deps.memberId ? this.monitor.level === "enough" : this.#responses.get(id)?.isDiskLow === false;
  }

  /**
   * Requests the versions of all members. The result has undefined for each member that did not respond. An
   * unresponsive read replica is left out instead, so that it cannot block an upgrade.
   */
  poll(done: (versions: (string | undefined)[]) => void): void {
    this.#pollSpace((responses) => {
      const replicas = this.#deps.members().filter(({ isReplica }) => isReplica);
      gather(replicas, this.#deps.requestVersion, (others) =>
        done([...responses, ...others.filter(Boolean)].map((response) => response?.server)),
      );
    });
  }

  #pollSpace(done: (responses: readonly (PeerVersion | undefined)[]) => void): void {
    const { memberId, version: server, requestVersion } = this.#deps;
    const members = this.#deps.members().filter(({ isReplica }) => !isReplica);
    const ask: DiskGuardDeps["requestVersion"] = (member, respond) =>
      member.id === memberId ? respond({ server, isDiskLow: false }) : requestVersion(member, respond);
    gather(members, ask, (responses) => {
      this.#responses = new Map(members.map(({ id }, i) => [id, responses[i]]));
      this.#isClusterLow = responses.some((response) => response?.isDiskLow) && !this.#majorityHasSpace;
      done(responses);
    });
  }

  get #majorityHasSpace(): boolean {
    const voters = this.#deps.members().filter(({ isLearner }) => !isLearner);
    return 2 * voters.filter(({ id }) => this.hasSpace(id)).length > voters.length;
  }
}
