/**
 * Runs three policies of a member from one timer: refusing writes when memory is low, automatic defragmentation, and
 * the warning that nothing compacts old revisions. It exposes their state to the services and to peers.
 */
import { type ClientCosts, ClientMemory, MEMBER_COSTS } from "@quorate/api";
import type { Cancel } from "@quorate/base";
import type { DefragOptions } from "../defrag/defrag-policy.ts";
import { Defragmenter, type DefragmenterDeps } from "../defrag/defragmenter.ts";
import { MemoryGuard } from "../memory/memory-guard.ts";
import { PeerMemory } from "../memory/peer-memory.ts";
import { RetentionAdvisor, type RetentionPort } from "../nospace/retention-advisor.ts";
import type { MemberStatus } from "../peers/member-status.ts";
import type { MemoryPort } from "../ports.ts";

const TICK_MS = 100;
/** While no entries are applied and there is enough memory, memory usage is sampled only once in this many ticks. */
const IDLE_SAMPLE_TICKS = 10;

export type ResourcePolicyOptions = {
  /** If false, this member never refuses requests because its own memory is low. */
  readonly guardsMemory: boolean;
  /** Replaces the costs of a real member, for the simulator. */
  readonly clientCosts?: ClientCosts;
  /** Undefined turns automatic defragmentation off. */
  readonly autoDefrag: DefragOptions | undefined;
};

export type ResourcePolicyDeps = DefragmenterDeps & {
  readonly memory: MemoryPort;
  /** The inputs for the warning that old revisions fill the database. Undefined if auto-compaction is on. */
  readonly retention: RetentionPort | undefined;
};

export class ResourcePolicies {
  readonly defragmenter: Defragmenter;
  readonly clientMemory: ClientMemory;
  readonly #guard: MemoryGuard | undefined;
  readonly #retention: RetentionAdvisor | undefined;
  readonly #peers: PeerMemory;
  readonly #timers: ResourcePolicyDeps["timers"];
  readonly #cluster: ResourcePolicyDeps["cluster"];
  /** At the last tick, this member or another voter had exhausted its memory. */
  #isMemoryLow = false;
  /** The applied index at the last regular sample of the memory, or -1 before the first. */
  #sampledIndex = -1;
  /** The number of ticks since the last memory sample. It stays below `IDLE_SAMPLE_TICKS`. */
  #idleTicks = 0;
  /** Cancels the timer. It is undefined before `start`. */
  #cancel: Cancel | undefined;

  constructor(
    { guardsMemory, autoDefrag, clientCosts = MEMBER_COSTS }: ResourcePolicyOptions,
    deps: ResourcePolicyDeps,
  ) {
    this.defragmenter = new Defragmenter(autoDefrag, deps);
    this.clientMemory = new ClientMemory(clientCosts, deps);
    this.#guard = guardsMemory ? new MemoryGuard(deps.memory, deps, this.clientMemory) : undefined;
    this.#retention = deps.retention && new RetentionAdvisor(deps.retention, deps);
    this.#peers = new PeerMemory(deps.cluster, deps);
    this.#timers = deps.timers;
    this.#cluster = deps.cluster;
  }

  /** Whether requests that add data must be refused, because this member or another voter is out of memory. */
  get isMemoryLow(): boolean {
    return this.#isMemoryLow;
  }

  /** Whether old revisions are filling the quota while nobody compacts them. */
  get needsRetention(): boolean {
    return this.#retention?.needsRetention ?? false;
  }

  get status(): MemberStatus {
    return { memory: this.#guard?.level ?? "ok", claimsDefrag: this.defragmenter.hasClaim };
  }

  start(): void {
    // The memory guard needs two ticks to measure. Run both now, so that a member that restarts at its memory limit
    // refuses even the first write.
    this.#guard?.tick();
    this.#tick();
    this.#cancel = this.#timers.every(TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#cancel?.();
    this.defragmenter.stop();
    this.clientMemory.stop();
  }

  #sample(guard: MemoryGuard): void {
    const index = this.#cluster.appliedIndex();
    if (guard.isAtRest && index === this.#sampledIndex && ++this.#idleTicks < IDLE_SAMPLE_TICKS) return;
    this.#sampledIndex = index;
    this.#idleTicks = 0;
    guard.tick();
  }

  #tick(): void {
    if (this.#guard !== undefined) this.#sample(this.#guard);
    this.#peers.tick();
    this.#retention?.tick();
    const isExhausted = this.#guard?.level === "exhausted";
    this.#isMemoryLow = isExhausted || this.#peers.isAnyExhausted;
    // Start no defragmentation while memory is exhausted, because it needs memory for its thread and its buffers.
    if (!isExhausted) this.defragmenter.tick();
  }
}
