/**
 * Looks for a better connection to the same address, while the current connection stays open. The current connection
 * has one of four defects:
 *
 * - "silent": Nothing arrives, perhaps because a NAT or firewall has dropped the connection. A new connection is better
 *   if it responds first.
 * - "stale": The member's data is out of date. Behind a load balancer, a new connection may reach a member that is up
 *   to date.
 * - "disputed": The endpoints disagree about their cluster. DNS may have returned an old address that now belongs to
 *   another cluster. A new connection is better if it reaches a different cluster than the current connection does.
 * - "leaderless": The member has no leader. Behind a load balancer, a new connection may reach a member that has a
 *   leader.
 */

import type { Channel, Host, UnaryEnd } from "../ports.ts";
import { type Connection, PROBE_TIMEOUT_MS, TICK_MS } from "./connection.ts";
import { differ, type Identified, identityOf, probeOutcomeOf } from "./identity.ts";

export type Defect = "silent" | "stale" | "disputed" | "leaderless";

/** A new connection, and the response to its first probe. */
export type Candidate<C extends Channel> = { readonly connection: Connection<C>; readonly end: UnaryEnd<Identified> };

/** The pause between two dials grows up to this limit, because all clients of a struggling member dial at once. */
const MAX_PAUSE_MS = 4_000;
const PAUSE_FACTOR = 1.5;
/** The limit on concurrent dials. A second dial helps if the first was lost, but more would burden a frozen member. */
const MAX_DIALS = 2;

export class Replacement<C extends Channel> {
  readonly #host: Host;
  readonly #dial: () => Connection<C>;
  readonly #onProbed: () => void;
  /** Maps each new connection to the result of its first probe, which is undefined until the member has responded. */
  readonly #candidates = new Map<Connection<C>, UnaryEnd<Identified> | undefined>();
  #pauseMs = TICK_MS;
  #dialFromMs = Number.NEGATIVE_INFINITY;

  /**
   * @param onProbed is called when `search` may have a result.
   */
  constructor(host: Host, dial: () => Connection<C>, onProbed: () => void) {
    this.#host = host;
    this.#dial = dial;
    this.#onProbed = onProbed;
  }

  /**
   * Returns a better connection if one is ready, and otherwise dials again when that is due. Call it regularly while
   * the defect lasts. The caller becomes the owner of the returned connection.
   */
  search(present: Connection<C>, defect: Defect): Candidate<C> | undefined {
    const nowMs = this.#host.now();
    const isDue = nowMs >= this.#dialFromMs;
    for (const [connection, end] of this.#candidates) {
      if (end === undefined) continue;
      if (!connection.channel.isClosing && isBetter(connection, present, defect)) {
        this.#candidates.delete(connection);
        return { connection, end };
      }
      // This connection is no better, so close it before the next dial. Make an exception if it reaches a different
      // member whose leader check is still pending. That member may be about to finish an election.
      if (isDue && !(connection.leader.isPending && isOtherMember(connection, present))) this.#discard(connection);
    }
    if (!isDue || this.#candidates.size >= MAX_DIALS) return undefined;
    const isNewSearch = nowMs > this.#dialFromMs + MAX_PAUSE_MS;
    this.#pauseMs = isNewSearch ? TICK_MS / 2 : Math.min(PAUSE_FACTOR * this.#pauseMs, MAX_PAUSE_MS);
    this.#dialFromMs = nowMs + this.#pauseMs;
    present.channel.discardIdleSockets?.();
    this.#open();
    return undefined;
  }

  stop(): void {
    for (const connection of this.#candidates.keys()) this.#discard(connection);
  }

  #open(): void {
    let connection: Connection<C>;
    try {
      connection = this.#dial();
    } catch {
      // A failed dial is ignored, because the current connection may still work.
      return;
    }
    this.#candidates.set(connection, undefined);
    connection.examine();
    connection.probe({ knownId: 0n, timeoutMs: PROBE_TIMEOUT_MS, needsIdentity: true }, (end) => {
      const outcome = probeOutcomeOf(end);
      if (outcome === "timeout" || outcome === "failure") this.#discard(connection);
      if (!this.#candidates.has(connection)) return;
      this.#candidates.set(connection, end);
      this.#onProbed();
    });
  }

  #discard(connection: Connection<C>): void {
    if (this.#candidates.delete(connection)) connection.channel.close();
  }
}

function isBetter(candidate: Connection, present: Connection, defect: Defect): boolean {
  const next = candidate.identified?.response;
  const old = present.identified?.response ?? { header: undefined };
  // Any member that responds is better than a silent one. The exception is a member that does not know its history ID
  // yet, because the client needs that ID to notice a restore.
  if (defect === "silent") return !next?.isHistoryPending || !old.historyId;
  if (next === undefined) return false;
  if (defect === "disputed") return differ(identityOf(old), identityOf(next));
  if (next.isStale) return false;
  return defect === "stale" || (candidate.leader.state === "present" && isOtherMember(candidate, present));
}

function isOtherMember(a: Connection, b: Connection): boolean {
  return a.identified?.response.header?.memberId !== b.identified?.response.header?.memberId;
}
