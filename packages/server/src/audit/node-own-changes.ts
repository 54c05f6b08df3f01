/**
 * Connects the audit log to a newly opened member. The log can then look up user names, and record the changes that the
 * member makes on its own.
 */
import type { AuditLog } from "@quorate/api";
import { idToHex } from "@quorate/base";
import type { NodeMember } from "../member/node-member-server.ts";

export function auditOwnChanges(member: NodeMember, audit: AuditLog): void {
  audit.start(member.machine.parts.store.currentRev, (name) => hasUser(member, name));
  recordRestore(member, audit);
  member.host.ownWaiter = (proposal) => audit.waiterFor(proposal, member.machine.parts.lessor);
  member.onTransferred = (target) => audit.recordOwn("Member.TransferLeadership", { target: idToHex(target) });
  member.resources.defragmenter.onDefragmented = () => audit.recordOwn("Member.AutoDefragment");
}

function hasUser({ machine }: NodeMember, name: string): boolean {
  try {
    return machine.parts.auth.user(name) !== undefined;
  } catch {
    // The backend is closed or damaged. Treat the user as unknown, so that the audit record is still written.
    return false;
  }
}

/**
 * Records a restore when the member first starts on the restored directory. The restore commands cannot record it,
 * because they have no audit log.
 */
function recordRestore(member: NodeMember, audit: AuditLog): void {
  const { history } = member.history.label;
  if (history.kind !== "new" || history.origin !== "restore") return;
  const { since: restoredAt, revision: toRevision = 0, savedMs } = history;
  // Record the restore only on the first start. Checking `history.kind` is not enough, because it stays "new" while the
  // cluster has etcd members. If the revision has grown since the restore, this is a later start.
  if (member.machine.parts.store.currentRev > toRevision) return;
  const saved = savedMs === undefined ? {} : { savedAt: new Date(savedMs).toISOString() };
  audit.recordOwn("Member.Restore", { toRevision, restoredAt, ...saved });
}
