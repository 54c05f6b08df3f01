/** Connects a member's certificates to its log and its metrics. */
import { certificateSampler } from "@quorate/inspect";
import type { MetricsSources, StructuredLogger } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import { CertificateLog } from "../metrics/certificate-log.ts";
import { clientUrls } from "../node-server-options.ts";
import type { MemberServer } from "./node-member-server.ts";
import type { OpenInspectorDeps } from "./node-open-inspector.ts";

type Deps = Pick<OpenInspectorDeps, "clientCredentials" | "peerTls"> & { readonly logger: StructuredLogger };

const CHECK_MS = 60_000;

/** Checks the certificates now, and then with the member's tick until it stops. Without TLS it does nothing. */
export function watchCertificates(member: MemberServer, config: Config, deps: Deps): MetricsSources["certificates"] {
  // Nobody verifies a certificate of --peer-auto-tls, so its expiry does no harm.
  const isVerified = config.listenPeerUrls.some(({ secure }) => secure) && deps.peerTls?.verifiesNobody !== true;
  const peer = isVerified ? deps.peerTls?.renewed : undefined;
  const server = clientUrls(config).some(({ secure }) => secure) ? deps.clientCredentials : undefined;
  if (server === undefined && peer === undefined) return undefined;
  const current = certificateSampler({
    server,
    peer: peer?.serving,
    "peer-client": config.peerTls?.clientCert === undefined ? undefined : peer?.dialling,
  });
  const log = new CertificateLog(deps.logger);
  const check = (): void => log.check(current(), Date.now());
  check();
  member.sharedTimers.every(CHECK_MS, check);
  return current;
}
