/** Public surface of diagnosis: the problems of a cluster, with advice for its operator. */
export { observationsOf, reportedCertificatesOf, reportedStateOf } from "./from-report.ts";
export { NEARLY_FULL } from "./data.ts";
export { diagnose } from "./diagnose.ts";
export { describeHeaviest, largestUsersIn } from "./largest-users.ts";
export { rankSurvivors, type Survivor } from "./lost-quorum.ts";
export {
  labelOf,
  lagOf,
  leaderOf,
  type MemberState,
  type Observations,
  type ObservedCertificate,
  type ObservedMember,
  type RaftFacts,
} from "./observations.ts";
export type { Problem } from "./problem.ts";
export { stallOf } from "./progress.ts";
export { describeDeadClientUrls } from "./reachability.ts";
export { recoveryOf } from "./recovery.ts";
export { type DescribeUser, isAboutResource, withLargestUsers } from "./resource-problems.ts";
export { briefWarnings, describeUnseenWarnings, describeWarning } from "./warnings.ts";
export { alarmsIn, isSupersededIn, raftFactsOf, replicaLagIn, restoredIn, silentBetween, stateOf, type Identified, type Observed, type Restored, uncommittedAfter } from "./from-metrics.ts";
export { gaugeIn, quotaIn } from "./metrics-text.ts";
