/**
 * Defines the states of a running backup. The state affects the reported status and the handling of errors. A history
 * is a series of backup files from one cluster.
 *
 *     state     what the backup does                            next state
 *     deciding  reads the location and observes the cluster     waiting or opening
 *     waiting   refuses this cluster, and checks again later    waiting or opening
 *     opening   takes a history's lock, or begins a history     any
 *     saving    saves the cluster to one history                deciding, when that history cannot continue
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
