/** Node's clock and event loop as a `Host`. Its timers keep the process alive, as a listening server does. */

import { randomBytes } from "node:crypto";
import { LIMITS } from "./limits.ts";
import type { Host } from "./ports.ts";

export const nodeHost: Host = {
  now: () => performance.now(),
  nextTurn: (wake) => void setImmediate(wake),
  after: (ms, wake) => {
    const timer = setTimeout(wake, ms);
    return () => clearTimeout(timer);
  },
  every: (ms, wake) => {
    const timer = setInterval(wake, ms);
    return () => clearInterval(timer);
  },
  newRandomId: () => new Uint8Array(randomBytes(8)),
  limits: LIMITS,
};
