/** Describes for the audit log the changes that a member makes on its own, such as revoking an expired lease. */
import { decodeUtf8, idToHex } from "@quorate/base";
import { type Lessor, revokedKeys } from "@quorate/machine";
import type { OwnProposal } from "@quorate/member";
import { alarmActionName, alarmTypeName } from "@quorate/proto";
import { CallRecord, type Origin } from "../call-record/account.ts";
import { type Action, type Details, deleteAction, leaseText, txnAction } from "../call-record/action.ts";

export const OWN_METHODS = [
  "Member.ExpireLease",
  "Member.DeleteKeys",
  "Member.AutoCompact",
  "Member.SetAlarm",
  "Member.SetClusterVersion",
  "Member.EndDowngrade",
  "Member.Publish",
  "Member.AutoDefragment",
  "Member.TransferLeadership",
  "Member.Promote",
  "Member.Repair",
  "Member.ForceNewCluster",
  "Member.Restore",
] as const;
export type OwnMethod = (typeof OWN_METHODS)[number];

/** These lines describe the log itself, so no policy applies to them. */
export type Marker = "Audit.Start" | "Audit.Stop" | "Audit.Filtered" | "Audit.Reload";

const MEMBER: Origin = { front: "member", address: "", port: 0 };

export function ownAccount(method: OwnMethod | Marker, details?: Details, origin: Origin = MEMBER): CallRecord {
  return accountOf(method, { kind: "admin", details }, origin);
}

/** Returns undefined for a proposal that is not audited, such as a lease checkpoint, which no client can see. */
export function proposalAccount(proposal: OwnProposal, lessor: Lessor): CallRecord | undefined {
  if (proposal.kind === "proposeV2") {
    if (proposal.path !== "/0/version") return ownAccount("Member.Publish");
    return ownAccount("Member.SetClusterVersion", { version: decodeUtf8(proposal.value) ?? "" });
  }
  const { body } = proposal;
  if (body.kind === "leaseRevoke") return expiryAccount(body.value.ID, lessor);
  if (body.kind === "txn") return accountOf("Member.DeleteKeys", txnAction(body.value));
  if (body.kind === "deleteRange") return accountOf("Member.DeleteKeys", deleteAction(body.value));
  if (body.kind === "compaction") return ownAccount("Member.AutoCompact", { compactRevision: body.value.revision });
  if (body.kind === "clusterVersionSet") return ownAccount("Member.SetClusterVersion", { version: body.value.ver });
  if (body.kind === "clusterMemberAttrSet") return ownAccount("Member.Publish");
  if (body.kind === "downgradeInfoSet") return ownAccount("Member.EndDowngrade");
  if (body.kind !== "alarm") return undefined;
  const { action, alarm, memberID } = body.value;
  const details = { action: alarmActionName(action), alarm: alarmTypeName(alarm), target: idToHex(memberID) };
  return ownAccount("Member.SetAlarm", details);
}

/**
 * Describes the expiry of a lease. It lists the keys that are attached to the lease now, in case the member never
 * learns which keys the revocation deleted.
 */
function expiryAccount(id: bigint, lessor: Lessor): CallRecord {
  const account = accountOf("Member.ExpireLease", { kind: "write", details: { lease: leaseText(id) } });
  if (lessor.has(id)) account.revoked = revokedKeys(lessor.attachedTo(id));
  return account;
}

function accountOf(method: OwnMethod | Marker, action: Action, origin: Origin = MEMBER): CallRecord {
  const account = new CallRecord(method, origin, action, 0, 0);
  account.isAdmitted = true;
  return account;
}
