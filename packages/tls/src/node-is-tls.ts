/** Recognizes a TLS socket. `instanceof` would load `node:tls` into a member that has no other use for it. */
import type { TLSSocket } from "node:tls";

export function isTlsSocket(socket: object): socket is TLSSocket {
  return "encrypted" in socket && socket.encrypted === true;
}
