/**
 * Marks what a Kubernetes Secret must not show by itself. It lists what is public, so that a field which it does not
 * know stays hidden.
 */
import { type Entry, map, type Tree } from "./tree.ts";

const PUBLIC: readonly string[] = ["apiVersion", "kind", "type", "immutable"];
/** The names in these are public. */
const MAPS: readonly string[] = ["data", "stringData"];

export function hideSecret(object: Tree): Tree {
  return withFields(object, "", ([name, tree]) => {
    if (name === "metadata") return withFields(tree, name, hideAnnotations);
    if (MAPS.includes(name)) return hideValues(tree, name);
    return PUBLIC.includes(name) ? tree : { kind: "secret", path: name, tree };
  });
}

/** `kubectl apply` repeats the whole Secret in an annotation, and other tools do so under other names. */
function hideAnnotations([name, tree]: Entry): Tree {
  return name === "annotations" ? hideValues(tree, name) : tree;
}

function hideValues(values: Tree, path: string): Tree {
  return withFields(values, path, ([name, tree]) => ({ kind: "secret", path: `${path}/${name}`, tree }));
}

/** What should be a map and is none is hidden as a whole. */
function withFields(tree: Tree, path: string, change: (entry: Entry) => Tree): Tree {
  if (tree.kind !== "map") return { kind: "secret", path, tree };
  return map(tree.entries.map((entry) => [entry[0], change(entry)]));
}
