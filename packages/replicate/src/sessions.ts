/**
 * Deduplicates log entries. A command is proposed again when its leader is lost, so the log may hold it twice; only the
 * first is applied (sessions, raft thesis 6.3). This state follows from the log alone, and is part of each snapshot.
 */

/** Runs of replicas that are remembered. One is forgotten when so many others were heard of since. */
const MAX_SESSIONS = 1_024;

/** A command, as who proposed it knows it. */
export type CommandId = {
  /** The run of a replica that proposed it. */
  readonly origin: bigint;
  /** Counts the commands of that run. */
  readonly sequence: number;
  /** Those of the run before this one are not waited for any more, and never proposed again. */
  readonly oldest: number;
};

type Session = { readonly origin: bigint; oldest: number; readonly applied: Set<number> };

export class Sessions {
  /** The one heard of last stands last. */
  readonly #sessions = new Map<bigint, Session>();
  #last: Session | undefined;

  /** True, once, for a command that is to be applied. */
  admit({ origin, sequence, oldest }: CommandId): boolean {
    // Commands of one run come in rows.
    const session = this.#last?.origin === origin ? this.#last : this.#find(origin, oldest);
    if (sequence < session.oldest || session.applied.has(sequence)) return false;
    session.applied.add(sequence);
    if (oldest > session.oldest) advance(session, oldest);
    return true;
  }

  /** For a snapshot, as JSON data. */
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

  /** The session of a run, as the last one heard of. */
  #find(origin: bigint, oldest: number): Session {
    const session = this.#sessions.get(origin) ?? { origin, oldest, applied: new Set() };
    this.#sessions.delete(origin);
    this.#sessions.set(origin, session);
    const [first = origin] = this.#sessions.keys();
    if (this.#sessions.size > MAX_SESSIONS) this.#sessions.delete(first);
    this.#last = session;
    return session;
  }
}

/** Forgets what is never proposed again. Most stand in order: the few that do not go with a later call. */
function advance(session: Session, oldest: number): void {
  session.oldest = oldest;
  for (const sequence of session.applied) {
    if (sequence >= oldest) return;
    session.applied.delete(sequence);
  }
}
