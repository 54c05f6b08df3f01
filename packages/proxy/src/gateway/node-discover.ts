/**
 * The members that DNS names for clients. Unless insecure ones are allowed, a member counts if it has a record for TLS and answers; with
 * authorities given, it must show a certificate of theirs for the domain. Its host name proves nothing: that comes from DNS, which is not authenticated.
 */
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { connect } from "node:tls";
import { messageOf } from "@quorate/base";
import type { StructuredLogger } from "@quorate/telemetry";
import { clientOptions, type SrvLookup, type SrvRecord, srvName } from "@quorate/tls";
import type { Discovery } from "./command.ts";
import { type Endpoint, formatEndpoint } from "./endpoint-list.ts";
import { dial } from "./node-dial.ts";

export type DiscoveryHost = { readonly lookup: SrvLookup; readonly logger: StructuredLogger };

export type DiscoveredEndpoint = Endpoint & { readonly isSecure: boolean };

type Handshake = (socket: Socket) => Promise<void>;

const HANDSHAKE_MS = 5_000;

/** @throws where DNS knows no member, or the file of authorities cannot be read. */
export async function discoverEndpoints(
  discovery: Discovery,
  { lookup, logger }: DiscoveryHost,
): Promise<DiscoveredEndpoint[]> {
  const ask = (isSecure: boolean): Promise<readonly SrvRecord[]> => lookup(srvName("etcd-client", discovery, isSecure));
  const [secure, plain] = await Promise.allSettled([ask(true), ask(false)]);
  if (secure.status === "rejected" && plain.status === "rejected") {
    throw new Error(`dns lookup errors: ${messageOf(secure.reason)} and ${messageOf(plain.reason)}`);
  }
  const [withTls, without] = [endpointsOf(secure, true), endpointsOf(plain, false)];
  const all = [...withTls, ...without];
  logger.info("discovered cluster from SRV", { "srv-server": discovery.domain, endpoints: all.map(formatEndpoint) });
  if (discovery.isInsecure) return all;
  for (const endpoint of without) tellLeftOut(endpoint, "it does not use TLS", logger);
  const handshake = handshakeFor(discovery);
  if (handshake === undefined)
    logger.warn("the certificates of discovered endpoints are not checked without a CA file");
  const checked = await Promise.all(
    withTls.map(async (endpoint) => {
      const fault = await faultOf(endpoint, handshake);
      if (fault !== undefined) tellLeftOut(endpoint, fault, logger);
      return fault === undefined ? [endpoint] : [];
    }),
  );
  return checked.flat();
}

function endpointsOf(answer: PromiseSettledResult<readonly SrvRecord[]>, isSecure: boolean): DiscoveredEndpoint[] {
  if (answer.status === "rejected") return [];
  return answer.value.map(({ name, port, priority, weight }) => ({ host: name, port, priority, weight, isSecure }));
}

function tellLeftOut(endpoint: Endpoint, error: string, logger: StructuredLogger): void {
  logger.warn("failed to validate discovered endpoint", { endpoint: formatEndpoint(endpoint), error });
}

/** What speaks against an endpoint. */
function faultOf(endpoint: Endpoint, handshake: Handshake | undefined): Promise<string | undefined> {
  return new Promise((done) => {
    dial(endpoint, (dialled) => {
      if (dialled.kind === "failed") return done(messageOf(dialled.error));
      const { socket } = dialled;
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
  return (socket) =>
    new Promise((resolve, reject) => {
      const secured = connect({ socket, servername, ...trust }, resolve);
      secured.setTimeout(HANDSHAKE_MS, () => secured.destroy(new Error("no TLS handshake in time")));
      secured.on("error", reject);
    });
}
