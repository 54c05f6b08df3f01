/**
 * Decides between a repair and the CORRUPT alarm for members whose data differs from a majority's. Such a member is not
 * ordered to repair itself. It is asked to repeat the comparison, and begins a repair only if it finds the same
 * mismatch.
 */
import { gather } from "../peers/gather.ts";
import type { PeerAddress } from "../peers/peer-request.ts";
import { type Asker, CHECK_PATH, type ListedMember, post } from "./protocol.ts";
import { askPeers, type PeerState } from "./source.ts";

/**
 * What to do about members whose data differs. It is `undecided` if such a member or a voter does not respond, for
 * example because it has just stopped for its repair.
 */
export type Remedy = "repair" | "alarm" | "undecided";

/**
 * @param peers The members that were compared, except this member.
 */
export function remedyFor(blamed: readonly bigint[], peers: readonly PeerState[]): Remedy {
  // If some members run etcd or an earlier release, the mismatch may come from a bug that the majority shares. A repair
  // could then overwrite the correct data, so raise the alarm instead.
  if (peers.some(({ reply }) => reply === "unsupported")) return "alarm";
  const replies = peers.filter(({ id }) => blamed.includes(id)).map(({ reply }) => reply);
  if (replies.some((reply) => typeof reply === "object" && !reply.repairsDivergence)) return "alarm";
  const awaited = peers.filter(({ id, isLearner }) => !isLearner || blamed.includes(id));
  return awaited.some(({ reply }) => reply === "silent") ? "undecided" : "repair";
}

/**
 * Chooses between a repair and the CORRUPT alarm. For a repair, it asks the peers whose data differs (`blamed`) to
 * repeat the comparison at `revision`.
 */
export function refer(
  asker: Asker,
  { blamed, peers, revision }: { blamed: readonly bigint[]; peers: readonly ListedMember[]; revision: number },
  done: (remedy: Remedy) => void,
): void {
  askPeers(asker, peers, (replies) => {
    const remedy = remedyFor(blamed, replies);
    const referred = remedy === "repair" ? peers.filter(({ id }) => blamed.includes(id)) : [];
    gather<PeerAddress, boolean>(
      referred,
      (peer, posted) => post(asker, peer, { path: CHECK_PATH, revision }, posted),
      () => done(remedy),
    );
  });
}
