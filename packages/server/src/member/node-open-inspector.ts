/** Connects a member's inspector to its configuration and its certificates. */
import { certificateReporter, type InspectorDeps, MemberInspector } from "@quorate/inspect";
import type { TlsOptions as PeerTls } from "@quorate/rafthttp";
import type { CredentialSource } from "@quorate/tls";
import { askVersion } from "../bootstrap/node-join.ts";
import type { Config } from "../config/config.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import type { MemberServer } from "./node-member-server.ts";

export type OpenInspectorDeps = Pick<InspectorDeps, "metrics" | "find" | "audit"> & {
  readonly peerClient: PeerClient;
  readonly peerTls: PeerTls | undefined;
  readonly clientCredentials: CredentialSource | undefined;
};

export function openInspector(member: MemberServer, config: Config, deps: OpenInspectorDeps): MemberInspector {
  const hasPeerTls = config.listenPeerUrls.some(({ secure }) => secure);
  const ofClientPort = certificateReporter("server", deps.clientCredentials);
  const ofPeerPort = certificateReporter("peer", hasPeerTls ? deps.peerTls?.renewed?.serving : undefined);
  const verifiesPeers = config.peerTls?.clientCertAuth === true && config.listenPeerUrls.every(({ secure }) => secure);
  return new MemberInspector(member, {
    ...deps,
    isReadOnly: config.dashboard === "read-only",
    isPeerPortLessProtected: config.clientTls?.clientCertAuth === true && !verifiesPeers,
    isDashboardOff: config.dashboard === "off",
    tickMs: config.heartbeatIntervalMs,
    askVersion: (peer, timeoutMs) => askVersion(deps.peerClient, peer, timeoutMs),
    wallMs: Date.now,
    certificates: () => [...ofClientPort(), ...ofPeerPort()],
  });
}
