/**
 * Deduplicates log entries with sessions (raft thesis 6.3). A pending command is proposed again when the leader
 * changes, so the log may hold the command twice. Only the first copy is applied. The sessions depend only on the log,
 * so all replicas have the same sessions. They are saved in each snapshot.
 */
import { LIMITS } from "./limits.ts";

/** Identifies a command across retries. */
export type CommandId = {
  /** Identifies the proposing replica; random for each start. */
  readonly origin: bigint;
  /** The command's number among the commands that the proposing replica has proposed since its start. */
  readonly sequence: number;
  /** The sequence number of that replica's oldest pending command. Earlier commands are never proposed again. */
  readonly oldest: number;
};

type Session = { readonly origin: bigint; oldest: number; readonly applied: Set<number> };

export class Sessions {
  /** Ordered from least to most recently used. */
  readonly #sessions = new Map<bigint, Session>();
  /** Above this number of sessions, the least recently used one is evicted. */
  readonly #limit: number;
  #last: Session | undefined;

  constructor(limit: number = LIMITS.sessions) {
    this.#limit = limit;
  }

  /** Returns true the first time that it sees a command. */
  admit({ origin, sequence, oldest }: CommandId): boolean {
    // Skip the lookup if the previous command came from the same replica, as it usually has.
    const session = this.#last?.origin === origin ? this.#last : this.#find(origin, oldest);
    if (sequence < session.oldest || session.applied.has(sequence)) return false;
    session.applied.add(sequence);
    if (oldest > session.oldest) advance(session, oldest);
    return true;
  }

  /** Returns the sessions as JSON data, for a snapshot. */
  list(): unknown[] {
    return [...this.#sessions].map(([origin, { oldest, applied }]) => [`${origin}`, oldest, ...applied]);
  }

  /** Replaces all sessions by what `list` returned. */
  replace(list: readonly unknown[]): void {
    this.#sessions.clear();
    this.#last = undefined;
    for (const [origin, oldest, ...applied] of list as [string, number, ...number[]][]) {
      this.#sessions.set(BigInt(origin), { origin: BigInt(origin), oldest, applied: new Set(applied) });
    }
  }

  /** Finds or creates a session, and marks it as most recently used. */
  #find(origin: bigint, oldest: number): Session {
    const session = this.#sessions.get(origin) ?? { origin, oldest, applied: new Set() };
    this.#sessions.delete(origin);
    this.#sessions.set(origin, session);
    const [first = origin] = this.#sessions.keys();
    if (this.#sessions.size > this.#limit) this.#sessions.delete(first);
    this.#last = session;
    return session;
  }
}

/**
 * Drops the applied sequence numbers below `oldest`. It stops at the first number that must stay, so any numbers that
 * were applied out of order are left for a later call.
 */
function advance(session: Session, oldest: number): void {
  session.oldest = oldest;
  for (const sequence of session.applied) {
    if (sequence >= oldest) return;
    session.applied.delete(sequence);
  }
}
