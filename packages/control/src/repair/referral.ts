/**
 * Decides between a repair and the CORRUPT alarm for members whose data differs from a majority's. Nobody is ordered to
 * repair: a blamed member is asked to compare again, and stops only if it reaches the same verdict.
 */
import { gather } from "../gather.ts";
import type { PeerAddress } from "../peer-request.ts";
import { type Asker, CHECK_PATH, type ListedMember, post } from "./protocol.ts";
import { askPeers, type PeerState } from "./source.ts";

/** `undecided`: a blamed member does not respond, as when it has just stopped for its repair. */
export type Remedy = "repair" | "alarm" | "undecided";

/**
 * @param peers The members that were compared, except this member.
 */
export function remedyFor(blamed: readonly bigint[], peers: readonly PeerState[]): Remedy {
  // If some members run another implementation, the mismatch may come from a bug that the majority shares.
  if (peers.some(({ reply }) => reply === "unsupported")) return "alarm";
  const replies = peers.filter(({ id }) => blamed.includes(id)).map(({ reply }) => reply);
  if (replies.some((reply) => typeof reply === "object" && !reply.repairsDivergence)) return "alarm";
  const awaited = peers.filter(({ id, isLearner }) => !isLearner || blamed.includes(id));
  return awaited.some(({ reply }) => reply === "silent") ? "undecided" : "repair";
}

/** Chooses the remedy. If it is a repair, asks the blamed peers to compare their data at `revision`. */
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
