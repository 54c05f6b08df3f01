/** A random seed for runs that are given none. It is printed, so that the run can be repeated. */
import { randomInt } from "node:crypto";

/** Short enough for people to type. */
const DRAWN_SEEDS = 1_000_000_000;

export function drawnSeed(): number {
  return randomInt(DRAWN_SEEDS);
}
