/** Looks whether a client comes from where its certificate belongs, before any request of it is looked at. */
import type { TLSSocket } from "node:tls";
import { messageOf } from "@quorate/base";
import { parseSubjectAltName, systemResolver } from "@quorate/tls";
import { type NameLookup, refusePeerAddress } from "./peer-names.ts";

const SYSTEM: NameLookup = {
  addressesOf: (host) => systemResolver.addressesOf(host),
  hostsOf: (address) => systemResolver.namesOf(address),
};

/** Why a client is refused that has shown a good certificate; undefined where it may stay. */
export async function checkPeerNames(socket: TLSSocket): Promise<string | undefined> {
  // A socket of this machine: whoever can open it is here.
  if (socket.remoteAddress === undefined) return undefined;
  const names = parseSubjectAltName(socket.getPeerX509Certificate()?.subjectAltName);
  return refusePeerAddress(names, socket.remoteAddress, SYSTEM).catch(messageOf);
}
