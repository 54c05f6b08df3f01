/** Describes the remote end of a connection: its address and its certificate's name. */
import type { Socket } from "node:net";
import { commonNameOf, isTlsSocket } from "@quorate/tls";

/** The remote end of a connection. */
export type GrpcPeer = {
  /** The common name of its certificate, if client certificate authentication is enabled. */
  readonly commonName?: string | undefined;
  readonly address?: string | undefined;
  readonly port?: number | undefined;
};

/** Caches the peer of each socket. Reading a certificate is slow, and HTTP/1.1 needs the name for each request. */
const PEERS = new WeakMap<Socket, GrpcPeer>();

export function grpcPeerOf(socket: Socket): GrpcPeer {
  return PEERS.getOrInsertComputed(socket, () => describePeer(socket));
}

/** Describes a socket's remote end. The common name is used only if the certificate was verified. */
function describePeer(socket: Socket): GrpcPeer {
  const isVerified = isTlsSocket(socket) && socket.authorized;
  const commonName = isVerified ? commonNameOf(socket.getPeerCertificate().subject) || undefined : undefined;
  return { commonName, address: socket.remoteAddress, port: socket.remotePort };
}
