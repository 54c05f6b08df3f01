/**
 * Selects the test files whose outcome can depend on the version of Node, for `npm test -- --node-dependent`. It looks
 * for signs in the sources, so a new use of such an API selects its tests without a change here.
 */
import { posix } from "node:path";
import { IN_PRODUCT } from "../tidy/layers.ts";
import { importsOf, type SourceFile } from "../tidy/source-file.ts";

/** These change who owns memory, so they affect all code that builds on the file. */
const INHERITED: Readonly<Record<string, RegExp>> = {
  "freed buffers": /\bfreeBytes\b[^;]*from "@quorate\/base"|\.transfer(ToFixedLength)?(\?\.)?\(\d/,
  "worker threads": /"node:worker_threads"/,
};

/** What differs between the supported versions, and how a file that relies on it is recognized. */
export const SIGNS: Readonly<Record<string, RegExp>> = {
  ...INHERITED,
  "the installed command": /\bexecve\b|\binstalled\.cjs\b/,
  "V8's flags, heap and code cache": /"node:(v8|vm)"|--max-(old|semi)-space-size/,
  "TLS and HTTP": /(^import (?!type\b)[^;]*|getBuiltinModule\()"node:(tls|https?|http2)"/m,
  "a check for a feature": /\bprocess\.(features|allowedNodeEnvironmentFlags)\b/,
  "a remark about a version": /\bNode(\.js)? [2-9]\d\b/,
};

/**
 * Imports do not show what a spawned program runs. These tests put large values, snapshots and TLS through whole
 * programs. Each lists the files with a sign for which it is the only test.
 */
export const END_TO_END: Readonly<Record<string, readonly string[]>> = {
  "packages/cli/src/tests/process-admin.test.ts": ["packages/cli/src/ctl/admin/node-certificates.ts"],
  "packages/cli/src/tests/process-audit-gaps.test.ts": ["packages/cli/src/audit/node-file-text.ts"],
  "packages/cli/src/tests/process-backup.test.ts": ["packages/cli/src/backup/node-run.ts"],
  "packages/cli/src/tests/process-code-cache.test.ts": [
    "packages/cli/src/node-cached-program.ts",
    "packages/cli/src/node-heap-flags.ts",
  ],
  "packages/cli/src/tests/process-ctl-data.test.ts": [],
  "packages/cli/src/tests/process-deploy-install.test.ts": ["packages/cli/src/deploy/node-system.ts"],
  "packages/cli/src/tests/process-dev.test.ts": ["packages/cli/src/ctl/admin/node-dev.ts"],
  "packages/cli/src/tests/process-launcher.test.ts": [
    "packages/cli/src/node-relaunch.ts",
    "packages/cli/src/relaunch.ts",
  ],
  "packages/cli/src/tests/process-proxy.test.ts": ["packages/client/src/node-http-get.ts"],
  "packages/client/src/tests/process-keys.test.ts": [],
  "packages/server/src/node-server.test.ts": [],
  "packages/server/src/tests/node-tls.test.ts": ["packages/flags/src/node-tls-host.ts"],
  "packages/server/src/tests/process-everyday.test.ts": [
    "packages/server/src/memory/node-heap.ts",
    "packages/server/src/memory/node-tuned-memory.ts",
    "packages/server/src/node-v8.ts",
  ],
  "packages/server/src/tests/process-join.test.ts": [],
  "packages/server/src/tests/process-memory.test.ts": [
    "packages/control/src/memory/memory-guard.ts",
    "packages/telemetry/src/process/node-memory-limits.ts",
  ],
  "packages/server/src/tests/process-overload.test.ts": [],
  "suites/install/node-install.test.ts": [],
};

/** Sources by their path. */
export type Sources = ReadonlyMap<string, SourceFile>;

/** Only imports within the test's package count: the other packages have their own tests. */
export function dependsOnNodeVersion(path: string, sources: Sources): boolean {
  const test = sources.get(path);
  if (test === undefined) throw new Error(`${path} has no source`);
  return (
    path in END_TO_END ||
    hasSign(test) ||
    neighboursOf(test, sources).some((file) => isProduct(file) && hasSign(file)) ||
    loadedBy(test, sources).some((file) => isProduct(file) && hasSign(file, INHERITED))
  );
}

/** The product's files that have a sign, but that no selected test runs. */
export function untestedFiles(sources: Sources): string[] {
  const files = [...sources.values()];
  const selected = files.filter(({ isTest, path }) => isTest && dependsOnNodeVersion(path, sources));
  const loaded = selected.flatMap((test) => loadedBy(test, sources)).map(({ path }) => path);
  const tested = new Set([...loaded, ...Object.values(END_TO_END).flat()]);
  return files.filter((file) => isProduct(file) && hasSign(file) && !tested.has(file.path)).map(({ path }) => path);
}

function isProduct({ path, isTest }: SourceFile): boolean {
  return !isTest && IN_PRODUCT.test(path) && !path.includes("/testing/");
}

export function hasSign({ text }: SourceFile, signs: typeof SIGNS = SIGNS): boolean {
  return Object.values(signs).some((sign) => sign.test(text));
}

/** The file, and all files of its package that it loads, directly or not. */
function loadedBy(file: SourceFile, sources: Sources): SourceFile[] {
  const files = new Set([file]);
  for (const next of files) for (const neighbour of neighboursOf(next, sources)) files.add(neighbour);
  return [...files];
}

/** The files of its package that it imports, that it starts as a thread or a process, or that it is the test of. */
function neighboursOf(file: SourceFile, sources: Sources): SourceFile[] {
  const imported = importsOf(file).flatMap(({ specifier, isTypeOnly }) => (isTypeOnly ? [] : specifier));
  const started = [...file.text.matchAll(/"(\.\/[\w-]+)\.js"/g)].map(([, name]) => `${name}.ts`);
  const subject = file.isTest ? [`./${posix.basename(file.path, ".test.ts")}.ts`] : [];
  return [...imported, ...started, ...subject]
    .filter((specifier) => specifier.startsWith("."))
    .flatMap((specifier) => sources.get(posix.join(file.path, "..", specifier)) ?? []);
}
