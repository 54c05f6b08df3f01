/** The real timers and clock for `quorate/client/fetch`, which may not depend on Node. */
import { unfaked } from "./unfaked.ts";

export const setTimeout: typeof globalThis.setTimeout = unfaked(globalThis.setTimeout, "setTimeout");
export const clearTimeout: typeof globalThis.clearTimeout = unfaked(globalThis.clearTimeout, "clearTimeout");
export const queueMicrotask: typeof globalThis.queueMicrotask = unfaked(globalThis.queueMicrotask, "queueMicrotask");
const clock = unfaked(globalThis.performance, "performance");
const now = (): number => clock.now();

export { now as "performance.now" };
