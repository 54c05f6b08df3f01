/** Creates the HTTP/1.1 server for a peer URL, with or without TLS. Its timeouts and limits are all set explicitly. */
import * as http from "node:http";
import type { Socket } from "node:net";
import { type AcceptorOptions, guardHttp, type HandshakeOptions, handshakeOf } from "@quorate/tls";
import { withInquiries } from "./node-long-requests.ts";
import { checkPeerNames } from "./node-peer-names.ts";
import type { TlsOptions } from "./tls-options.ts";

/** A cluster has few members, each with a handful of connections. */
const MAX_CONNECTIONS = 1_024;
const HEADERS_TIMEOUT_MS = 10_000;
const KEEP_ALIVE_MS = 60_000;
/**
 * The limits for `guardHttp`. Node drops new connections once the server has `MAX_CONNECTIONS`. These limits are one
 * lower, so that Node always accepts the next connection and `guardHttp` decides which connection to close.
 */
const BOUNDS = { maxConnections: MAX_CONNECTIONS - 1, maxNewcomers: MAX_CONNECTIONS - 1, handshakeTimeoutMs: 10_000 };

/** Called with the reason and the origin of a refused connection. */
export type OnRefusedPeer = (remoteAddress: string, why: string) => void;

/** The limits that tests can lower. */
export type PeerServerBounds = Partial<Pick<AcceptorOptions, "maxConnections" | "maxNewcomers" | "handshakeTimeoutMs">>;

/**
 * Creates a server for the peer paths, which is not listening yet. Requests have no overall timeout, because streams
 * and snapshots can run for a long time.
 */
export function createPeerServer(
  tls: TlsOptions | undefined,
  listener: http.RequestListener,
  onRefused: OnRefusedPeer = () => {},
  bounds: PeerServerBounds = {},
): http.Server {
  const server = http.createServer(withInquiries(listener));
  server.requestTimeout = 0;
  server.headersTimeout = HEADERS_TIMEOUT_MS;
  server.keepAliveTimeout = KEEP_ALIVE_MS;
  server.maxConnections = MAX_CONNECTIONS;
  server.on("clientError", (error: Error & { rawPacket?: Uint8Array }, socket) => {
    if (error.rawPacket?.[0] === HANDSHAKE_RECORD) {
      onRefused((socket as Socket).remoteAddress ?? "", "a TLS handshake on a peer URL with the scheme http");
    }
    socket.destroy();
  });
  const secure = tls === undefined ? undefined : secured(tls);
  guardHttp(server, { ...BOUNDS, ...bounds, kind: "peer", onRefused, secure });
  return server;
}

/** The first byte of a TLS handshake. */
const HANDSHAKE_RECORD = 22;

function secured(tls: TlsOptions): HandshakeOptions {
  const { cert, key, ca, minVersion, maxVersion, ciphers, clientCertAuth: requestCert } = tls;
  const options = { cert, key, ca, minVersion, maxVersion, ciphers, requestCert };
  const handshake = {
    ...handshakeOf(options, ["http/1.1"], tls.renewed?.serving),
    rules: tls.rules,
    onDenied: tls.onDenied,
  };
  return tls.skipClientSanVerification ? handshake : { ...handshake, check: checkPeerNames };
}
