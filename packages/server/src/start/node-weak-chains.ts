/**
 * Refuses a start if the CA of the member's own certificate is too weak for OpenSSL. Such a member would run, but fail
 * every handshake. A member that can work without these handshakes starts, and only gets the warning about its CA file.
 */
import { StartError } from "@quorate/base";
import type { TlsConfig } from "@quorate/flags";
import { weakChainFault } from "@quorate/http";
import type { ClusterMember } from "@quorate/machine";
import type { Verifiers } from "@quorate/tls";
import type { Config } from "../config/config.ts";

/**
 * Checks what is known before the data directory is opened. A join must fail before it changes the cluster.
 * @throws StartError
 */
export function checkChainsEarly(config: Config, hasLog: boolean): void {
  if (config.advertiseClientUrls.every(({ secure }) => secure)) check(config.clientTls, "clients");
  const isJoining = !hasLog && (config.join !== undefined || config.initialClusterState === "existing");
  if (isJoining && config.initialAdvertisePeerUrls.every(({ secure }) => secure)) check(config.peerTls, "peers");
}

/**
 * Only the data directory knows whether a member has peers, and whether they use TLS.
 * @throws StartError
 */
export function checkPeerChain(config: Config, members: readonly ClusterMember[]): void {
  const usesTls = members.every(({ peerUrls }) => peerUrls.every((url) => /^(https|unixs):/.test(url)));
  if (members.length > 1 && usesTls && !config.forceNewCluster) check(config.peerTls, "peers");
}

function check(tls: TlsConfig | undefined, verifiers: Verifiers): void {
  if (tls === undefined) return;
  for (const name of verifiers === "peers" ? (["cert", "clientCert"] as const) : (["cert"] as const)) {
    const fault = weakChainFault(
      { cert: tls[name], ca: tls.ca },
      { cert: tls.files[name], ca: tls.files.ca },
      verifiers,
    );
    if (fault === undefined) continue;
    const flag = verifiers === "peers" ? "--peer-trusted-ca-file" : "--trusted-ca-file";
    throw new StartError("BadTls", `${flag}: ${fault}. Replace that CA, as docs/guides/security.md describes`);
  }
}
