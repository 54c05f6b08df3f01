/** Sends the requests of peer-endpoints.ts, and says why one has failed. */
import { idToHex, latin1FromBytes, messageOf } from "@quorate/base";
import { type AddressedRequest, type PeerReply, PROGRESS_REPORT_PATH, requestRepairState } from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import { Contact } from "@quorate/proto";
import type { InspectedMember, PeerRequests } from "./ports.ts";

/** So that a member's other peer URLs get their turn. */
const CONNECT_MS = 1_000;
const MAX_QUOTED_CHARACTERS = 200;

/** `error` continues a sentence that names the peer. */
export type NoResult = { readonly contact: Contact; readonly version: string; readonly error: string };
export type PeerResult<T> = { readonly value: T } | NoResult;

export type Inquiry<T> = Pick<AddressedRequest, "path" | "headers" | "body"> & {
  readonly timeoutMs: number;
  /** May throw. */
  readonly decode: (reply: PeerReply) => T;
};

export type PeersDeps = {
  readonly peerClient: PeerRequests;
  readonly askVersion: (peer: ClusterMember, timeoutMs: number) => Promise<{ readonly server: string } | undefined>;
};

export class InspectedPeers {
  readonly #server: InspectedMember;
  readonly #deps: PeersDeps;
  /** Peers without the endpoints. They are asked once for each connection: an upgraded one has to reconnect. */
  readonly #unsupported = new Map<bigint, { readonly activeSince: number; readonly result: NoResult }>();
  /** Records for each unreachable peer whether it is repairing itself. */
  readonly #repairs = new Map<bigint, { isRepairing: boolean; isAsking: boolean }>();

  constructor(server: InspectedMember, deps: PeersDeps) {
    this.#server = server;
    this.#deps = deps;
  }

  /** All members, this one too, by name. */
  members(): ClusterMember[] {
    return this.#server.machine.parts.cluster.list().toSorted((a, b) => a.name.localeCompare(b.name, "en"));
  }

  /** A peer without a raft connection is not asked, so one that is down delays nothing. */
  async ask<T>(id: bigint, { decode, headers, ...request }: Inquiry<T>): Promise<PeerResult<T>> {
    const server = this.#server;
    const activeSince = server.activeSince(id);
    const peer = server.machine.parts.cluster.members.get(id);
    if (activeSince === undefined || peer === undefined) return unreachable("there is no connection to its peer port");
    const known = this.#unsupported.get(id);
    if (known?.activeSince === activeSince) return known.result;
    this.#unsupported.delete(id);
    const all = { ...headers, "x-etcd-cluster-id": idToHex(server.clusterId) };
    const reply = await this.#send(peer, { ...request, method: "POST", headers: all });
    if (reply === undefined) return unreachable("its peer port did not respond in time");
    if (reply.status === 404) return this.#identify(peer, activeSince, request.timeoutMs);
    if (reply.status !== 200) return unreachable(latin1FromBytes(reply.body.subarray(0, MAX_QUOTED_CHARACTERS)).trim());
    try {
      return { value: decode(reply) };
    } catch (error) {
      return unreachable(`its response is invalid: ${messageOf(error)}`);
    }
  }

  /** Returns the answer to the last call and asks again, so that a peer that is down delays nothing. */
  isRepairing({ id, peerUrls }: ClusterMember, contact: Contact): boolean {
    if (contact !== Contact.UNREACHABLE) {
      this.#repairs.delete(id);
      return false;
    }
    const known = this.#repairs.get(id) ?? { isRepairing: false, isAsking: false };
    this.#repairs.set(id, known);
    if (known.isAsking) return known.isRepairing;
    known.isAsking = true;
    requestRepairState(
      { get: this.#deps.peerClient.get, clusterId: this.#server.clusterId },
      { id, peerUrls },
      (reply) => {
        known.isAsking = false;
        known.isRepairing = typeof reply === "object" && reply.health === "repairing";
      },
    );
    return known.isRepairing;
  }

  async #identify(peer: ClusterMember, activeSince: number, waitMs: number): Promise<NoResult> {
    const timeoutMs = Math.min(waitMs, CONNECT_MS);
    // Every release of Quorate has this endpoint, and etcd does not.
    const path = `${PROGRESS_REPORT_PATH}${idToHex(this.#server.memberId)}`;
    const [versions, reply] = await Promise.all([
      this.#deps.askVersion(peer, timeoutMs),
      this.#send(peer, { method: "GET", path, timeoutMs }),
    ]);
    if (versions === undefined || reply === undefined) return unreachable("its peer port did not respond in time");
    const version = versions.server;
    const result =
      reply.status === 200
        ? { contact: Contact.OLDER_QUORATE, version, error: "it runs an older release of Quorate" }
        : { contact: Contact.ETCD, version, error: "it runs etcd" };
    this.#unsupported.set(peer.id, { activeSince, result });
    return result;
  }

  #send(peer: ClusterMember, request: AddressedRequest): Promise<PeerReply | undefined> {
    return this.#deps.peerClient.askPeer(peer, { ...request, connectMs: CONNECT_MS });
  }
}

function unreachable(error: string): NoResult {
  return { contact: Contact.UNREACHABLE, version: "", error };
}
