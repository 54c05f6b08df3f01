/**
 * Decides whether this replica is "outvoted": its state differs from that of a majority of the voters, which agree with
 * each other. Such a replica must give its state to nobody. It still votes, because its log is as good as the others',
 * and during an upgrade it may be the one that is right.
 */
import { ReplicaError } from "../../errors.ts";
import type { Divergence } from "../../replica.ts";

/** A voter whose state differs from this replica's. */
export type Dissenter = {
  readonly id: bigint;
  /** Where the difference was found, and the voter's outcome or checksum there, if this replica knows that. */
  readonly index: number;
  readonly value: string | number | undefined;
  /** The members from which the voter differs, if it has said so. */
  readonly reported: readonly Divergence[] | undefined;
};

/** Returns the dissenters that outvote this replica, or none. */
export function majorityOf(dissenters: readonly Dissenter[], voterCount: number): bigint[] {
  const groups = dissenters.map((one) => dissenters.filter((other) => other === one || agree(one, other)));
  return groups.find((group) => 2 * group.length > voterCount)?.map(({ id }) => id) ?? [];
}

export function outvotedError(id: number, majority: readonly bigint[]): ReplicaError {
  const voters = `${majority.length > 1 ? "voters" : "voter"} ${majority.join(", ")}`;
  return new ReplicaError(
    "Diverged",
    `the state of replica ${id} differs from that of the ${voters}, so use another replica; restart the wrong ` +
      "replicas with corrected code, or replace them; to keep only this state, continue from it with recoverReplica",
  );
}

/** Evidence from the same index is compared here, which needs no report and cannot be out of date. */
function agree(a: Dissenter, b: Dissenter): boolean {
  if (a.index === b.index && a.value !== undefined && typeof a.value === typeof b.value) return a.value === b.value;
  return knowsNoDifference(a, b) && knowsNoDifference(b, a);
}

function knowsNoDifference({ reported }: Dissenter, { id }: Dissenter): boolean {
  return reported?.every(({ member }) => member !== Number(id)) ?? false;
}
