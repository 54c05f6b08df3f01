/** Implements `Host` with the clock, timers and random numbers that every JavaScript runtime has. */

import { MAX_TIMER_MS } from "@quorate/base";
import type { Host } from "../core/ports.ts";

/**
 * Loading `crypto` takes milliseconds, so random numbers up to this bound come from a simple generator. They are used
 * for backoff and for choosing endpoints. Larger numbers are needed only for IDs, and come from `crypto`.
 */
const MAX_JITTER = 2 ** 16;
/** The parameters of the MINSTD generator, which is used because it adds less code to a bundle than `Prng`. */
const MODULUS = 2 ** 31 - 1;
const MULTIPLIER = 48_271;
let jitter = 1 + (Math.floor((Date.now() + performance.now() * MULTIPLIER) * 1_000) % (MODULUS - 1));

export const realHost: Host = {
  now: () => performance.now(),
  after: (ms, wake) => {
    let timer: ReturnType<typeof setTimeout>;
    const wait = (leftMs: number): void => {
      timer = leftMs > MAX_TIMER_MS ? setTimeout(wait, MAX_TIMER_MS, leftMs - MAX_TIMER_MS) : setTimeout(wake, leftMs);
    };
    wait(ms);
    return () => clearTimeout(timer);
  },
  random: { below: (bound) => (bound <= MAX_JITTER ? jitterBelow(bound) : secureBelow(bound)) },
};

function jitterBelow(bound: number): number {
  jitter = (jitter * MULTIPLIER) % MODULUS;
  return Math.floor((jitter / MODULUS) * bound);
}

function secureBelow(bound: number): number {
  return Math.floor((crypto.getRandomValues(new Uint32Array(1))[0]! / 2 ** 32) * bound);
}
