/**
 * A member that began with an empty log hears nobody whom it has not asked first whether they know it from before. It could not ask all before it
 * started: after a failure of power for all they come up together, and by their messages it would vote with a disk that lost everything. The
 * question takes a round trip, during which messages wait.
 */

import type { StartError } from "@quorate/base";
import type { Message } from "@quorate/proto";

/** Messages of all senders that may wait. More are dropped, as a network might. */
const MAX_WAITING = 1_000;

export type NewcomerDeps = {
  /** Asks a member whether this one may begin as it does; undefined where it may, and where nobody answers. */
  readonly faultFor: (id: bigint) => Promise<StartError | undefined>;
  /** False once what others know of this member may be of this run. */
  readonly isBlank: () => boolean;
  /** It must not take part. It hears no more of who said so. */
  readonly onFault: (fault: StartError) => void;
};

export class Newcomer {
  readonly #deps: NewcomerDeps;
  readonly #asked = new Map<bigint, Promise<boolean>>();
  readonly #heard = new Set<bigint>();
  #waiting = 0;

  constructor(deps: NewcomerDeps) {
    this.#deps = deps;
  }

  /** Hands a message on: at once from those who were asked, else behind the answer, in order. */
  hear(message: Message, take: (message: Message) => void): void {
    const { from } = message;
    if (this.#heard.has(from)) return take(message);
    if (this.#waiting >= MAX_WAITING) return;
    this.#waiting++;
    let asked = this.#asked.get(from);
    if (asked === undefined) {
      asked = this.#ask(from);
      this.#asked.set(from, asked);
    }
    const handOn = (isWelcome: boolean): void => {
      this.#waiting--;
      if (isWelcome) take(message);
    };
    // What finds no room is dropped.
    asked.then(handOn).catch(() => undefined);
  }

  async #ask(id: bigint): Promise<boolean> {
    const fault = await this.#deps.faultFor(id);
    if (fault !== undefined && this.#deps.isBlank()) {
      this.#deps.onFault(fault);
      return false;
    }
    this.#heard.add(id);
    return true;
  }
}
