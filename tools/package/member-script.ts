/** Rewrites the bundles of a member's program and of its threads, so that they start faster and need less memory. */
import { transformSync } from "esbuild";

/** A member without TLS, host names, profiles or a restore needs none of these modules of Node. */
const SELDOM_USED =
  /^const \{([^}]*)\} = process\.getBuiltinModule\("node:(tls|https|dns\/promises|child_process|inspector|vm|stream\/promises)"\);\n/gm;

/** Loads those modules where one of their exports is used. `withLazyBuiltins` must have replaced the imports. */
export function withBuiltinsOnFirstUse(bundle: string): string {
  const define: Record<string, string> = {};
  const getters = new Map<string, string>();
  const rest = bundle.replaceAll(SELDOM_USED, (_, names: string, module: string) => {
    const getter = module.replace("/", "_");
    getters.set(getter, `get ${getter}() { return process.getBuiltinModule("node:${module}"); }`);
    for (const [, exported = "", local = exported] of names.matchAll(/(\w+)(?:: (\w+))?/g))
      define[local] = `onFirstUse.${getter}.${exported}`;
    return "";
  });
  return `const onFirstUse = { ${[...getters.values()].join(", ")} };\n${transformSync(rest, { define }).code}`;
}

/** The global `performance` would load nine modules for the one function that a thread uses. */
export function withPlainClock(bundle: string): string {
  const { code } = transformSync(bundle, { define: { "performance.now": "uptimeMs" } });
  return `const uptimeMs = () => process.uptime() * 1000;\n${code}`;
}

/**
 * Turns a module into a script for cli/src/launch/node-cached-program.ts, since only a script can have V8's code cache. V8
 * keeps the source in memory, so it loses its white space. Names stay for stack traces.
 */
export function asCachedScript(bundle: string): string {
  const { code } = transformSync(bundle.replaceAll(/(?<![\w.])import\(/g, "importModule("), {
    define: { "import.meta": "importMeta" },
    minifyWhitespace: true,
    lineLimit: 200,
  });
  return `(async function (importMeta, importModule) {\n"use strict";\n${code}})\n`;
}
