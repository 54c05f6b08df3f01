/**
 * Public surface of diagnosis: the problems of a cluster, with advice for its operator. This package never does I/O or
 * needs Node.
 */

export { NEARLY_FULL } from "./data.ts";
export { diagnose } from "./diagnose.ts";
export {
  alarmsIn,
  type Identified,
  isSupersededIn,
  type Observed,
  type Restored,
  raftFactsOf,
  replicaLagIn,
  restoredIn,
  silentBetween,
  stateOf,
  uncommittedAfter,
} from "./from-metrics.ts";
export { observationsOf, reportedCertificatesOf, reportedStateOf } from "./from-report.ts";
export { describeHeaviest, largestUsersIn } from "./largest-users.ts";
export { rankSurvivors, type Survivor } from "./lost-quorum.ts";
export { gaugeIn, isQuorate, quotaIn } from "./metrics-text.ts";
export {
  labelOf,
  lagOf,
  leaderOf,
  type MemberState,
  type Observations,
  type ObservedCertificate,
  type ObservedMember,
} from "./observations.ts";
export type { Problem } from "./problem.ts";
export { stallOf } from "./progress.ts";
export { describeDeadClientUrls } from "./reachability.ts";
export { recoveryOf } from "./recovery.ts";
export { type DescribeUser, isAboutResource, withLargestUsers } from "./resource-problems.ts";
export { briefWarnings, describeUnseenWarnings, describeWarning } from "./warnings.ts";
