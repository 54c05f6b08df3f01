/** Connects a member's inspector to its configuration and its certificates. */
import type { TlsOptions as PeerTls } from "@quorate/rafthttp";
import type { CredentialSource } from "@quorate/tls";
import { askVersion } from "../bootstrap/node-join.ts";
import type { Config } from "../config/config.ts";
import type { MemberServer } from "../member/node-member-server.ts";
import { type InspectorDeps, MemberInspector } from "./member-inspector.ts";
import { certificateReporter } from "./node-certificates.ts";

export type OpenInspectorDeps = Pick<InspectorDeps, "metrics" | "peerClient" | "find"> & {
  readonly peerTls: PeerTls | undefined;
  readonly clientCredentials: CredentialSource | undefined;
};

export function openInspector(member: MemberServer, config: Config, deps: OpenInspectorDeps): MemberInspector {
  const hasPeerTls = config.listenPeerUrls.some(({ secure }) => secure);
  const ofClientPort = certificateReporter("server", deps.clientCredentials);
  const ofPeerPort = certificateReporter("peer", hasPeerTls ? deps.peerTls?.renewed?.serving : undefined);
  return new MemberInspector(member, {
    ...deps,
    isReadOnly: config.dashboard === "read-only",
    askVersion: (urls, timeoutMs) => askVersion(deps.peerClient, urls, timeoutMs),
    wallMs: Date.now,
    certificates: () => [...ofClientPort(), ...ofPeerPort()],
  });
}
