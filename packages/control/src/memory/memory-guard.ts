/**
 * Watches this member's memory, so that the member can refuse new data instead of being killed. Changes of the memory
 * level are logged. The guard also sets the budget for what clients hold, and leaves that memory out of its own
 * samples, so that one client's leak does not stop the writes of the cluster.
 *
 * Only a full garbage collection shows how much memory is really in use, but a collection pauses the member. So the
 * guard normally takes cheap samples. It forces a collection when a sample suggests a higher level, and periodically
 * while writes are refused.
 */
import type { ClientMemory } from "@quorate/api";
import type { MemoryLevel } from "../peers/member-status.ts";
import {
  MEMORY_KINDS,
  type MemoryKind,
  type MemoryPort,
  type MemorySample,
  type MemoryUsage,
  type Runtime,
} from "../ports.ts";
import { MemoryBudget, rank } from "./memory-budget.ts";

/**
 * The minimum interval between forced garbage collections while writes are refused. Little is allocated then, so V8
 * would not collect deleted data by itself.
 */
const RECHECK_MS = 2_000;
/** The garbage collections that are forced while writes are refused take at most this share of the time. */
const RECHECK_DUTY = 0.01;

/**
 * At most this share of each limit is left out for what clients hold. It is what lies between the refusal of writes and
 * the death of the process, less a margin.
 */
const MAX_CLIENT_SHARE: Readonly<Record<MemoryKind, number>> = { heap: 0.25, process: 0.12 };

const REMEDIES: Readonly<Record<MemoryKind, string>> = {
  heap: "revoke leases, delete keys and compact, or raise --max-old-space-size in NODE_OPTIONS",
  process: "delete keys and compact, revoke leases, or give the member more memory",
};

type GuardRuntime = Pick<Runtime, "now" | "logger">;

export class MemoryGuard {
  readonly #memory: MemoryPort;
  readonly #runtime: GuardRuntime;
  readonly #clients: ClientMemory | undefined;
  readonly #budgets: Readonly<Record<MemoryKind, MemoryBudget>> = {
    // The heap's thresholds are low, because becoming leader and listing leases both allocate for every lease, and V8
    // aborts well before its heap is full.
    heap: new MemoryBudget({ high: 0.4, exhausted: 0.5 }),
    process: new MemoryBudget({ high: 0.7, exhausted: 0.8 }),
  };
  /**
   * The memory sample after a forced garbage collection. It is evaluated at the next tick, because freed pages go back
   * to the system in the background.
   */
  #collected: MemorySample | undefined;
  /** While the memory is exhausted, the next forced garbage collection waits until this time. */
  #recheckAtMs = 0;

  constructor(memory: MemoryPort, runtime: GuardRuntime, clients?: ClientMemory) {
    this.#clients = clients;
    this.#memory = memory;
    this.#runtime = runtime;
  }

  /** The worse of the heap's level and the process's level. */
  get level(): MemoryLevel {
    const { heap, process } = this.#budgets;
    return rank(heap.level) > rank(process.level) ? heap.level : process.level;
  }

  /** Memory is not short, no measurement is in progress, and clients have little unread. */
  get isAtRest(): boolean {
    return this.level === "ok" && this.#collected === undefined && this.#clients?.isBusy !== true;
  }

  tick(): void {
    const measured = this.#memory.sample();
    this.#clients?.update(measured);
    const sample = this.#withoutClients(measured);
    for (const kind of MEMORY_KINDS) this.#update(kind, sample);
    this.#collected = this.#needsCollection(sample) ? this.#collect() : undefined;
  }

  #update(kind: MemoryKind, sample: MemorySample): void {
    const budget = this.#budgets[kind];
    const before = budget.level;
    const usage = sample[kind];
    const collected = this.#collected?.[kind];
    const usedBytes = Math.min(usage.usedBytes, collected?.usedBytes ?? usage.usedBytes);
    if (collected === undefined) budget.observe(usage);
    else budget.measure({ ...collected, usedBytes });
    if (budget.level === before) return;

    const { logger } = this.#runtime;
    const fields = { kind, "used-bytes": usedBytes, "limit-bytes": usage.limitBytes };
    const advice = { ...fields, remedy: REMEDIES[kind] };
    if (budget.level === "exhausted") logger.error("memory limit reached; refusing requests that add data", advice);
    else if (before === "exhausted") logger.info("memory is available again", fields);
    else if (budget.level === "high") logger.warn("memory usage is approaching its limit", advice);
  }

  #needsCollection(sample: MemorySample): boolean {
    if (this.level === "exhausted") return this.#runtime.now() >= this.#recheckAtMs;
    return MEMORY_KINDS.some((kind) => this.#budgets[kind].mayRise(sample[kind]));
  }

  #collect(): MemorySample {
    const { now } = this.#runtime;
    const startedMs = now();
    this.#memory.collectGarbage();
    this.#recheckAtMs = now() + Math.max(RECHECK_MS, (now() - startedMs) / RECHECK_DUTY);
    return this.#withoutClients(this.#memory.sample());
  }

  #withoutClients(sample: MemorySample): MemorySample {
    const withoutClients = (kind: MemoryKind): MemoryUsage => {
      const { usedBytes, limitBytes } = sample[kind];
      const held = Math.min(this.#clients?.held[kind] ?? 0, MAX_CLIENT_SHARE[kind] * limitBytes);
      return { ...sample[kind], usedBytes: Math.max(0, usedBytes - held) };
    };
    return { heap: withoutClients("heap"), process: withoutClients("process") };
  }
}
