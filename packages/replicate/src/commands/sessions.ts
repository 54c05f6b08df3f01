/**
 * Deduplicates log entries with sessions (raft thesis 6.3). A pending command is proposed again when the leader
 * changes, so the log may hold the command twice. Only the first copy is applied. The sessions depend only on the log,
 * so all replicas have the same sessions. They are saved in each snapshot.
 */
import { LIMITS } from "../limits.ts";

/** Identifies a command across retries. */
export type CommandId = {
  /** Identifies the proposing replica; random for each start. */
  readonly runId: bigint;
  /** The command's number among the commands that the proposing replica has proposed since its start. */
  readonly sequence: number;
  /** The sequence number of that replica's oldest pending command. Earlier commands are never proposed again. */
  readonly oldest: number;
};

type Session = {
  readonly runId: bigint;
  oldest: number;
  /** All commands from `oldest` up to this one, exclusive, are applied. Commands usually arrive in order. */
  next: number;
  /** The applied commands that arrived before their turn. */
  readonly early: Set<number>;
};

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
  admit({ runId, sequence, oldest }: CommandId): boolean {
    // Skip the lookup if the previous command came from the same replica, as it usually has.
    const session = this.#last?.runId === runId ? this.#last : this.#find(runId, oldest);
    if (sequence < session.next || session.early.has(sequence)) return false;
    if (sequence === session.next) session.next++;
    else session.early.add(sequence);
    advance(session, oldest);
    return true;
  }

  /** Returns the sessions as JSON data, for a snapshot. */
  list(): unknown[] {
    return [...this.#sessions.values()].map(({ runId, oldest, next, early }) => {
      const inOrder = Array.from({ length: next - oldest }, (_, i) => oldest + i);
      return [`${runId}`, oldest, ...inOrder, ...early];
    });
  }

  /** Replaces all sessions by what `list` returned. */
  replace(list: readonly unknown[]): void {
    this.#sessions.clear();
    this.#last = undefined;
    for (const [runId, oldest, ...applied] of list as [string, number, ...number[]][]) {
      this.#sessions.set(BigInt(runId), { runId: BigInt(runId), oldest, next: oldest, early: new Set(applied) });
    }
  }

  /** Finds or creates a session, and marks it as most recently used. */
  #find(runId: bigint, oldest: number): Session {
    const session = this.#sessions.get(runId) ?? { runId, oldest, next: oldest, early: new Set() };
    this.#sessions.delete(runId);
    this.#sessions.set(runId, session);
    const [first = runId] = this.#sessions.keys();
    if (this.#sessions.size > this.#limit) this.#sessions.delete(first);
    this.#last = session;
    return session;
  }
}

/**
 * Moves `next` past the commands that are applied or given up. Dropping early commands stops at the first one that must
 * stay, so some are left for a later call.
 */
function advance(session: Session, oldest: number): void {
  session.oldest = Math.max(session.oldest, oldest);
  session.next = Math.max(session.next, oldest);
  if (session.early.size === 0) return;
  while (session.early.delete(session.next)) session.next++;
  for (const sequence of session.early) {
    if (sequence >= session.next) return;
    session.early.delete(sequence);
  }
}
