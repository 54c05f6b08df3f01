/** Sends requests to other members' inspection endpoints (peer-endpoints.ts), and explains any failure. */
import { idToHex, latin1FromBytes, messageOf } from "@quorate/base";
import { type AddressedRequest, type PeerReply, PROGRESS_REPORT_PATH, requestRepairState } from "@quorate/control";
import type { ClusterMember } from "@quorate/machine";
import { Contact } from "@quorate/proto";
import type { InspectedMember, PeerRequests } from "./ports.ts";

/** The timeout for connecting to one peer URL. It is short, to leave time for trying the member's other URLs. */
const CONNECT_MS = 1_000;
const MAX_QUOTED_CHARACTERS = 200;

/** Why a peer gave no result. `error` is shown after the peer's name, so it refers to the peer as "it". */
export type NoResult = { readonly contact: Contact; readonly version: string; readonly error: string };
export type PeerResult<T> = { readonly value: T } | NoResult;

export type Inquiry<T> = Pick<AddressedRequest, "path" | "headers" | "body"> & {
  readonly timeoutMs: number;
  /** Decodes the response. If it throws, the response is reported as invalid. */
  readonly decode: (reply: PeerReply) => T;
};

export type PeersDeps = {
  readonly peerClient: PeerRequests;
  readonly askVersion: (peer: ClusterMember, timeoutMs: number) => Promise<{ readonly server: string } | undefined>;
};

export class InspectedPeers {
  readonly #server: InspectedMember;
  readonly #deps: PeersDeps;
  /**
   * The peers that lack the inspection endpoints. Such a peer is not asked again until it reconnects, because a new
   * connection may mean that the peer was upgraded.
   */
  readonly #unsupported = new Map<bigint, { readonly activeSince: number; readonly result: NoResult }>();
  /** Records for each unreachable peer whether it is replacing its damaged data. */
  readonly #repairs = new Map<bigint, { isRepairing: boolean; isAsking: boolean }>();

  constructor(server: InspectedMember, deps: PeersDeps) {
    this.#server = server;
    this.#deps = deps;
  }

  /** Returns all members, including this member, sorted by name. */
  members(): ClusterMember[] {
    return this.#server.machine.parts.cluster.list().toSorted((a, b) => a.name.localeCompare(b.name, "en"));
  }

  /**
   * Sends a request to a peer. If raft has no connection to the peer, the request fails at once instead of waiting for
   * a timeout.
   */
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

  /**
   * Returns true if an unreachable peer last reported that it is replacing its damaged data. The peer is asked again in
   * the background, so a peer that is down does not delay the caller.
   */
  isRepairing({ id, peerUrls }: ClusterMember, contact: Contact): boolean {
    if (contact !== Contact.UNREACHABLE) {
      this.#repairs.delete(id);
      return false;
    }
    const known = this.#repairs.getOrInsertComputed(id, () => ({ isRepairing: false, isAsking: false }));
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
    // Find out whether the peer runs Quorate or etcd. Every release of Quorate has this endpoint, and etcd does not.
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

export function unreachable(error: string): NoResult {
  return { contact: Contact.UNREACHABLE, version: "", error };
}
