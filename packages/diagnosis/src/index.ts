/** Public surface of diagnosis: the problems of a cluster, with advice for its operator. */
export { observationsOf, reportedCertificatesOf, reportedStateOf } from "./cluster-report.ts";
export { NEARLY_FULL } from "./data.ts";
export { diagnose } from "./diagnose.ts";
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
export { knownToRun } from "./reachability.ts";
export { briefWarnings, describeUnseenWarnings, describeWarning } from "./warnings.ts";
