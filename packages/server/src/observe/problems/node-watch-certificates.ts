/** Connects a member's certificates to its log, its metrics and its reports. */
import { certificateSampler } from "./node-certificates.ts";
import type { TlsOptions as PeerTls } from "@quorate/rafthttp";
import type { MetricsSources } from "../metrics/sources.ts";
import type { StructuredLogger } from "@quorate/telemetry";
import type { CredentialSource } from "@quorate/tls";
import type { Config } from "../../config/config.ts";
import { CertificateLog } from "../logs/certificate-log.ts";
import type { MemberServer } from "../../member/node-member-server.ts";
import { clientUrls } from "../../member/node-options.ts";

export type CertificateDeps = {
  readonly peerTls: PeerTls | undefined;
  readonly clientCredentials: CredentialSource | undefined;
  readonly logger: StructuredLogger;
};

const CHECK_MS = 60_000;

/** Warns about expiring certificates, now and then every `CHECK_MS`. Without TLS it does nothing. */
export function watchCertificates(
  member: MemberServer,
  config: Config,
  deps: CertificateDeps,
): MetricsSources["certificates"] {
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
