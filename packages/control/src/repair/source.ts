/**
 * Finds the member from which a repair may copy, called the source. Copying wrong data could give that data a majority,
 * and further repairs would then overwrite the correct members. So a source must meet one of two conditions:
 *
 * - A majority of the voters has the same data as the source.
 * - Every other member either has the same data as the source, or reports that its own data is damaged.
 */
import { idToHex, type Task, wait } from "@quorate/base";
import { LONGEST_HASH_MS, requestMatchingHash, requestPeerHash } from "../corruption/peer-hash.ts";
import { describeHistory } from "../history/record.ts";
import { gather, waitForAll } from "../peers/gather.ts";
import type { PeerAddress } from "../peers/peer-request.ts";
import {
  type Asker,
  isHealthy,
  type ListedMember,
  type RepairState,
  requestState,
  type StateReply,
} from "./protocol.ts";

/** How a peer's data compares with the data of a candidate source. The candidate itself always "agrees". */
export type Opinion = "agrees" | "differs" | "damaged" | "unknown";

export type PeerState = ListedMember & { readonly reply: StateReply };

export type Search = Required<Asker> & {
  /** Identifies the member that needs the repair. */
  readonly id: bigint;
  /** The peer URLs of each member that the damaged member knows. The list may be out of date. */
  readonly seeds: readonly (readonly string[])[];
  /** The index at which the damaged member's log begins. An older snapshot would leave a gap before the log. */
  readonly minIndex: number;
};

export type Found =
  | { readonly kind: "source"; readonly source: RepairState & PeerAddress; readonly peers: readonly PeerAddress[] }
  /** No peer to copy from was found. `isFinal` means that waiting will not help. */
  | { readonly kind: "none"; readonly why: string; readonly isFinal: boolean };

type PeerOpinion = { readonly isLearner: boolean; readonly opinion: Opinion };

/**
 * Returns true if enough members confirm a peer's data for a repair to copy it.
 * @param opinions How each member's data compares with that peer's. The member under repair is not listed, and counts
 * as a voter that differs.
 */
export function isTrusted(opinions: readonly PeerOpinion[]): boolean {
  const votes = opinions.filter(({ isLearner }) => !isLearner);
  const agreeing = votes.filter(({ opinion }) => opinion === "agrees").length;
  if (2 * agreeing > votes.length + 1) return true;
  // Ignore learners whose data could not be compared, provided that at least one voter has the data to be copied.
  const counted = opinions.filter(({ isLearner, opinion }) => !(isLearner && opinion === "unknown" && agreeing > 0));
  const sound = counted.filter(({ opinion }) => opinion !== "damaged");
  return sound.length > 0 && sound.every(({ opinion }) => opinion === "agrees");
}

/** Returns true if enough peers are healthy for a repair to copy from one of them, assuming that their hashes match. */
export function mayHaveSource(peers: readonly PeerState[]): boolean {
  const hopes = peers.map(({ isLearner, reply }) => ({ isLearner, opinion: opinionWithoutHash(reply) ?? "agrees" }));
  return peers.some(({ reply }) => isHealthy(reply)) && isTrusted(hopes);
}

export function askPeers(asker: Asker, peers: readonly ListedMember[], done: (replies: PeerState[]) => void): void {
  gather<ListedMember, PeerState>(
    peers,
    ({ id, peerUrls, isLearner }, replied) =>
      requestState(asker, { id, peerUrls }, (reply) =>
        replied({ id, peerUrls, isLearner, reply: typeof reply === "object" && reply.id !== id ? "silent" : reply }),
      ),
    done,
  );
}

/**
 * Finds a peer to copy from. It gets the current member list from the known peers (`search.seeds`), and then compares
 * each healthy peer's hash with the other members' hashes.
 */
