/** TLS handshake options for a listener, from its flags. */

import type { TlsConfig } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import { type HandshakeOptions, handshakeOf } from "@quorate/tls";
import { type RenewedTls, renewedTls } from "./node-renewed-tls.ts";

/** The handshake options of the https client ports, which share one context. */
export function clientHandshakeOf(
  { clientTls }: { readonly clientTls?: TlsConfig | undefined },
  logger: StructuredLogger,
): (HandshakeOptions & Pick<RenewedTls, "serving" | "files">) | undefined {
  if (clientTls === undefined) return undefined;
  const { clientCertAuth: requestCert, minVersion, maxVersion } = clientTls;
  const ciphers = withTls13(clientTls.ciphers);
  const { serving, rules, files } = renewedTls(clientTls, logger);
  return { ...handshakeOf({ requestCert, minVersion, maxVersion, ciphers }, [], serving), rules, serving, files };
}

/**
 * Adds the TLS 1.3 suites to a cipher list. As in Go, `--cipher-suites` applies only to TLS 1.2, but node:tls would
 * disable the TLS 1.3 suites that are not listed.
 */
export function withTls13(ciphers: string | undefined): string | undefined {
  if (ciphers === undefined) return undefined;
  return [...TLS13_SUITES, ...ciphers.split(":").filter((suite) => !TLS13_SUITES.includes(suite))].join(":");
}

const TLS13_SUITES = ["TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256"];
