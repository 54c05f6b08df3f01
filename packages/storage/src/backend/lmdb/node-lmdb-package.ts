/**
 * Loads the `lmdb` package. Some modules and globals are replaced during the load. That makes the load faster, and lets
 * it succeed in a simulated browser such as jsdom. The originals are restored afterwards, because a program that embeds
 * a member may use them too.
 */
import { createRequire } from "node:module";
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

type Restore = () => void;

const require = createRequire(import.meta.url);
/** The key under which the path of LMDB's addon is stored in the environment data, which new threads inherit. */
const ADDON_PATH = `quorate:lmdb-addon:${new URL(".", import.meta.url)}`;

export function requireLmdb(): unknown {
  const fromLmdb = createRequire(require.resolve("lmdb"));
  const restorers = [hideDocument(), deferMsgpackr(fromLmdb), skipAddonSearch(fromLmdb)];
  try {
    const lmdb = require("lmdb") as { readonly nativeAddon: unknown };
    const isAddon = (path: string): boolean =>
      path.endsWith(".node") && require.cache[path]?.exports === lmdb.nativeAddon;
    setEnvironmentData(ADDON_PATH, Object.keys(require.cache).find(isAddon) ?? "");
    return lmdb;
  } finally {
    for (const restore of restorers) restore?.();
  }
}

/** Hides a global `document`, such as jsdom's. Otherwise `lmdb` would look for its addon at the document's URL. */
function hideDocument(): Restore | undefined {
  const descriptor = Object.getOwnPropertyDescriptor(globalThis, "document");
  if (descriptor === undefined || !Reflect.deleteProperty(globalThis, "document")) return undefined;
  return () => void Object.defineProperty(globalThis, "document", descriptor);
}

/**
 * Replaces msgpackr with a stub that loads the real module on first use. Quorate never uses msgpackr, which accounts
 * for half of the time that `lmdb` takes to load.
 */
function deferMsgpackr(fromLmdb: NodeJS.Require): Restore | undefined {
  function Encoder(options: unknown): unknown {
    return new (fromLmdb("msgpackr").Encoder)(options);
  }
  return standIn(fromLmdb.resolve("msgpackr"), { Encoder });
}

/**
 * Makes `lmdb` reuse the path of its native addon, if the first thread has already found that path. The search is slow,
 * because it loads a dozen modules to distinguish glibc from musl.
 */
function skipAddonSearch(fromLmdb: NodeJS.Require): Restore | undefined {
  const path = getEnvironmentData(ADDON_PATH);
  if (typeof path !== "string" || path === "") return undefined;
  return standIn(fromLmdb.resolve("node-gyp-build-optional-packages"), () => fromLmdb(path));
}

/** Makes `require` return `exports` for a module that has not been loaded yet. */
function standIn(path: string, exports: unknown): Restore | undefined {
  if (require.cache[path] !== undefined) return undefined;
  require.cache[path] = { id: path, filename: path, loaded: true, exports } as NodeJS.Module;
  return () => void delete require.cache[path];
}
