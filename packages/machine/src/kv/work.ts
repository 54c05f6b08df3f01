/**
 * Long work is written as a generator, so that it can span several turns of the event loop. The generator yields when
 * its budget is used up, and the caller refills the budget before resuming it. `finish` runs it without pauses.
 */
import { fail } from "@quorate/base";

export type Work<T> = Generator<undefined, T, undefined>;

/** Runs work to its end and returns the result. The work must have an unlimited budget. */
export function finish<T>(work: Work<T>): T {
  const step = work.next();
  return step.done === true ? step.value : fail("work with an endless budget is done in one go");
}
