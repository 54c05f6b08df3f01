/**
 * Decides which test files make up the sample that `npm test` runs. The sample needs only Node, and must stay within
 * five minutes on two cores. Every file that is not in it belongs to the rest, so no new file can be forgotten.
 */
import { needsOwnProcess } from "./test-files.ts";

export type Level = "sample" | "rest" | "all";

/** These files belong to the sample and to the rest. */
const IN_BOTH: readonly string[] = [
  // The sample runs the client's suite against Quorate alone, and the rest also against etcd.
  "packages/client/src/tests/process-keys.test.ts",
];

/** The sample has these tests with real files, sockets and processes. */
export const SAMPLED: readonly string[] = [
  ...IN_BOTH,
  "packages/storage/src/backend/node-lmdb-backend.test.ts",
  "packages/storage/src/node-storage-thread.test.ts",
  "packages/cli/src/tests/process-dev.test.ts",
  "packages/raftexample/src/process-kill.test.ts",
  "packages/raftexample/src/testing/node-trace-run.test.ts",
  "packages/rafthttp/src/node-transport.test.ts",
  "packages/server/src/tests/process-failures.test.ts",
  "packages/sim/src/node-sim-regressions.test.ts",
  "packages/sim/src/node-sim-seeds.test.ts",
];

/** The sample has all pure tests except these. */
export const NOT_SAMPLED: readonly string[] = [
  // These compare Quorate with a running etcd.
  "packages/fronts/src/endpoints/handlers.test.ts",
  "packages/server/src/observe/metrics/render.test.ts",
  // This one needs three shells.
  "packages/flags/src/terminal-text.test.ts",
  // Each of these takes several seconds.
  "packages/control/src/leadership/policy.test.ts",
  "packages/dashboard/src/keys/listing.test.ts",
  "packages/member/src/upkeep/log-retention.test.ts",
  "packages/mvcc/src/checkpoint/checkpoint.test.ts",
  "packages/mvcc/src/pages/page-tree.test.ts",
  "packages/proto/src/messages.test.ts",
  "packages/replicate/src/tests/random-schedules.test.ts",
  "packages/sim/src/client/recipes.test.ts",
  "packages/sim/src/client/workload.test.ts",
  "packages/sim/src/live/explain.test.ts",
  "packages/sim/src/run/corruption-and-full-disk.test.ts",
  "packages/sim/src/run/lasting-faults.test.ts",
  "packages/sim/src/start/replacement.test.ts",
  "packages/sim/src/start/replicas.test.ts",
  "packages/sim/src/start/restore-from.test.ts",
  "packages/sim/src/world/sim-disk.test.ts",
  "packages/storage/src/bbolt/writer.test.ts",
  "packages/storage/src/wal/wal-damage.test.ts",
  "packages/testkit/src/schedules/raft-cluster.test.ts",
];

export function isInLevel(file: string, level: Level): boolean {
  const isSampled = needsOwnProcess(file) ? SAMPLED.includes(file) : !NOT_SAMPLED.includes(file);
  return level === "all" || IN_BOTH.includes(file) || isSampled === (level === "sample");
}
