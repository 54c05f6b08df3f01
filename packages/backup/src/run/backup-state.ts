/**
 * The states of a running backup, and what follows from them for its status and its errors.
 *
 *     state     the backup                                     next state
 *     deciding  reads the location and observes its cluster    waiting or opening
 *     waiting   must not save this cluster, and asks again     waiting or opening
 *     opening   takes a history's lock, or begins a history    any
 *     saving    saves its cluster to one history               deciding, when that history cannot continue
 */
import type { BackupStatus } from "./metrics.ts";

export type BackupState<History> =
  | { readonly kind: "deciding" }
  | { readonly kind: "waiting"; readonly conflict: "fork" | "refused" }
  | { readonly kind: "opening"; readonly lock: { readonly isWaiting?: boolean } }
  | { readonly kind: "saving"; readonly history: History; readonly isInDoubt: boolean };

/** The furthest stage that the backup process has reached. It never goes back. */
export type Milestone = "started" | "reachedCluster" | "openedHistory";

export type Dependency = "cluster" | "bucket" | "folder";

export function conflictOf(state: BackupState<unknown>): BackupStatus["conflict"] {
  if (state.kind === "waiting") return state.conflict;
  return state.kind === "saving" && state.isInDoubt ? "doubt" : undefined;
}

export function waitsForOtherWriter(state: BackupState<unknown>): boolean {
  return state.kind === "opening" && state.lock.isWaiting === true;
}

/**
 * Returns true if the backup should exit when the cluster or the storage denies access. It exits only if that access
 * has never worked: the process has then just started, and an operator is likely to see the error.
 */
export function exitsIfDenied(milestone: Milestone, by: Dependency): boolean {
  switch (milestone) {
    case "started":
      return true;
    case "reachedCluster":
      return by !== "cluster";
    case "openedHistory":
      return false;
  }
}
