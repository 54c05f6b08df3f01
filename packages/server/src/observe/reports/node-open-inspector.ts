/** Connects a member's inspector to its configuration. */

import { descriptorBudget } from "@quorate/tls";
import type { ServerContext } from "../../context.ts";
import type { NodeMember } from "../../member/node-member-server.ts";
import { askVersion } from "../../peers/node-ask-members.ts";
import { type InspectorDeps, MemberInspector } from "./member-inspector.ts";

export function openInspector(
  member: NodeMember,
  { config, metrics, peerClient, process }: ServerContext,
  { find, certificates, problems }: Pick<InspectorDeps, "find" | "certificates" | "problems">,
): MemberInspector {
  const verifiesPeers = config.peerTls?.clientCertAuth === true && config.listenPeerUrls.every(({ secure }) => secure);
  return new MemberInspector(member, {
    metrics,
    peerClient,
    find,
    certificates,
    problems,
    audit: process.audit,
    isReadOnly: config.dashboard === "read-only",
    isPeerPortLessProtected: config.clientTls?.clientCertAuth === true && !verifiesPeers,
    isDashboardOff: config.dashboard === "off",
    tickMs: config.heartbeatIntervalMs,
    askVersion: (peer, timeoutMs) => askVersion(peerClient, peer, timeoutMs),
    isOutOfFiles: () => descriptorBudget().isExhausted,
    wallMs: Date.now,
  });
}
