/** Single KV requests over the store. Each write is its own transaction, validated before its first change. */
import { latin1FromBytes } from "@quorate/base";
import { type KeySet, longKeyUnits } from "@quorate/mvcc";
import type { DeleteRangeRequest, PutRequest } from "@quorate/proto";
import { MachineError } from "../errors.ts";
import { MAX_REVOKED_LISTED, type RevokedKeys } from "../lease/revoked-keys.ts";
import type { DeleteRangeOutcome, PutOutcome } from "./outcome.ts";
import { type ApplyContext, executePut, executingDeleteRange } from "./txn.ts";
import type { Work } from "./work.ts";

/**
 * @throws MachineError `LeaseNotFound`, `KeyNotFound`.
 */
export function applyPut(context: ApplyContext, request: PutRequest): PutOutcome {
  const { store, leases } = context;
  const { key, lease, ignoreValue, ignoreLease } = request;
  if (lease !== 0n && !leases.has(lease)) throw new MachineError("LeaseNotFound");
  if (ignoreValue || ignoreLease) {
    if ((store.index.get(latin1FromBytes(key))?.version ?? 0) === 0) throw new MachineError("KeyNotFound");
  }
  const txn = store.write();
  const outcome = executePut(txn, request, context);
  txn.end();
  return outcome;
}

/** Applies a DeleteRange request, and yields whenever the budget is used up. */
export function* applyingDeleteRange(context: ApplyContext, request: DeleteRangeRequest): Work<DeleteRangeOutcome> {
  const txn = context.store.write();
  const outcome = yield* executingDeleteRange(txn, request, context);
  txn.end();
  return outcome;
}

/**
 * Deletes a lease's keys in one revision. Returns their list, or undefined if there are none or no caller waits.
 * @param keys Must be in byte order, so that each deletion gets the same sub revision on every member.
 */
export function* deletingKeys({ store, budget, wanted }: ApplyContext, keys: KeySet): Work<RevokedKeys | undefined> {
  const count = keys.size;
  if (count === 0) return undefined;
  const listed: string[] = [];
  const txn = store.write();
  for (const key of keys) {
    if (wanted && listed.length < MAX_REVOKED_LISTED) listed.push(key);
    txn.beginDelete({ from: key, to: `${key}\0`, single: true }, false).step(budget);
    budget.left -= longKeyUnits(key);
    if (budget.left <= 0) yield;
  }
  txn.end();
  return wanted ? { keys: listed, count } : undefined;
}
