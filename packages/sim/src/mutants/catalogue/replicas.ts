/** Bugs in read replicas. */
import type { Mutant } from "../mutant.ts";

const SHORT = { replicas: true, voters: 3, spares: 0, durationMs: 12_000 } as const;

export const REPLICA_MUTANTS: readonly Mutant[] = [
  {
    name: "replica-reads-without-index",
    bug: "A read replica served linearizable reads from its own store, without the leader's read index.",
    expects: "C1 stale read",
    hint: { ...SHORT, only: ["isolate"], network: { meanDelayMs: 20 }, workload: { profile: "hotKey", rate: 60 } },
    module: "api/src/kv/kv-service.ts",
    find: "if (request.serializable) return this.#readRange(request, call);",
    replace:
      "if (request.serializable || this.#server.machine.parts.cluster.isReplica(this.#server.memberId)) return this.#readRange(request, call);",
  },
  {
    name: "replica-snapshots-at-once",
    bug: "A leader sent snapshots to all its read replicas at the same time.",
    expects: "C36 concurrent snapshots",
    hint: { ...SHORT, only: ["crash"], member: { snapshotCount: 10, catchUpEntries: 1 } },
    module: "member/src/replication/snapshot-queue.ts",
    find: "!isReplica(to)",
    replace: "true",
    firstSeed: 5,
  },
];
