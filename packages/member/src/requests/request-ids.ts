/**
 * Generates request ids that are unique in the cluster without coordination (etcd's idutil). An id has two bytes of the
 * member id, five bytes of the process's start time, and a one-byte counter. The counter overflows into the time. A
 * restarted member has a later start time, so it uses a different range of ids.
 *
 *     | low 16 bits of the member id | low 40 bits of the start in ms | 8 bits of counter |
 *                                     \_________ counted up as one number of 48 bits ____/
 */
import { bigFromHalves } from "@quorate/base";

const TWO_32 = 2 ** 32;
const SUFFIX_LIMIT = 2 ** 48;
const TIME_LIMIT = 2 ** 40;
const COUNTER_LIMIT = 256;
const MEMBER_MASK = 0xffffn;

export class RequestIds {
  /** The low 16 bits of the member id, shifted to their place in the upper 32 bits of a request id. */
  readonly #prefix: number;
  #suffix: number;

  /** @param startedAtMs milliseconds since 1970 at the start of the process. */
  constructor(memberId: bigint, startedAtMs: number) {
    this.#prefix = Number(memberId & MEMBER_MASK) * (SUFFIX_LIMIT / TWO_32);
    this.#suffix = (Math.floor(startedAtMs) % TIME_LIMIT) * COUNTER_LIMIT;
  }

  next(): bigint {
    if (++this.#suffix === SUFFIX_LIMIT) this.#suffix = 0;
    return bigFromHalves(this.#prefix + Math.floor(this.#suffix / TWO_32), this.#suffix >>> 0);
  }
}
