/**
 * Discovers client endpoints through DNS SRV records. Unless insecure discovery is allowed, an endpoint must have a TLS
 * record and be reachable. If a CA is given, the endpoint must also present a certificate from that CA for the
 * discovery domain. A certificate for its own host name would prove nothing, because DNS is not authenticated.
 */
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { connect } from "node:tls";
import { messageOf } from "@quorate/base";
import type { StructuredLogger } from "@quorate/telemetry";
import { CERTIFICATE_ONLY, clientOptions, findClientRecords, type SrvLookup } from "@quorate/tls";
import type { Discovery } from "../start-command.ts";
import { type Endpoint, formatEndpoint } from "./endpoint-list.ts";
import { dial } from "./node-dial.ts";

export type DiscoveryHost = { readonly lookup: SrvLookup; readonly logger: StructuredLogger };

export type DiscoveredEndpoint = Endpoint & { readonly isSecure: boolean };

type Handshake = (socket: Socket) => Promise<void>;

const HANDSHAKE_MS = 5_000;

/**
 * @throws if the SRV lookups for TLS and for plain text both fail, or if the CA file cannot be read.
 */
export async function discoverEndpoints(
  discovery: Discovery,
  { lookup, logger }: DiscoveryHost,
): Promise<DiscoveredEndpoint[]> {
  const records = await findClientRecords(discovery, lookup);
  const all = records.map(({ name, ...record }): DiscoveredEndpoint => ({ host: name, ...record }));
  const [withTls, without] = [all.filter(({ isSecure }) => isSecure), all.filter(({ isSecure }) => !isSecure)];
  logger.info("discovered cluster from SRV", { "srv-server": discovery.domain, endpoints: all.map(formatEndpoint) });
  if (discovery.isInsecure) return all;
  for (const endpoint of without) logRejected(endpoint, "it does not use TLS", logger);
  const handshake = handshakeFor(discovery);
  if (handshake === undefined)
    logger.warn("the certificates of discovered endpoints are not checked without a CA file");
  const checked = await Promise.all(
    withTls.map(async (endpoint) => {
      const fault = await probe(endpoint, handshake);
      if (fault !== undefined) logRejected(endpoint, fault, logger);
      return fault === undefined ? [endpoint] : [];
    }),
  );
  return checked.flat();
}

function logRejected(endpoint: Endpoint, error: string, logger: StructuredLogger): void {
  logger.warn("failed to validate discovered endpoint", { endpoint: formatEndpoint(endpoint), error });
}

/** Connects to an endpoint, and returns the error if that fails. */
function probe(endpoint: Endpoint, handshake: Handshake | undefined): Promise<string | undefined> {
  return new Promise((done) => {
    dial(endpoint, (result) => {
      if (result.kind === "failed") return done(messageOf(result.error));
      const { socket } = result;
      const end = (fault?: string): void => {
        socket.destroy();
        done(fault);
      };
      if (handshake === undefined) end();
      else
        handshake(socket).then(
          () => end(),
          (error: unknown) => end(messageOf(error)),
        );
    });
  });
}

function handshakeFor({ domain, trustedCaFile }: Discovery): Handshake | undefined {
  if (trustedCaFile === undefined) return undefined;
  const trust = clientOptions({ ca: readFileSync(trustedCaFile, "utf8") });
  const servername = domain.replace(/\.$/, "");
  // We have no client certificate, and a member would log that. Members of etcd choose one of the other protocols.
  const ALPNProtocols = [CERTIFICATE_ONLY, "h2", "http/1.1"];
  return (socket) =>
    new Promise((resolve, reject) => {
      // Close gracefully, because with TLS 1.3 our last handshake message is still unsent.
      const secured = connect({ socket, servername, ALPNProtocols, ...trust }, () => secured.end(() => resolve()));
      secured.setTimeout(HANDSHAKE_MS, () => secured.destroy(new Error("TLS handshake timed out")));
      secured.on("error", (error) => (secured.authorized ? resolve() : reject(error)));
    });
}
