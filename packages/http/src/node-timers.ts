/** The `Timers` port on Node's timers. */
import type { Timers } from "@quorate/base";

export const nodeTimers: Timers = {
  after(ms, wake) {
    const timer = setTimeout(wake, ms).unref();
    return () => clearTimeout(timer);
  },
  every(ms, wake) {
    const timer = setInterval(wake, ms).unref();
    return () => clearInterval(timer);
  },
  nextTurn(wake) {
    const immediate = setImmediate(wake);
    return () => clearImmediate(immediate);
  },
};
