/**
 * Finds every key of a configuration file that looks like a restriction of certificates, wherever it is. Other unknown
 * keys only cause a warning, but a restriction that is ignored would leave a port open.
 */
import type { FileNode } from "./tree.ts";

export type RestrictionKey = {
  /** The key with its sections, as it is written. */
  readonly path: readonly string[];
  readonly line: number;
  /** The value in its command-line form. */
  readonly text: string;
  /** The flags that the key may stand for. */
  readonly flags: readonly string[];
};

type Kind = { readonly ending: RegExp; readonly client: string; readonly peer: string };

/** A key is recognized by its last letters, so that the names of flags and variables match too. */
const KINDS: readonly Kind[] = [
  { ending: /certauth$/, client: "client-cert-auth", peer: "peer-client-cert-auth" },
  { ending: /crl(file)?$/, client: "client-crl-file", peer: "peer-crl-file" },
  { ending: /allowedhostnames?$/, client: "client-cert-allowed-hostname", peer: "peer-cert-allowed-hostname" },
  { ending: /allowedcns?$/, client: "client-cert-allowed-cn", peer: "peer-cert-allowed-cn" },
];

/** Aliases can make a small file unfold into a huge tree, so the search stops at this depth. */
const MAX_DEPTH = 4;

/** @param used the values that the file's known keys have. */
export function restrictionKeys(
  node: FileNode,
  used: ReadonlySet<FileNode>,
  path: readonly string[] = [],
): RestrictionKey[] {
  if (node.kind === "section") {
    if (path.length === MAX_DEPTH) return [];
    const entries = [...node.replaced, ...node.entries];
    return entries.flatMap(([key, value]) => restrictionKeys(value, used, [...path, key]));
  }
  const letters = (path.at(-1) ?? "").toLowerCase().replaceAll(/[^a-z]/g, "");
  const kind = KINDS.find(({ ending }) => ending.test(letters));
  if (kind === undefined) return [];
  const side = sideOf(path);
  // A section that only holds an anchor is not a mistake, if an alias brings its value to the right place.
  if (side === undefined && used.has(node)) return [];
  const flags = side === undefined ? [kind.client, kind.peer] : [kind[side]];
  return [{ path, line: node.place.line, text: textOf(node), flags }];
}

/** Returns the side that a key is meant for, or undefined if its sections do not tell. */
function sideOf(path: readonly string[]): "client" | "peer" | undefined {
  if (path.some((key) => /peer/i.test(key))) return "peer";
  // The names of flags without "peer" are those for clients.
  if (path.length === 1) return "client";
  return path.slice(0, -1).some((section) => /client/i.test(section)) ? "client" : undefined;
}

function textOf(node: FileNode): string {
  const items = node.kind === "list" ? node.items : [node];
  return items.map((item) => (item.kind === "value" ? `${item.value ?? ""}` : "")).join(",");
}
