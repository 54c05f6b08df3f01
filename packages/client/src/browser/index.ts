/** What the dashboard gets as `@quorate/client`: the part of the index that needs no Node, with the fetch transport. */
export { observationsOf } from "../cluster-report.ts";
export { classify } from "../core/failures.ts";
export {
  diagnose,
  labelOf,
  lagOf,
  type MemberState,
  NEARLY_FULL,
  type Observations,
  type ObservedMember,
  type Problem,
} from "../diagnosis.ts";
export { dumpRecordsOf, dumpRowsOf } from "../dump/format.ts";
export * from "../fetch-library.ts";
export { errorOf } from "../gateway.ts";
export { readHistory } from "../history.ts";
export * from "../load-summary.ts";
