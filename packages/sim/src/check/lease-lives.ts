/** The lifetimes of leases in the replayed log, each from its grant entry to its revoke entry. */
import type { LogEntry, Moment } from "../history/history.ts";
import type { Replay } from "./replay.ts";

export type LeaseLife = {
  readonly id: bigint;
  readonly grant: LogEntry;
  /** The requested TTL. Members may grant a longer one. */
  readonly ttlSeconds: number;
  /** Undefined if it is still alive at the end of the log. */
  revoke: LogEntry | undefined;
};

export class LeaseLives {
  /** In the order of their grants. */
  readonly all: LeaseLife[] = [];

  constructor({ log, results }: Replay) {
    log.forEach((entry, at) => {
      // A rejected entry has no effect.
      if (results[at]!.answer.kind === "refused") return;
      if (entry.body?.kind === "leaseGrant") {
        const { ID: id, TTL: ttlSeconds } = entry.body.value;
        this.all.push({ id, grant: entry, ttlSeconds, revoke: undefined });
      } else if (entry.body?.kind === "leaseRevoke") {
        const { ID } = entry.body.value;
        this.all.findLast(({ id }) => id === ID)!.revoke = entry;
      }
    });
  }

  /** The last lifetime of this id whose grant was committed before a moment. */
  begunBefore(wanted: bigint, { order }: Moment): LeaseLife | undefined {
    return this.all.findLast(({ id, grant }) => id === wanted && grant.committed.order < order);
  }

  isAlive(id: bigint, at: Moment): boolean {
    const life = this.begunBefore(id, at);
    return life !== undefined && (life.revoke === undefined || life.revoke.committed.order > at.order);
  }
}
