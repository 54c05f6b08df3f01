/** What incidents act on: the cluster, its clients, and the random generator. */
import type { Prng } from "@quorate/base";
import type { Recorder } from "@quorate/sim";
import type { MixedCluster, Seat } from "./cluster.ts";
import type { Side } from "./lines.ts";
import type { Operator } from "./operator.ts";
import type { RealWorld } from "./real-world.ts";

export type Scene = {
  readonly cluster: MixedCluster;
  readonly world: RealWorld;
  readonly history: Recorder;
  readonly operator: Operator;
  readonly random: Prng;
  /** "3.5" */
  readonly line: string;
};

/** A member of a side, or of the other one where there is none. */
export function pickSeat({ cluster, random }: Pick<Scene, "cluster" | "random">, side: Side): Seat {
  const own = cluster.of(side);
  return random.pick(own.length > 0 ? own : cluster.seats);
}
