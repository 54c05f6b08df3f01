/** Connects the audit log to the parts of a running member that change something on their own. */
import type { AuditLog } from "@quorate/api";
import { idToHex } from "@quorate/base";
import type { MemberServer } from "../member/node-member-server.ts";

export function auditOwnChanges(member: MemberServer, audit: AuditLog): void {
  member.host.ownWaiter = (proposal) => audit.waiterFor(proposal, member.machine.parts.lessor);
  member.leadership.onTransferred = (target) =>
    audit.recordOwn("Member.TransferLeadership", { target: idToHex(target) });
  member.controller.defragmenter.onDefragmented = () => audit.recordOwn("Member.AutoDefragment");
}
