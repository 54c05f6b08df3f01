/**
 * Finds the member from which a repair may copy. A copy of wrong data would give that data a majority, and the good
 * members would then be repaired in turn. So a source must either agree with a majority of the voters, or be the best
 * that is left: every other member agrees with it or reports that its own data is bad.
 */
import { idToHex, type Task, wait } from "@quorate/base";
import { LONGEST_HASH_MS, requestMatchingHash, requestPeerHash } from "../corruption/peer-hash.ts";
import { gather, waitForAll } from "../gather.ts";
import { describeHistory } from "../history/record.ts";
import type { PeerAddress } from "../peer-request.ts";
import {
  type Asker,
  isHealthy,
  type ListedMember,
  type RepairState,
  requestState,
  type StateReply,
} from "./protocol.ts";

/** How a peer's data compares with the data of a candidate source. The candidate counts as agreeing with itself. */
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
  /** No source was found. `isFinal` means that waiting will not help. */
  | { readonly kind: "none"; readonly why: string; readonly isFinal: boolean };

type PeerOpinion = { readonly isLearner: boolean; readonly opinion: Opinion };

/**
 * Whether a candidate's data may be copied.
 * @param opinions The opinions of all members except the damaged member, which counts as a voter that differs.
 */
export function isTrusted(opinions: readonly PeerOpinion[]): boolean {
  const votes = opinions.filter(({ isLearner }) => !isLearner);
  const agreeing = votes.filter(({ opinion }) => opinion === "agrees").length;
  if (2 * agreeing > votes.length + 1) return true;
  // A silent learner matters only if no voter has good data.
  const counted = opinions.filter(({ isLearner, opinion }) => !(isLearner && opinion === "unknown" && agreeing > 0));
  const sound = counted.filter(({ opinion }) => opinion !== "damaged");
  return sound.length > 0 && sound.every(({ opinion }) => opinion === "agrees");
}

/** Whether there will be a source if the hashes agree. */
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

/** Learns the membership from the seeds, and then compares each candidate's hash with those of the other members. */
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

function noSource({ label }: Search, replies: readonly StateReply[]): Found {
  if (replies.every((reply) => reply === "unsupported"))
    return { kind: "none", why: "the other members run etcd or an earlier release", isFinal: true };
  const foreign = replies.flatMap((reply) =>
    typeof reply === "object" && reply.health === "foreign" && reply.history !== undefined
      ? `member ${idToHex(reply.id)} holds ${describeHistory(reply.history)}`
      : [],
  );
  if (foreign.length === 0) return { kind: "none", why: "no healthy member responds", isFinal: false };
  const why = `this directory holds ${describeHistory(label.history)}, but ${foreign.join(", and ")}`;
  return { kind: "none", why: `${why}; keep the directory: it may be the only copy of its data`, isFinal: false };
}

/**
 * Returns the peers to compare. If a majority of the voters is healthy, learners are left out, so that a slow or
 * distant learner neither delays the repair nor becomes its source.
 */
function consulted(peers: readonly PeerState[]): readonly PeerState[] {
  const voters = peers.filter(({ isLearner }) => !isLearner);
  return 2 * voters.filter(({ reply }) => isHealthy(reply)).length > voters.length + 1 ? voters : peers;
}

/**
 * Returns the possible sources. The member that is furthest behind comes first, because all others can hash their data
 * at its revision.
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
 * Returns the peer's opinion, or undefined if its hash is needed. etcd and earlier releases can confirm a source with
 * their hash, although they cannot be a source.
 */
function opinionWithoutHash(reply: StateReply): Opinion | undefined {
  if (reply === "silent" || (reply !== "unsupported" && reply.health === "foreign")) return "unknown";
  return reply === "unsupported" || isHealthy(reply) ? undefined : "damaged";
}
