/**
 * Decides which test files make up the sample that `npm test` runs. The sample needs only Node, and must stay within
 * five minutes on two cores. Every file that is not in it belongs to the rest, so no new file can be forgotten.
 */
import { needsOwnProcess } from "./test-files.ts";

export type Level = "sample" | "rest" | "all";

/** The sample runs these files of the client's suite against Quorate alone, so the rest runs them again with etcd. */
export const IN_BOTH: readonly string[] = ["packages/client/src/tests/process-keys.test.ts"];

/** The sample has these tests with real files, sockets and processes. */
export const SAMPLED: readonly string[] = [
  ...IN_BOTH,
  "packages/cli/src/tests/process-dev.test.ts",
  "packages/raftexample/src/process-kill.test.ts",
  "packages/raftexample/src/testing/node-trace-run.test.ts",
  "packages/rafthttp/src/node-transport.test.ts",
  "packages/server/src/tests/process-failures.test.ts",
  "packages/sim/src/node-sim-seeds.test.ts",
  "packages/storage/src/backend/node-lmdb-backend.test.ts",
  "packages/storage/src/node-storage-thread.test.ts",
];

/** The sample has all pure tests except those whose paths start like this, which take many seconds. */
export const COSTLY: readonly string[] = [];

export function isInLevel(file: string, level: Level): boolean {
  const isSampled = needsOwnProcess(file) ? SAMPLED.includes(file) : !COSTLY.some((start) => file.startsWith(start));
  return level === "all" || IN_BOTH.includes(file) || isSampled === (level === "sample");
}
