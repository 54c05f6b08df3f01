/**
 * Grants a permission so that it replaces the role's old permission for the same range.
 *
 * etcd does not always replace the old permission. It looks only at the first permission with the same start key. If
 * that permission has a different range end, etcd adds the grant as a new permission, and the old access remains.
 * Quorate must apply a grant in the same way, or members would diverge. So the proposing member first proposes a
 * revocation of the range, and then the grant.
 */
import { equalBytes, fail } from "@quorate/base";
import type { Caller } from "@quorate/host";
import { isRange, isSameRange } from "@quorate/machine";
import { type Permission, PermissionType } from "@quorate/proto";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer, Settled } from "../etcd-server.ts";

/** A grant is repeated only if another change of the same range has interfered. */
const MAX_ATTEMPTS = 4;

type Grant = { readonly caller: Caller; readonly name: string; readonly perm: Permission };

type GrantResult =
  { readonly kind: "done"; readonly revision: number } | { readonly kind: "failed"; readonly code: ServiceErrorCode };

type Done = (result: GrantResult) => void;

const UNFINISHED: GrantResult = { kind: "failed", code: "GrantUnfinished" };

/**
 * Proposes a grant. This member may lag and other grants may be in flight, so the role is checked again after the grant
 * is applied. That check makes a read index unnecessary.
 */
export function grantPermission(server: EtcdServer, grant: Grant, done: Done, attempt = 1): void {
  const held = (): readonly Permission[] => server.machine.parts.auth.role(grant.name)?.keyPermission ?? [];
  const propose = needsRevocation(held(), grant.perm) ? proposeReplacement : proposeGrant;
  propose(server, grant, (result) => {
    if (result.kind === "failed") done(attempt === 1 || result.code === "RoleNotFound" ? result : UNFINISHED);
    else if (!isMasked(held(), grant.perm)) done(result);
    else if (attempt === MAX_ATTEMPTS) done(UNFINISHED);
    else grantPermission(server, grant, done, attempt + 1);
  });
}

/**
 * Whether the range must be revoked before the grant. The result does not depend on the order of permissions with the
 * same start key. That order can differ between members, because etcd's sort is not stable. An invalid range is never
 * revoked, because the grant that follows would fail.
 */
function needsRevocation(held: readonly Permission[], perm: Permission): boolean {
  const sameKey = held.filter(({ key }) => equalBytes(key, perm.key));
  return isRange(perm) && sameKey.length > 1 && sameKey.some((other) => exceeds(other, perm));
}

/**
 * Whether an applied grant is overridden by a second permission for the same range. The second permission overrides the
 * grant if it allows more. Returns false if a later change has already replaced the granted permission.
 */
function isMasked(held: readonly Permission[], perm: Permission): boolean {
  const isHeld = held.some((other) => isSameRange(other, perm) && other.permType === perm.permType);
  return isHeld && held.some((other) => exceeds(other, perm));
}

function exceeds(other: Permission, perm: Permission): boolean {
  return isSameRange(other, perm) && perm.permType !== PermissionType.READWRITE && other.permType !== perm.permType;
}

function proposeGrant(server: EtcdServer, { caller, name, perm }: Grant, done: Done): void {
  const value = { name, perm };
  server.propose(caller, { kind: "authRoleGrantPermission", value }, (settled) => done(resultOf(settled)));
}

/**
 * Proposes the revocation and the grant in the same turn. They then travel in one batch, so the role is not left
 * without access for a round trip.
 */
function proposeReplacement(server: EtcdServer, grant: Grant, done: Done): void {
  let revoked: GrantResult | undefined;
  let granted: GrantResult | undefined;
  const finish = (): void => {
    if (revoked !== undefined && granted !== undefined) done(combine(revoked, granted));
  };
  const value = { role: grant.name, key: grant.perm.key, rangeEnd: grant.perm.rangeEnd };
  server.propose(grant.caller, { kind: "authRoleRevokePermission", value }, (settled) => {
    revoked = resultOf(settled);
    finish();
  });
  proposeGrant(server, grant, (result) => {
    granted = result;
    finish();
  });
}

/**
 * Combines the results of the revocation and the grant that replace a permission. If only one of them failed, the
 * result is `UNFINISHED`, because the original error would wrongly tell the client that nothing has changed.
 */
function combine(revoked: GrantResult, granted: GrantResult): GrantResult {
  if (revoked.kind === "done") return granted.kind === "done" ? granted : UNFINISHED;
  const failedAlike = granted.kind === "failed" && granted.code === revoked.code;
  return failedAlike || revoked.code === "PermissionNotGranted" ? granted : UNFINISHED;
}

function resultOf(settled: Settled): GrantResult {
  if (settled.kind !== "done" && settled.kind !== "failed") fail(`a change of a role was settled as ${settled.kind}`);
  return settled;
}
