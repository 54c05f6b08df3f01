/**
 * Picks the member for a forwarded call. If there is none, the call waits briefly, because a member that restarts or
 * transfers leadership is back soon.
 */
import type { Cancel } from "@quorate/base";
import { type EndpointPool, type GrpcChannel, type Host, ignore, type Picked } from "@quorate/client";

export type Member = Picked<GrpcChannel>;

export type MemberNeeds = {
  /** The connections that have failed this call. */
  readonly tried: readonly GrpcChannel[];
  /** Asked only if no voter is available. */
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

  /** A member that is available now. */
  pick({ tried, acceptsLearner }: MemberNeeds): Member | undefined {
    const accept = (channel: GrpcChannel): boolean => !tried.includes(channel);
    return this.#pool.pick(false, accept) ?? (acceptsLearner() ? this.#pool.pick(true, accept) : undefined);
  }

  /** Calls `receive` once, unless the wait is cancelled: with a member, or with undefined if none came in time. */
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
