/**
 * The plan of one round, derived from its seed alone. A round has seven stages, and one member changes between two
 * stages: three members of etcd become three of Quorate, then three of etcd again.
 */
import { Prng } from "@quorate/base";
import { PROFILES, type Profile } from "@quorate/sim";
import type { Side } from "./lines.ts";

export const MEMBERS = 3;

/** What may happen between two changes. `side` is the one that it happens to, where it has a member then. */
export const INCIDENTS = [
  "move leader",
  "kill",
  "pause",
  "lag",
  "move leader",
  "compact",
  "defragment",
  "users",
  "lag",
  "learner",
  "alarm",
  "downgrade",
] as const;
export type IncidentKind = (typeof INCIDENTS)[number];
export type Incident = { readonly kind: IncidentKind; readonly side: Side };

/**
 * `in place` starts the other binary on the same directory. The others replace a member with a new one, which may join
 * as a learner.
 */
export type Way = "in place" | "new voter" | "new learner";
export type Change = {
  /** Which of those that are still on the other side, counted from 0. */
  readonly member: number;
  readonly to: Side;
  readonly way: Way;
};

export type Stage = { readonly incidents: readonly Incident[]; readonly change: Change | undefined };

export type RoundPlan = { readonly seed: number; readonly profile: Profile; readonly stages: readonly Stage[] };

/** Incidents per round. They rotate from seed to seed, so that a few rounds cover all. */
const INCIDENTS_A_ROUND = 5;

/** @param canDowngrade 3.5 cannot cancel a downgrade. */
export function drawPlan(seed: number, canDowngrade: boolean): RoundPlan {
  const random = new Prng(seed).fork("mixed round");
  const known = INCIDENTS.filter((kind) => canDowngrade || kind !== "downgrade");
  const incidents = Array.from({ length: INCIDENTS_A_ROUND }, (_, i): Incident => {
    const kind = known[(seed * INCIDENTS_A_ROUND + i) % known.length]!;
    return { kind, side: random.chance(0.5) ? "etcd" : "quorate" };
  });
  const changes = drawChanges(random, seed % 2 === 0);
  // Nothing happens before the first change: a cluster of etcd alone proves nothing.
  const when = incidents.map(() => 1 + random.below(changes.length - 1));
  const stages = [...changes, undefined].map((change, stage) => ({
    incidents: incidents.filter((_, i) => when[i] === stage),
    change,
  }));
  return { seed, profile: PROFILES[seed % PROFILES.length]!, stages };
}

function drawChanges(random: Prng, isInPlace: boolean): Change[] {
  const way = (): Way => (isInPlace ? "in place" : random.chance(0.5) ? "new voter" : "new learner");
  return (["quorate", "etcd"] as const).flatMap((to) =>
    Array.from({ length: MEMBERS }, (_, i) => ({ member: random.below(MEMBERS - i), to, way: way() })),
  );
}
