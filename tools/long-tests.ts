/**
 * The test files that `npm test` runs only with `--long`, or when a word names them, so that CI stays within 30 minutes
 * on two cores. Each costs 15 s of CPU or more.
 */
export const LONG_TESTS: readonly string[] = [
  "conformance/contrib/process-containers.test.ts",
  "conformance/contrib/process-disaster.test.ts",
  "conformance/manual/node-migrate.test.ts",
  "conformance/applications/process-kubernetes-ui.test.ts",
  "conformance/manual/process-recover.test.ts",
  "packages/cli/src/tests/process-lost-quorum.test.ts",
  "packages/cli/src/tests/process-proxy-failover.test.ts",
  "packages/cli/src/tests/process-restore-from-cluster.test.ts",
  "packages/dashboard/src/frame/process-state.test.ts",
  "packages/dashboard/src/keys/process-editor.test.ts",
  "packages/dashboard/src/keys/process-key-tools.test.ts",
  "packages/dashboard/src/users/process-users.test.ts",
  "packages/dashboard/src/frame/process-ui.test.ts",
  "packages/fronts/src/calls/node-bounds.test.ts",
  "packages/server/src/tests/node-nospace.test.ts",
  "packages/server/src/tests/process-abandoned-join.test.ts",
  "packages/server/src/tests/process-auto-defrag.test.ts",
  "packages/server/src/tests/process-descriptors.test.ts",
  "packages/server/src/tests/process-dns.test.ts",
  "packages/server/src/tests/process-index-checkpoint.test.ts",
  "packages/server/src/tests/process-memory.test.ts",
  "packages/server/src/tests/process-slow-leader.test.ts",
  "packages/sim/src/client/workload.test.ts",
  "packages/sim/src/live/explain.test.ts",
];
