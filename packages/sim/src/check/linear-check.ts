/**
 * C2: checks that the responses are consistent with each other, key by key, without the log. This catches errors in the
 * log, in the model's keyspace and in C1. It needs no search, because the revisions in the responses give the order.
 * That order must respect real time: no response has a lower revision than one that was returned before its call.
 */
import type { History, Violation } from "../history/history.ts";
import { partsOf } from "../history/txn-parts.ts";
import { Findings } from "./findings.ts";
import { inTime } from "./in-time.ts";
import { type Observation, ObservedKeys } from "./observed-keys.ts";
import { classOf, headerRevision } from "./reads.ts";

/**
 * Reports only the first response that contradicts the others, because later ones would be compared with wrong data.
 */
export function checkLinearizable(history: History): Violation[] {
  const findings = new Findings("C2", history);
  const keys = new ObservedKeys(history);
  for (const observation of sortedObservations(history)) {
    const contradiction = keys.take(observation);
    if (contradiction === undefined) continue;
    findings.add("not linearizable", contradiction, [observation.at]);
    break;
  }
  return findings.violations;
}

/** Sorts by revision, with the write that created a revision before the operations that saw it. */
function sortedObservations({ operations }: History): Observation[] {
  const observation: (Observation & { readonly place: number })[] = [];
  let known = 0;
  for (const { at, isReturn } of inTime(operations)) {
    const operation = operations[at]!;
    const revision = headerRevision(operation.answer);
    const operationClass = classOf(operation.call);
    if (revision === undefined || operation.returned === undefined) continue;
    if (isReturn) known = Math.max(known, revision);
    else if (operationClass === "write" || operationClass === "linearizable") {
      const isChange = partsOf(operation).some(isChangeOf);
      const isStale = isChange ? revision <= known : revision < known;
      const place = isStale ? 2 * known + 1 : 2 * revision + (isChange ? 0 : 1);
      observation.push({ at, operation, revision, isChange, isStale, place });
    }
  }
  return observation.sort((a, b) => a.place - b.place);
}

function isChangeOf({ call, answer }: ReturnType<typeof partsOf>[number]): boolean {
  return call.kind === "put" || (answer?.kind === "deleteRange" && answer.response.deleted > 0);
}
