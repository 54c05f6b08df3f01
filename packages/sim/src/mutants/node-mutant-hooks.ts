/**
 * The module loader hook that patches a mutant into modules as they are loaded; the files on disk do not change. It
 * runs on the loader's thread, registered by node-register-mutant.ts. A patch that does not apply fails the process,
 * because a run without the bug would prove nothing.
 */
import type { InitializeHook, LoadHook } from "node:module";
import type { Patch } from "./mutant.ts";
import { patched } from "./patch.ts";

/** Passed from the main thread. Both maps are keyed by module URL. */
export type HookData = {
  readonly patches: ReadonlyMap<string, readonly Patch[]>;
  /** A statement that is appended to each patched module, and records that it was loaded. */
  readonly footers: ReadonlyMap<string, string>;
};

let data: HookData = { patches: new Map(), footers: new Map() };

export const initialize: InitializeHook<HookData> = (given) => {
  data = given;
};

export const load: LoadHook = async (url, context, nextLoad) => {
  const loaded = await nextLoad(url, context);
  const patches = data.patches.get(url);
  if (patches === undefined) return loaded;
  const { source } = loaded;
  const text = typeof source === "string" ? source : new TextDecoder().decode(source);
  return { ...loaded, source: `${patched(text, patches)}\n${data.footers.get(url) ?? ""}\n` };
};
