/**
 * Marks the fields of a Kubernetes Secret that are hidden unless the user asks to see them. Only the public fields are
 * listed here, so an unknown field stays hidden.
 */
import { type Entry, map, type Tree } from "./tree.ts";

const PUBLIC: readonly string[] = ["apiVersion", "kind", "type", "immutable"];
/** In these maps the keys are shown and only the values are hidden. */
const MAPS: readonly string[] = ["data", "stringData"];

/** kube-apiserver stores a Secret at PREFIX/secrets/NAMESPACE/NAME. The prefix is /registry unless it is configured. */
const SECRET_KEY = /\/registry\/secrets\/|\/secrets\/[^/]+\/[^/]+$/;

export function isSecretKey(key: string): boolean {
  return SECRET_KEY.test(key);
}

export function hideSecret(object: Tree): Tree {
  return withFields(object, "", ([name, tree]) => {
    if (name === "metadata") return withFields(tree, name, hideAnnotations);
    if (MAPS.includes(name)) return hideValues(tree, name);
    return PUBLIC.includes(name) ? tree : { kind: "secret", path: name, tree };
  });
}

/** Hides the values of all annotations, because `kubectl apply` and other tools copy the whole Secret into them. */
function hideAnnotations([name, tree]: Entry): Tree {
  return name === "annotations" ? hideValues(tree, name) : tree;
}

function hideValues(values: Tree, path: string): Tree {
  return withFields(values, path, ([name, tree]) => ({ kind: "secret", path: `${path}/${name}`, tree }));
}

/** Applies `change` to each field of a map. If the tree is not a map as expected, all of it is hidden. */
function withFields(tree: Tree, path: string, change: (entry: Entry) => Tree): Tree {
  if (tree.kind !== "map") return { kind: "secret", path, tree };
  return map(tree.entries.map((entry) => [entry[0], change(entry)]));
}
