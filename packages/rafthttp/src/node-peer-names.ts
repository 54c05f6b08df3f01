/** Checks that a client's address matches its certificate, before any of its requests is handled. */
import type { TLSSocket } from "node:tls";
import { messageOf } from "@quorate/base";
import { parseSubjectAltName, systemResolver } from "@quorate/tls";
import { type NameLookup, refusePeerAddress } from "./peer-names.ts";

const SYSTEM: NameLookup = {
  addressesOf: (host) => systemResolver.addressesOf(host),
  hostsOf: (address) => systemResolver.namesOf(address),
};

/** Returns the reason for refusing a client whose address does not match its certificate, or undefined to accept it. */
export async function checkPeerNames(socket: TLSSocket): Promise<string | undefined> {
  // Only a Unix socket has no remote address. Its client is on this machine, so there is no address to check.
  if (socket.remoteAddress === undefined) return undefined;
  const names = parseSubjectAltName(socket.getPeerX509Certificate()?.subjectAltName);
  return refusePeerAddress(names, socket.remoteAddress, SYSTEM).catch(messageOf);
}
