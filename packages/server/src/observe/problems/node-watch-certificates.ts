/** Connects a member's certificates to its log, its metrics and its reports. */
import type { ServerContext } from "../../context.ts";
import type { NodeMember } from "../../member/node-member-server.ts";
import { clientUrls } from "../../member/node-options.ts";
import { CertificateLog } from "../logs/certificate-log.ts";
import type { MetricsSources } from "../metrics/sources.ts";
import { certificateSampler } from "./node-certificates.ts";

const CHECK_MS = 60_000;

/** Warns about expiring certificates, now and then every `CHECK_MS`. Without TLS it does nothing. */
export function watchCertificates(
  member: NodeMember,
  { config, peerTls, listeners, logger }: ServerContext,
): MetricsSources["certificates"] {
  // Nobody verifies a certificate of --peer-auto-tls, so its expiry does no harm.
  const isVerified = config.listenPeerUrls.some(({ secure }) => secure) && peerTls?.verifiesNobody !== true;
  const peer = isVerified ? peerTls?.renewed : undefined;
  const server = clientUrls(config).some(({ secure }) => secure) ? listeners.credentials : undefined;
  if (server === undefined && peer === undefined) return undefined;
  const current = certificateSampler({
    server,
    peer: peer?.serving,
    "peer-client": config.peerTls?.clientCert === undefined ? undefined : peer?.dialling,
  });
  const log = new CertificateLog(logger);
  const check = (): void => log.check(current(), Date.now());
  check();
  member.sharedTimers.every(CHECK_MS, check);
  return current;
}
