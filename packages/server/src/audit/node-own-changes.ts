/**
 * Connects the audit log to a newly opened member, so that it can look up users and record the member's own changes.
 */
import type { AuditLog } from "@quorate/api";
import { idToHex } from "@quorate/base";
import type { MemberServer } from "../member/node-member-server.ts";

export function auditOwnChanges(member: MemberServer, audit: AuditLog): void {
  audit.start(member.machine.parts.store.currentRev, (name) => hasUser(member, name));
  recordRestore(member, audit);
  member.host.ownWaiter = (proposal) => audit.waiterFor(proposal, member.machine.parts.lessor);
  member.onTransferred = (target) => audit.recordOwn("Member.TransferLeadership", { target: idToHex(target) });
  member.controller.defragmenter.onDefragmented = () => audit.recordOwn("Member.AutoDefragment");
}

function hasUser({ machine }: MemberServer, name: string): boolean {
  try {
    return machine.parts.auth.user(name) !== undefined;
  } catch {
    // The backend is closed or damaged. Treat the user as unknown, so that the audit record is still written.
    return false;
  }
}

/** The restore commands have no audit log, so the first start on a restored directory records their work. */
function recordRestore(member: MemberServer, audit: AuditLog): void {
  const { history } = member.history.label;
  if (history.kind !== "new" || history.origin !== "restore") return;
  const { since: restoredAt, revision: toRevision = 0, savedMs } = history;
  // Record the restore only once. In a cluster with etcd members, `history.kind` stays "new" on later starts too, so a
  // later start is recognized by a revision above the restored revision.
  if (member.machine.parts.store.currentRev > toRevision) return;
  const saved = savedMs === undefined ? {} : { savedAt: new Date(savedMs).toISOString() };
  audit.recordOwn("Member.Restore", { toRevision, restoredAt, ...saved });
}
