/** Connects a member's inspector to its configuration. */
import { type InspectorDeps, MemberInspector } from "./member-inspector.ts";
import { descriptorBudget } from "@quorate/tls";
import type { Config } from "../../config/config.ts";
import { askVersion } from "../../peers/node-ask-members.ts";
import type { PeerClient } from "../../peers/node-peer-client.ts";
import type { MemberServer } from "../../member/node-member-server.ts";

export type OpenInspectorDeps = Pick<InspectorDeps, "metrics" | "find" | "audit" | "certificates" | "problems"> & {
  readonly peerClient: PeerClient;
};

export function openInspector(member: MemberServer, config: Config, deps: OpenInspectorDeps): MemberInspector {
  const verifiesPeers = config.peerTls?.clientCertAuth === true && config.listenPeerUrls.every(({ secure }) => secure);
  return new MemberInspector(member, {
    ...deps,
    isReadOnly: config.dashboard === "read-only",
    isPeerPortLessProtected: config.clientTls?.clientCertAuth === true && !verifiesPeers,
    isDashboardOff: config.dashboard === "off",
    tickMs: config.heartbeatIntervalMs,
    askVersion: (peer, timeoutMs) => askVersion(deps.peerClient, peer, timeoutMs),
    isOutOfFiles: () => descriptorBudget().isExhausted,
    wallMs: Date.now,
  });
}
