/** The real timers and clocks of Node, under the names of the globals that they replace in the libraries. */
import { performance } from "node:perf_hooks";
import * as timers from "node:timers";
import { unfaked } from "./unfaked.ts";

type RealTime = Pick<typeof timers, `${"set" | "clear"}${"Timeout" | "Interval" | "Immediate"}`> & {
  readonly Date: DateConstructor;
  readonly wallMs: () => number;
  readonly now: () => number;
  readonly queueMicrotask: (callback: () => void) => void;
  readonly nextTick: NodeJS.Process["nextTick"];
};

function findRealTime(): RealTime {
  // A fake `Date` creates real dates.
  const RealDate = new globalThis.Date().constructor as DateConstructor;
  return {
    // The globals would not do: under Jest with jsdom they are a browser's timers.
    setTimeout: unfaked(timers.setTimeout, "setTimeout"),
    setInterval: unfaked(timers.setInterval, "setInterval"),
    setImmediate: unfaked(timers.setImmediate, "setImmediate"),
    clearTimeout: unfaked(timers.clearTimeout, "clearTimeout"),
    clearInterval: unfaked(timers.clearInterval, "clearInterval"),
    clearImmediate: unfaked(timers.clearImmediate, "clearImmediate"),
    Date: RealDate,
    wallMs: RealDate.now,
    now: performance.now.bind(performance),
    queueMicrotask: unfaked(globalThis.queueMicrotask, "queueMicrotask"),
    nextTick: unfaked(globalThis.process.nextTick, "nextTick"),
  };
}

/** The first bundle finds them for all. The mocks of `node:test` keep no original that a later bundle could find. */
const SHARED = Symbol.for("quorate.realTime");
const shared = globalThis as { [SHARED]?: RealTime };
shared[SHARED] ??= findRealTime();
const real = shared[SHARED];

export const setTimeout: RealTime["setTimeout"] = real.setTimeout;
export const setInterval: RealTime["setInterval"] = real.setInterval;
export const setImmediate: RealTime["setImmediate"] = real.setImmediate;
export const clearTimeout: RealTime["clearTimeout"] = real.clearTimeout;
export const clearInterval: RealTime["clearInterval"] = real.clearInterval;
export const clearImmediate: RealTime["clearImmediate"] = real.clearImmediate;
export const queueMicrotask: RealTime["queueMicrotask"] = real.queueMicrotask;
const RealDate: DateConstructor = real.Date;
const wallMs: () => number = real.wallMs;
const now: () => number = real.now;
const nextTick: RealTime["nextTick"] = real.nextTick;
const timeOrigin: number = performance.timeOrigin;

export {
  nextTick as "process.nextTick",
  now as "performance.now",
  RealDate as Date,
  timeOrigin as "performance.timeOrigin",
  wallMs as "Date.now",
};
