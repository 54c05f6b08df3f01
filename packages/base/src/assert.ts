/**
 * Assertions that are always enabled. A broken invariant means a bug, never bad input. A failed assertion throws
 * `InvariantViolation`. No code may catch that error and continue: the process that owns the state machine must stop.
 */

/** Thrown when an invariant of the program does not hold. Its message names the invariant. */
export class InvariantViolation extends Error {
  override readonly name = "InvariantViolation";
}

/** Throws unless `condition` holds. For a message that is costly to build, call `fail` inside an `if`. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new InvariantViolation(message);
}

/** Throws `message`. A correct program never reaches the branch that calls it. */
export function fail(message: string): never {
  throw new InvariantViolation(message);
}

/** Closes an exhaustive `switch`; the compiler proves that `value` has no case left. */
export function unreachable(value: never): never {
  throw new InvariantViolation(`unreachable case: ${String(value)}`);
}
