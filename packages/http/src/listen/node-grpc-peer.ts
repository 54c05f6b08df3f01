/** Describes the remote end of a connection: its address and its certificate's name. */
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { commonNameOf } from "@quorate/tls";

/** The remote end of a connection. */
export type GrpcPeer = {
  /** The common name of its certificate, if client certificate authentication is enabled. */
  readonly commonName?: string | undefined;
  readonly address?: string | undefined;
  readonly port?: number | undefined;
};

/** An unverified certificate identifies nobody. */
export function grpcPeerOf(socket: Socket): GrpcPeer {
  const isVerified = socket instanceof TLSSocket && socket.authorized;
  const commonName = isVerified ? commonNameOf(socket.getPeerCertificate().subject) || undefined : undefined;
  return { commonName, address: socket.remoteAddress, port: socket.remotePort };
}