export function* findSource(search: Search): Task<Found> {
  const replies = yield* waitForAll<readonly string[], StateReply>(search.seeds, (peerUrls, replied) =>
    requestState(search, { peerUrls }, replied),
  );
  // The member that is furthest ahead has the newest membership.
  const [newest] = replies.filter(isHealthy).sort((a, b) => b.storedIndex - a.storedIndex);
  if (newest === undefined) return noSource(search, replies);
  const others = newest.members.filter(({ id }) => id !== search.id);
  const peers = yield* wait<PeerState[]>((done) => askPeers(search, others, done));
  const candidates = mayHaveSource(peers) ? candidatesOf(consulted(peers), search.minIndex) : [];
  for (const source of candidates) {
    const opinions = yield* wait<PeerOpinion[]>((done) => collectOpinions(search, source, consulted(peers), done));
    if (isTrusted(opinions)) return { kind: "source", source, peers };
  }
  const states = peers.map(({ id, reply }) => `${idToHex(id)}: ${typeof reply === "object" ? reply.health : reply}`);
  return { kind: "none", why: `no majority confirms any member's data (${states.join(", ")})`, isFinal: false };
}

function noSource({ label, seeds }: Search, replies: readonly StateReply[]): Found {
  if (replies.every((reply) => reply === "unsupported"))
    return { kind: "none", why: "the other members run etcd or an earlier release", isFinal: true };
  const foreign = replies.flatMap((reply) =>
    typeof reply === "object" && reply.health === "foreign" && reply.history !== undefined
      ? `member ${idToHex(reply.id)} holds ${describeHistory(reply.history)}`
      : [],
  );
  if (foreign.length === 0)
    return { kind: "none", why: `no healthy member responds at ${seeds.flat().join(", ")}`, isFinal: false };
  const why = `this directory holds ${describeHistory(label.history)}, but ${foreign.join(", and ")}`;
  return { kind: "none", why: `${why}; keep the directory: it may be the only copy of its data`, isFinal: false };
}

/**
 * Returns the peers to compare. If a majority of the voters is healthy, learners are left out, so that a slow or
 * distant learner neither delays the repair nor is copied from.
 */
function consulted(peers: readonly PeerState[]): readonly PeerState[] {
  const voters = peers.filter(({ isLearner }) => !isLearner);
  return 2 * voters.filter(({ reply }) => isHealthy(reply)).length > voters.length + 1 ? voters : peers;
}

/**
 * Returns the peers that a repair could copy from. The member that is furthest behind comes first, because all others
 * can hash their data at its revision.
 */
function candidatesOf(peers: readonly PeerState[], minIndex: number): (RepairState & PeerAddress)[] {
  return peers
    .flatMap(({ reply, peerUrls }) => (isHealthy(reply) && reply.storedIndex >= minIndex ? { ...reply, peerUrls } : []))
    .sort((a, b) => a.storedIndex - b.storedIndex);
}

function collectOpinions(
  { get, clusterId }: Asker,
  candidate: PeerAddress,
  peers: readonly PeerState[],
  done: (opinions: PeerOpinion[]) => void,
): void {
  const request = { get, clusterId, timeoutMs: LONGEST_HASH_MS };
  requestPeerHash({ ...request, revision: 0 }, candidate, (own) => {
    if (own.kind !== "hashed") return done([]);
    const ask = ({ id, peerUrls, reply }: PeerState, answered: (opinion: Opinion) => void): void => {
      const known = id === candidate.id ? "agrees" : opinionWithoutHash(reply);
      if (known !== undefined) return answered(known);
      requestMatchingHash(request, own, { id, peerUrls }, (hash) =>
        answered(hash === undefined ? "unknown" : hash === own.hash ? "agrees" : "differs"),
      );
    };
    gather(peers, (peer, replied) => ask(peer, (opinion) => replied({ isLearner: peer.isLearner, opinion })), done);
  });
}

/**
 * Classifies a peer by its health alone. Returns undefined if the peer's hash must be compared. The hashes of etcd and
 * earlier releases are compared too: a repair cannot copy from such peers, but they can confirm another peer's data.
 */
function opinionWithoutHash(reply: StateReply): Opinion | undefined {
  if (reply === "silent" || (reply !== "unsupported" && reply.health === "foreign")) return "unknown";
  return reply === "unsupported" || isHealthy(reply) ? undefined : "damaged";
}
