/**
 * Opens the state machine from a backend. It loads the leases, keys, members, users and alarms, in dependency order.
 * There can be many keys, so they can be loaded in batches while the process does other work.
 */
import type { HostBackend, RowScan } from "@quorate/base";
import { emptyIndexes, type Indexes, newStoreCounts, Restore, type StoreCounts } from "@quorate/mvcc";
import { Alarms } from "./alarms.ts";
import { Machine } from "./apply.ts";
import { AuthStore } from "./auth/auth-store.ts";
import type { SimpleTokens } from "./auth/simple-tokens.ts";
import { Lessor, type LessorOptions } from "./lease/lessor.ts";
import { Cluster } from "./membership/cluster.ts";

export type MachineOptions = {
  readonly lessor: LessorOptions;
  /** Learners that the cluster may have at once. Must be the same on all members. */
  readonly maxLearners: number;
  /** The store's counters. They are passed in, so that they survive when a snapshot replaces the backend. */
  readonly storeCounts: StoreCounts;
  /** The simple tokens, which survive when a snapshot replaces the backend. Undefined if signed tokens are used. */
  readonly tokens: SimpleTokens | undefined;
};

/** These defaults match etcd's default flags: a heartbeat of 100 ms, an election timeout of 1 s, and one learner. */
const DEFAULT_LESSOR: LessorOptions = { minTtlSeconds: 2, maxClockStepMs: 300, checkpointIntervalMs: undefined };
const DEFAULT_MAX_LEARNERS = 1;

/** Opens the state machine in steps, so that loading many keys does not block the event loop. */
export class MachineRestore {
  readonly #backend: HostBackend;
  readonly #maxLearners: number;
  readonly #lessor: Lessor;
  readonly #restore: Restore;
  readonly #tokens: SimpleTokens | undefined;

  /**
   * @param scan A faster way to read the `key` bucket than through the backend, if there is one.
   * @param indexes The key and lease indexes that were loaded from disk, if any.
   */
  constructor(
    backend: HostBackend,
    { lessor, maxLearners, storeCounts, tokens }: MachineOptions,
    scan?: RowScan,
    indexes: Indexes = emptyIndexes(),
  ) {
    this.#backend = backend;
    this.#maxLearners = maxLearners;
    this.#lessor = new Lessor(backend, lessor, indexes.leases);
    this.#restore = new Restore(backend, this.#lessor, storeCounts, scan, indexes);
    this.#tokens = tokens;
  }

  /**
   * Reads up to `rows` rows. Returns true when all are read.
   * @throws MvccError `Corrupt`.
   */
  step(rows: number): boolean {
    return this.#restore.step(rows);
  }

  /**
   * Returns the state machine, once `step` has returned true. Its applied index is that of the backend's last commit.
   */
  machine(): Machine {
    const backend = this.#backend;
    const store = this.#restore.store();
    const cluster = new Cluster(backend, this.#maxLearners);
    const auth = new AuthStore(backend, this.#tokens);
    const parts = { store, lessor: this.#lessor, cluster, alarms: new Alarms(backend), auth };
    return new Machine(parts, backend.committed.index);
  }
}

/**
 * Opens a machine in one call. Omitted options get etcd's defaults.
 * @throws MvccError `Corrupt`.
 */
export function openMachine(backend: HostBackend, options: Partial<MachineOptions> = {}, indexes?: Indexes): Machine {
  const complete = {
    lessor: options.lessor ?? DEFAULT_LESSOR,
    maxLearners: options.maxLearners ?? DEFAULT_MAX_LEARNERS,
    storeCounts: options.storeCounts ?? newStoreCounts(),
    tokens: options.tokens,
  };
  const restore = new MachineRestore(backend, complete, undefined, indexes);
  while (!restore.step(Number.MAX_SAFE_INTEGER));
  return restore.machine();
}
