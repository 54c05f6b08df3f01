/**
 * Work that spans turns, as a generator: it yields when its budget is used up, and its driver refills that before each
 * step. `finish` runs it in one go.
 */
import { fail } from "@quorate/base";

export type Work<T> = Generator<undefined, T, undefined>;

/** The result of work whose budget is endless. */
export function finish<T>(work: Work<T>): T {
  const step = work.next();
  return step.done === true ? step.value : fail("work with an endless budget is done in one go");
}
