/** What the parts of the model share: one clock, seeded randomness, the trace callback and the recording of events. */
import type { Prng, TracePoints } from "@quorate/base";
import type { Duration, MemberId } from "./settings.ts";
import type { Happening } from "./state.ts";

export type Surroundings = {
  readonly now: () => number;
  readonly random: Prng;
  readonly trace: TracePoints;
  readonly record: (member: MemberId, happening: Happening) => void;
};

export function draw(random: Prng, { min, max }: Duration): number {
  return min + random.below(max - min + 1);
}
