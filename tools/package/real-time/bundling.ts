/**
 * Keeps the libraries on real time while the program's tests use fake timers. A member or client that shared the fake
 * clock would wait for ever, since its peers, sockets and threads do not. The bundler replaces each use of a timer or a
 * clock with an export of a module in this folder, so that no source file can forget to do so.
 */
import { fileURLToPath } from "node:url";
import type { Plugin } from "esbuild";

const pathOf = (module: string): string => fileURLToPath(new URL(module, import.meta.url));

/** The modules for esbuild's `inject`. */
export const REAL_TIME: { readonly node: string; readonly web: string } = {
  node: pathOf("./node-time.ts"),
  web: pathOf("./web-time.ts"),
};

/** Fake timers also replace the functions of `node:timers/promises`. */
export const realTimerPromises: Plugin = {
  name: "real-timer-promises",
  setup: (bundler) =>
    bundler.onResolve({ filter: /^node:timers\/promises$/ }, () => ({ path: pathOf("./node-timer-promises.ts") })),
};
