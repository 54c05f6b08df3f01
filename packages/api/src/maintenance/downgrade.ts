/** Validates Downgrade requests. The only valid target is one minor version below the cluster's. */
import { clusterBehavior, compareMinor, formatVersion, parseVersion, type Version } from "@quorate/machine";
import type { DowngradeInfoSetRequest } from "@quorate/proto";
import type { ServiceErrorCode } from "../call/statuses.ts";

export type DowngradeState = {
  /** Undefined while the cluster has not decided. */
  readonly clusterVersion: string | undefined;
  /** The target version of the downgrade in progress, if any. */
  readonly target: string | undefined;
};

export type DowngradeDecision =
  /** The request is valid, and must be proposed. */
  | { readonly kind: "set"; readonly request: DowngradeInfoSetRequest }
  | { readonly kind: "refused"; readonly code: ServiceErrorCode };

/** Parses a target version, X.Y or X.Y.Z. The patch number is ignored. */
export function parseTargetVersion(text: string): Version | undefined {
  const version = parseVersion(text) ?? parseVersion(`${text}.0`);
  return version === undefined ? undefined : { ...version, patch: 0 };
}

/** Returns the reason why the cluster cannot be downgraded to `target`, or undefined if it can. */
export function refuseTarget(target: Version, state: DowngradeState): ServiceErrorCode | undefined {
  const version = state.clusterVersion === undefined ? undefined : parseVersion(state.clusterVersion);
  if (version === undefined) return "ClusterVersionUnavailable";
  const allowed = { major: version.major, minor: version.minor - 1, patch: 0 };
  if (compareMinor(target, allowed) !== 0) return "InvalidDowngradeTarget";
  return state.target === undefined ? undefined : "DowngradeInProcess";
}

export function validateEnable(target: Version, state: DowngradeState): DowngradeDecision {
  const code = refuseTarget(target, state);
  if (code !== undefined) return { kind: "refused", code };
  if (!clusterBehavior(state.clusterVersion).canDowngrade) return { kind: "refused", code: "InvalidDowngradeTarget" };
  return { kind: "set", request: { enabled: true, ver: formatVersion(target) } };
}

/**
 * Validates a request to cancel a downgrade.
 * @param isForgiving whether the request succeeds even if no downgrade is in progress.
 */
export function validateCancel(
  state: DowngradeState,
  isForgiving: boolean,
): DowngradeDecision | { readonly kind: "fine" } {
  if (state.target !== undefined) return { kind: "set", request: { enabled: false, ver: "" } };
  return isForgiving ? { kind: "fine" } : { kind: "refused", code: "NoInflightDowngrade" };
}
