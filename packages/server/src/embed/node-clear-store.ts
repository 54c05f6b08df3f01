/** Empties the store. Leases and keys are deleted through raft, so that all members and watchers see it. */

import { setTimeout as sleep } from "node:timers/promises";
import type { EtcdServer } from "@quorate/api";
import { CodedError } from "@quorate/base";
import type { FailureCode } from "@quorate/member";
import { type InternalRaftRequestBody, newDeleteRangeRequest, newLeaseRevokeRequest } from "@quorate/proto";

/** As both key and range end, this selects all keys. */
const ALL = new Uint8Array(1);
/** How many leases are revoked concurrently. It is far below a member's limit on pending proposals. */
const LEASES_AT_ONCE = 1_000;
/**
 * The errors that an election or an auth change can cause. A retry is safe, because the failed request can no longer
 * take effect.
 */
const TRANSIENT: readonly FailureCode[] = ["NoLeader", "LeaderChanged", "ProposalDropped", "AuthOldRevision"];
const RETRY_MS = 20;
const RETRY_FOR_MS = 10_000;

type Store = Pick<EtcdServer, "machine" | "propose" | "confirmRead">;

export async function clearStore(store: Store): Promise<void> {
  const deadlineMs = performance.now() + RETRY_FOR_MS;
  for (let code = await attempt(store); code !== undefined; code = await attempt(store)) {
    if (!TRANSIENT.includes(code) || performance.now() > deadlineMs)
      throw new CodedError(`the store cannot be cleared: ${code}`, { code });
    await sleep(RETRY_MS);
  }
}

async function attempt(store: Store): Promise<FailureCode | undefined> {
  // Wait for a read index first, because a follower may not know all leases yet, or that auth is enabled.
  const unconfirmed = await new Promise<FailureCode | undefined>((resolve) => store.confirmRead(resolve));
  if (unconfirmed !== undefined) return unconfirmed;
  const leases = store.machine.parts.lessor.list();
  for (let at = 0; at < leases.length; at += LEASES_AT_ONCE) {
    const revocations = leases
      .slice(at, at + LEASES_AT_ONCE)
      .map((ID) => change(store, { kind: "leaseRevoke", value: newLeaseRevokeRequest({ ID }) }));
    // A lease may have expired in the meantime.
    const failure = (await Promise.all(revocations)).find((code) => code !== undefined && code !== "LeaseNotFound");
    if (failure !== undefined) return failure;
  }
  return change(store, { kind: "deleteRange", value: newDeleteRangeRequest({ key: ALL, rangeEnd: ALL }) });
}

function change(store: Store, body: InternalRaftRequestBody): Promise<FailureCode | undefined> {
  return new Promise((resolve) => {
    const caller = store.machine.parts.auth.ofMembers;
    store.propose(caller, body, (settled) => resolve(settled.kind === "failed" ? settled.code : undefined));
  });
}
