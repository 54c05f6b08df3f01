/**
 * Picks the member for a forwarded call. If no member is available, the call waits briefly, because a member that
 * restarts or transfers its leadership is soon back.
 */
import type { Cancel } from "@quorate/base";
import { type EndpointPool, type GrpcChannel, type Host, ignore, type Picked } from "@quorate/client";

export type Member = Picked<GrpcChannel>;

export type MemberNeeds = {
  /** The connections on which this call has already failed. */
  readonly tried: readonly GrpcChannel[];
  /** Returns whether a learner can serve the call. It is called only if no voter is available. */
  readonly acceptsLearner: () => boolean;
};

const MAX_WAIT_MS = 2_000;
const MAX_WAITING = 10_000;

export class MemberPicker {
  readonly #pool: EndpointPool<GrpcChannel>;
  readonly #host: Host;
  #waiting = 0;

  constructor(pool: EndpointPool<GrpcChannel>, host: Host) {
    this.#pool = pool;
    this.#host = host;
  }

  /** Returns a member that can take the call now, preferring voters, or undefined if there is none. */
  pick({ tried, acceptsLearner }: MemberNeeds): Member | undefined {
    const accept = (channel: GrpcChannel): boolean => !tried.includes(channel);
    return this.#pool.pick(false, accept) ?? (acceptsLearner() ? this.#pool.pick(true, accept) : undefined);
  }

  /** Waits for a member and passes it to `receive`, or passes undefined after a timeout. Returns a cancel function. */
  wait(needs: MemberNeeds, receive: (member: Member | undefined) => void): Cancel {
    if (this.#waiting >= MAX_WAITING) {
      receive(undefined);
      return ignore;
    }
    let isWaiting = true;
    const cancel = (): void => {
      if (isWaiting) this.#waiting--;
      isWaiting = false;
      cancelTimer();
      cancelChange();
    };
    const settle = (member: Member | undefined): void => {
      cancel();
      receive(member);
    };
    const onChange = (): void => {
      const member = this.pick(needs);
      if (member === undefined) cancelChange = this.#pool.changed(onChange);
      else settle(member);
    };
    this.#waiting++;
    const cancelTimer = this.#host.after(MAX_WAIT_MS, () => settle(undefined));
    let cancelChange = this.#pool.changed(onChange);
    return cancel;
  }
}
