/** The dashboard's version of `@quorate/client`. It uses the fetch transport, and exports nothing that needs Node. */

export { classify } from "../core/failures.ts";
export { observationsOf } from "../diagnosis/cluster-report.ts";
export { NEARLY_FULL } from "../diagnosis/data.ts";
export { diagnose } from "../diagnosis/diagnose.ts";
export {
  labelOf,
  lagOf,
  type MemberState,
  type Observations,
  type ObservedMember,
} from "../diagnosis/observations.ts";
export type { Problem } from "../diagnosis/problem.ts";
export { briefWarnings, describeUnseenWarnings } from "../diagnosis/warnings.ts";
export { dumpRecordsOf, dumpRowsOf } from "../dump/format.ts";
export * from "../fetch-library.ts";
export { errorOf } from "../gateway.ts";
export { readHistory } from "../history.ts";
export * from "../load-summary.ts";
