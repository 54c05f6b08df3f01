/**
 * Checks permissions on the fast path (plain-apply.ts). A result of false is not a denial. It means that the general
 * path must check the request, and choose the error if there is one.
 */
import { type KeyRange, keyRange } from "@quorate/mvcc";
import type { Access, AuthStore } from "../auth/auth-store.ts";
import type { Requester } from "../auth/permissions.ts";
import type { PlainBranch, PlainCompare, PlainOp, PlainTxnLayout } from "./plain-txn.ts";

export function permitsPlainPut(auth: AuthStore, requester: Requester, bytes: Uint8Array, put: PlainOp): boolean {
  if (!auth.isEnabled) return true;
  const access = currentAccess(auth, requester);
  return access !== undefined && (access.isRoot || permitsOp(access, bytes, put));
}

export function permitsPlainTxn(
  auth: AuthStore,
  requester: Requester,
  bytes: Uint8Array,
  txn: PlainTxnLayout,
): boolean {
  if (!auth.isEnabled) return true;
  const access = currentAccess(auth, requester);
  if (access === undefined) return false;
  if (access.isRoot) return true;
  for (let i = 0; i < txn.compare.length; i++) if (!access.reads.covers(keyOf(bytes, txn.compare.at(i)))) return false;
  return permitsBranch(access, bytes, txn.success) && permitsBranch(access, bytes, txn.failure);
}

function currentAccess(auth: AuthStore, { user, authRevision }: Requester): Access | undefined {
  return authRevision === 0 || authRevision < auth.revision ? undefined : auth.accessOf(user);
}

function permitsBranch(access: Access, bytes: Uint8Array, ops: PlainBranch): boolean {
  for (let i = 0; i < ops.length; i++) if (!permitsOp(access, bytes, ops.at(i))) return false;
  return true;
}

function permitsOp({ reads, writes }: Access, bytes: Uint8Array, op: PlainOp): boolean {
  // A put with a lease needs write access to all of the lease's keys. That check is slow, so the fast path would gain
  // little. Leave the request to auth/permissions.ts.
  if (op.lease !== 0n) return false;
  const key = keyOf(bytes, op);
  return (op.kind === "get" || writes.covers(key)) && (!op.readsRow || reads.covers(key));
}

function keyOf(bytes: Uint8Array, { keyStart, keyEnd }: PlainCompare | PlainOp): KeyRange {
  return keyRange(bytes.subarray(keyStart, keyEnd));
}
