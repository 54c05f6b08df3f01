/**
 * Detects that one of several connections to a server has silently died. A quiet connection is probed with an empty
 * SETTINGS frame, which the server must acknowledge. SETTINGS need no free stream, and etcd does not limit their rate
 * as it does for pings.
 *
 * A connection is dead only if it stays silent while another connection responds. If all connections are silent, the
 * server may just be frozen. Closing the connections would then leave the outcome of pending writes unknown, so the
 * caller must decide that case with its own probes.
 */
import type { ClientConnectionCore } from "./client-call.ts";

/**
 * A connection is dead if a probe goes unanswered for this many ticks. A tick counts only if another connection
 * received data during it.
 */
const DEAD_TICKS = 6;

export class Silence {
  readonly #connection: ClientConnectionCore;
  #chunks = 0;
  #quietTicks = 0;
  /**
   * Counts the ticks in which other connections received data while this connection left its liveness probe unanswered.
   * It is undefined if no probe is pending.
   */
  #missedTicks: number | undefined;

  constructor(connection: ClientConnectionCore) {
    this.#connection = connection;
  }

  /**
   * Runs one tick for all connections to a server, and probes each connection that has been quiet for its `quietTicks`.
   * Returns true if a connection is dead.
   */
  static tick(all: readonly (readonly [silence: Silence, quietTicks: number])[]): boolean {
    const isServerAlive = all.filter(([silence]) => silence.#hasReceived()).length > 0;
    const isInDoubt = all.some(([silence]) => silence.#missedTicks !== undefined);
    const witness = isInDoubt ? all.find(([silence]) => silence.#missedTicks === undefined)?.[0] : undefined;
    for (const [silence, quietTicks] of all) {
      if (silence.#missedTicks !== undefined) {
        if (isServerAlive && ++silence.#missedTicks >= DEAD_TICKS) return true;
      } else if (silence === witness || silence.#quietTicks >= quietTicks) {
        silence.#missedTicks = 0;
        silence.#connection.intake.sendEmptySettings();
      }
    }
    return false;
  }

  #hasReceived(): boolean {
    const { chunks } = this.#connection;
    if (chunks === this.#chunks) {
      this.#quietTicks++;
      return false;
    }
    this.#chunks = chunks;
    this.#quietTicks = 0;
    this.#missedTicks = undefined;
    return true;
  }
}
