/** The other end of a connection: whom its certificate names. */
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { commonNameOf } from "@quorate/tls";

/** The other end of a connection, as the port describes it. */
export type GrpcPeer = {
  /** The name in its certificate, where certificates stand for users. */
  readonly commonName?: string | undefined;
  readonly address?: string | undefined;
};

/** Nobody is named by a certificate that was not verified. */
export function grpcPeerOf(socket: Socket): GrpcPeer {
  const isVerified = socket instanceof TLSSocket && socket.authorized;
  const commonName = isVerified ? commonNameOf(socket.getPeerCertificate().subject) || undefined : undefined;
  return { commonName, address: socket.remoteAddress };
}
