/** Sorts the calls and returns of all operations by time. */
import type { Operation } from "../history/history.ts";

/** `at` is the operation's index in the history. */
export type Step = { readonly at: number; readonly order: number; readonly isReturn: boolean };

export function inTime(operations: readonly Operation[]): Step[] {
  const steps: Step[] = [];
  operations.forEach(({ called, returned }, at) => {
    steps.push({ at, order: called.order, isReturn: false });
    if (returned !== undefined) steps.push({ at, order: returned.order, isReturn: true });
  });
  return steps.sort((a, b) => a.order - b.order);
}
