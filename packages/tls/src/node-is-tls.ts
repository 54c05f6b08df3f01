/** Recognizes a TLS socket without `instanceof`, so that a member without TLS need not load `node:tls`. */
import type { TLSSocket } from "node:tls";

export function isTlsSocket(socket: object): socket is TLSSocket {
  return "encrypted" in socket && socket.encrypted === true;
}
