/**
 * Detects a log that has gone backwards. A member's disk must keep its votes, the entries that it acknowledged and
 * what it committed as the leader. A member whose disk was wiped or replaced by an old copy has lost some of that, and
 * could help to elect a leader that lacks acknowledged writes. So every running member tracks what it has received
 * from each peer, and a starting member compares those reports with its own log.
 */
import { idFromHex, idToHex } from "@quorate/base";
import { type Message, MessageType } from "@quorate/proto";
import type { Storage as RaftStorage } from "@quorate/raft";

/** Senders beyond this number are not tracked. */
const MAX_PEERS = 1_000;

/** What a member has received from one peer. A term of zero means nothing yet. */
type PeerAcks = {
  /** The peer's latest vote. */
  voteTerm: number;
  vote: bigint;
  /** The peer's latest acknowledgement of entries, which are therefore on its disk. */
  acknowledgedTerm: number;
  acknowledgedIndex: number;
  /**
   * The highest commit index that the peer sent as the leader. A leader can commit entries that are not on its own disk
   * yet.
   */
  ledCommit: number;
};

/**
 * Tells a starting member which votes and acknowledgements the responder has from it, and describes the responder's
 * log.
 */
export type PeerProgressReport = Readonly<PeerAcks> & {
  readonly lastIndex: number;
  /** The responder's log starts after a snapshot that was restored from a file. */
  readonly isRestored: boolean;
};

export type LogBounds = Pick<RaftStorage, "firstIndex" | "lastIndex" | "term">;

/** A member's state according to its own disk. */
export type LogPosition = {
  readonly id: bigint;
  readonly term: number;
  readonly vote: bigint;
  readonly lastIndex: number;
  readonly voters: readonly bigint[];
};

const NO_ACKS: Readonly<PeerAcks> = { voteTerm: 0, vote: 0n, acknowledgedTerm: 0, acknowledgedIndex: 0, ledCommit: 0 };

/** Tracks, in memory, the votes, acknowledgements and commit indexes that peers have sent to this member. */
export class PeerAckTracker {
  /** What each sender has sent since this process started. Terms and `ledCommit` never decrease. */
  readonly #peers = new Map<bigint, PeerAcks>();
  readonly #log: LogBounds;
  /**
   * True if the log began with a restored snapshot at startup. It is checked then, because a later compaction can make
   * an ordinary log look the same.
   */
  readonly #startedRestored: boolean;

  /**
   * @param log This member's own durable log.
   */
  constructor(log: LogBounds) {
    this.#log = log;
    this.#startedRestored = startsInTermOne(log);
  }

  reportOn(id: bigint): PeerProgressReport {
    const acks = this.#peers.get(id) ?? NO_ACKS;
    const isRestored = this.#startedRestored && startsInTermOne(this.#log);
    return { ...acks, lastIndex: this.#log.lastIndex(), isRestored };
  }

  /**
   * Records a received message. Peers make votes and acknowledgements durable before sending them, but not a leader's
   * commit index.
   */
  note({ type, from, to, term, index, commit, reject }: Message): void {
    switch (type) {
      case MessageType.MsgVote:
        return this.#noteVote(from, term, from);
      case MessageType.MsgVoteResp:
        return reject ? undefined : this.#noteVote(from, term, to);
      case MessageType.MsgAppResp: {
        const acks = reject ? undefined : this.#acksOf(from);
        if (acks === undefined || term < acks.acknowledgedTerm) return;
        acks.acknowledgedIndex = term > acks.acknowledgedTerm ? index : Math.max(index, acks.acknowledgedIndex);
        acks.acknowledgedTerm = term;
        return;
      }
      case MessageType.MsgApp:
      case MessageType.MsgHeartbeat: {
        const acks = this.#acksOf(from);
        if (acks !== undefined && commit > acks.ledCommit) acks.ledCommit = commit;
        return;
      }
      default:
    }
  }

  #noteVote(from: bigint, term: number, vote: bigint): void {
    const acks = this.#acksOf(from);
    if (acks === undefined || term <= acks.voteTerm) return;
    acks.voteTerm = term;
    acks.vote = vote;
  }

  #acksOf(id: bigint): PeerAcks | undefined {
    const known = this.#peers.get(id);
    if (known !== undefined || this.#peers.size >= MAX_PEERS) return known;
    const created = { ...NO_ACKS };
    this.#peers.set(id, created);
    return created;
  }
}

/**
 * Returns true if the log starts after a snapshot of term 1, which indicates a restore. Term 1 has no leader, so
 * members take no snapshot in it.
 */
export function startsInTermOne(log: LogBounds): boolean {
  const snapshotIndex = log.firstIndex() - 1;
  return snapshotIndex > 0 && log.term(snapshotIndex) === 1;
}

/**
 * Describes what the member's disk has lost, or returns undefined if it has everything that the peers know of. An
 * intact disk always passes, because everything compared here was durable before it was sent.
 * @param reports The peers' reports, keyed by the responder's ID.
 * @param formatId Writes a member's ID in the description.
 */
export function checkLogRegression(
  own: LogPosition,
  reports: ReadonlyMap<bigint, PeerProgressReport>,
  formatId: (id: bigint) => string = idToHex,
): string | undefined {
  const logEnd = `its log ends at ${own.lastIndex}`;
  let committed = 0;
  for (const [id, { voteTerm, vote, acknowledgedTerm, acknowledgedIndex, ledCommit }] of reports) {
    const peer = `member ${formatId(id)}`;
    if (voteTerm > own.term || (voteTerm === own.term && voteTerm > 0 && vote !== own.vote)) {
      return `${peer} knows its vote in term ${voteTerm}, its log does not`;
    }
    if (acknowledgedTerm > own.term || (acknowledgedTerm === own.term && acknowledgedIndex > own.lastIndex)) {
      return `${peer} was told that it had stored entry ${acknowledgedIndex} in term ${acknowledgedTerm}, and ${logEnd}`;
    }
    committed = Math.max(committed, ledCommit);
  }
  if (committed <= own.lastIndex) return undefined;
  // A leader can commit entries before its own disk has them, but only if a quorum of the other voters has them.
  const holders = own.voters.filter((id) => id !== own.id && (reports.get(id)?.lastIndex ?? committed) >= committed);
  if (holders.length > own.voters.length / 2) return undefined;
  return `as the leader it had committed entry ${committed}, and ${logEnd}`;
}

export function formatProgressReport(report: PeerProgressReport): string {
  return `${JSON.stringify({ ...report, vote: idToHex(report.vote) })}\n`;
}

/** Returns undefined if the text is not a report. */
export function parseProgressReport(json: string): PeerProgressReport | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(json);
  } catch {
    return undefined;
  }
  if (typeof parsed !== "object" || parsed === null) return undefined;
  const fields = parsed as Readonly<Record<string, unknown>>;
  const numberAt = (name: keyof PeerProgressReport): number =>
    Number.isSafeInteger(fields[name]) ? Number(fields[name]) : 0;
  const vote = idFromHex(String(fields["vote"]));
  if (vote === undefined) return undefined;
  return {
    vote,
    voteTerm: numberAt("voteTerm"),
    acknowledgedTerm: numberAt("acknowledgedTerm"),
    acknowledgedIndex: numberAt("acknowledgedIndex"),
    ledCommit: numberAt("ledCommit"),
    lastIndex: numberAt("lastIndex"),
    isRestored: fields["isRestored"] === true,
  };
}
