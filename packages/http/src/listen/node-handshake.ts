/** TLS handshake options for a listener, from its flags. */

import type { TlsConfig } from "@quorate/flags";
import type { StructuredLogger } from "@quorate/telemetry";
import { type HandshakeOptions, handshakeOf } from "@quorate/tls";
import { renewedTls } from "./node-renewed-tls.ts";

/** How every https port for clients shakes hands: one context for all. */
export function clientHandshakeOf(
  { clientTls }: { readonly clientTls?: TlsConfig | undefined },
  logger: StructuredLogger,
): HandshakeOptions | undefined {
  if (clientTls === undefined) return undefined;
  const { clientCertAuth: requestCert, minVersion, maxVersion } = clientTls;
  const ciphers = withTls13(clientTls.ciphers);
  const { serving, rules } = renewedTls(clientTls, logger);
  return { ...handshakeOf({ requestCert, minVersion, maxVersion, ciphers }, [], serving), rules };
}

/** `--cipher-suites` speaks of TLS 1.2, as in Go: the suites of 1.3 are always there. node:tls would take a list without them at its word. */
export function withTls13(ciphers: string | undefined): string | undefined {
  if (ciphers === undefined) return undefined;
  return [...TLS13_SUITES, ...ciphers.split(":").filter((suite) => !TLS13_SUITES.includes(suite))].join(":");
}

const TLS13_SUITES = ["TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256", "TLS_AES_128_GCM_SHA256"];
