/** Prints two versions of a value as texts for a diff. A hidden secret field shows only whether it has changed. */
import type { Decoded } from "./decode.ts";
import { textOfTree } from "./print.ts";
import { type Tree, textOrBytes } from "./tree.ts";

export type Version = { readonly bytes: Uint8Array; readonly decoded: Decoded | undefined };

export function comparedTexts(before: Version, after: Version, showsSecrets: boolean): [before: string, after: string] {
  const [a, b] = [treeOf(before, after), treeOf(after, before)];
  const old = new Map(secretsIn(a));
  const changed = secretsIn(b).flatMap(([path, content]) => ((old.get(path) ?? content) === content ? [] : [path]));
  return [textOfTree(a, { showsSecrets }), textOfTree(b, { showsSecrets, changed: new Set(changed) })];
}

/**
 * Returns the tree to print for one version in a diff. If the other version is a Kubernetes Secret, this version may be
 * a Secret too. In that case, a version that could not be decoded is hidden entirely.
 */
function treeOf({ bytes, decoded }: Version, other: Version): Tree {
  if (decoded !== undefined) return decoded.tree;
  const tree = textOrBytes(bytes);
  return other.decoded?.hasSecrets === true && bytes.length > 0 ? { kind: "secret", path: "", tree } : tree;
}

function secretsIn(tree: Tree): (readonly [path: string, content: string])[] {
  if (tree.kind === "secret") return [[tree.path, textOfTree(tree.tree)]];
  return tree.kind === "map" ? tree.entries.flatMap(([, field]) => secretsIn(field)) : [];
}
