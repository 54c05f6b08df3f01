/**
 * A map ordered by string keys: a B+tree whose leaves are chained. It compares strings directly, which no general tree
 * with a comparator can, and every node is small, so no insertion moves more than a few hundred words and nothing is
 * ever rehashed.
 *
 *            [ f | m ]                 an inner node: child i holds keys below keys[i], child i+1 those at or above it
 *           /    |    \
 *      [a c]->[f k]->[m x]             leaves: keys and values side by side
 *
 * Nodes that shrink are merged with a neighbour as soon as both fit into one. The map must not change during a scan.
 *
 * The last leaf visited is cached as a finger, so a set after a get, and ascending keys, need no further descent.
 */
import { assert } from "./assert.ts";

/** Keys in a node. Measured on a million keys: 32 to 128 are alike, smaller and larger ones are slower. */
const MAX_KEYS = 64;
/** A node with fewer keys looks for a neighbour to merge with. */
const MIN_KEYS = MAX_KEYS / 4;

type Node<V> = {
  readonly keys: string[];
  /** Leaves only: `values[i]` belongs to `keys[i]`. */
  readonly values: V[] | undefined;
  /** Inner nodes only: one more than keys. */
  readonly children: Node<V>[] | undefined;
  /** Leaves only: the next leaf in key order. */
  next: Node<V> | undefined;
};

function newLeaf<V>(keys: string[], values: V[], next: Node<V> | undefined): Node<V> {
  return { keys, values, children: undefined, next };
}

function newInner<V>(keys: string[], children: Node<V>[]): Node<V> {
  return { keys, values: undefined, children, next: undefined };
}

/** The first position whose key is not below `key`. */
function lowerBound(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** `lowerBound` in a leaf, with a shortcut for a key above all others. */
function placeIn<V>({ keys }: Node<V>, key: string): number {
  return keys.length === 0 || keys[keys.length - 1]! < key ? keys.length : lowerBound(keys, key);
}

/** The child that a key belongs to: the first position whose separator is above `key`. */
function childAt(keys: readonly string[], key: string): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keys[middle]! <= key) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class OrderedMap<V> {
  #root: Node<V> = newLeaf<V>([], [], undefined);
  #size = 0;
  /** The last leaf visited; undefined if nodes may have been split or merged since. */
  #finger: Node<V> | undefined = undefined;
  /** The interval of the keys that belong in the finger. */
  #from = "";
  #to: string | undefined = undefined;

  /** Keys in the map. */
  get size(): number {
    return this.#size;
  }

  get(key: string): V | undefined {
    const leaf = this.#leafOf(key);
    const at = placeIn(leaf, key);
    return at < leaf.keys.length && leaf.keys[at] === key ? leaf.values![at] : undefined;
  }

  /** Sets the value of a key, and returns the previous one. */
  set(key: string, value: V): V | undefined {
    const leaf = this.#leafOf(key);
    return leaf.keys.length >= MAX_KEYS ? this.#setFromRoot(key, value) : this.#insert(leaf, key, value);
  }

  /** `set` where nodes may have to be split. */
  #setFromRoot(key: string, value: V): V | undefined {
    this.#finger = undefined;
    const root = this.#root;
    const sizeBefore = this.#size;
    const before = this.#insert(root, key, value);
    if (this.#size !== sizeBefore && root.keys.length > MAX_KEYS) {
      const right = split(root);
      this.#root = newInner([right.separator], [root, right.node]);
    }
    return before;
  }

  /** Removes a key, and returns its value. */
  delete(key: string): V | undefined {
    this.#finger = undefined;
    const before = this.#remove(this.#root, key);
    const { children } = this.#root;
    if (children !== undefined && children.length === 1) this.#root = children[0]!;
    return before;
  }

  clear(): void {
    this.#finger = undefined;
    this.#root = newLeaf<V>([], [], undefined);
    this.#size = 0;
  }

  /** Visits the entries in [from, to) in order until `visit` returns false. @param to undefined for no upper bound. */
  scan(from: string, to: string | undefined, visit: (key: string, value: V) => boolean): void {
    let leaf: Node<V> | undefined = this.#leafOf(from);
    let at = lowerBound(leaf.keys, from);
    while (leaf !== undefined) {
      const { keys } = leaf;
      const values = leaf.values!;
      // One comparison shows that the whole leaf is below the end.
      const last = keys.length - 1;
      const whole = to === undefined || (last >= 0 && keys[last]! < to);
      for (; at <= last; at++) {
        if (!whole && keys[at]! >= to!) return;
        if (!visit(keys[at]!, values[at]!)) return;
      }
      leaf = leaf.next;
      at = 0;
    }
  }

  /** The last entry's key, or undefined where the map is empty. */
  lastKey(): string | undefined {
    let node = this.#root;
    while (node.children !== undefined) node = node.children[node.children.length - 1]!;
    return node.keys[node.keys.length - 1];
  }

  /** Also moves the finger to that leaf. */
  #leafOf(key: string): Node<V> {
    if (this.#finger !== undefined && key >= this.#from && (this.#to === undefined || key < this.#to))
      return this.#finger;
    this.#from = "";
    this.#to = undefined;
    let node = this.#root;
    while (node.children !== undefined) {
      const { keys } = node;
      const at = childAt(keys, key);
      if (at > 0) this.#from = keys[at - 1]!;
      if (at < keys.length) this.#to = keys[at];
      node = node.children[at]!;
    }
    this.#finger = node;
    return node;
  }

  #insert(node: Node<V>, key: string, value: V): V | undefined {
    const { keys, values, children } = node;
    if (values !== undefined) {
      const at = placeIn(node, key);
      if (at < keys.length && keys[at] === key) {
        const before = values[at]!;
        values[at] = value;
        return before;
      }
      this.#size++;
      insertAt(keys, at, key);
      insertAt(values, at, value);
      return undefined;
    }
    const at = childAt(keys, key);
    const child = children![at]!;
    const before = this.#insert(child, key, value);
    if (child.keys.length > MAX_KEYS) {
      const right = split(child);
      insertAt(keys, at, right.separator);
      insertAt(children!, at + 1, right.node);
    }
    return before;
  }

  #remove(node: Node<V>, key: string): V | undefined {
    const { keys, values, children } = node;
    if (values !== undefined) {
      const at = lowerBound(keys, key);
      if (keys[at] !== key) return undefined;
      const before = values[at]!;
      keys.splice(at, 1);
      values.splice(at, 1);
      this.#size--;
      return before;
    }
    const at = childAt(keys, key);
    const before = this.#remove(children![at]!, key);
    if (children![at]!.keys.length < MIN_KEYS && !mergeAt(node, at)) mergeAt(node, at - 1);
    return before;
  }
}

/** Inserts an item. Faster than `splice`, which allocates an array for the removed items. */
function insertAt<T>(items: T[], at: number, item: T): void {
  let i = items.length;
  items.push(item);
  for (; i > at; i--) items[i] = items[i - 1]!;
  items[at] = item;
}

/** Moves the upper half of an overfull node into a new right neighbour. */
function split<V>(node: Node<V>): { readonly separator: string; readonly node: Node<V> } {
  const { keys, values, children } = node;
  const middle = keys.length >>> 1;
  if (values !== undefined) {
    const right = newLeaf(keys.slice(middle), values.slice(middle), node.next);
    keys.length = middle;
    values.length = middle;
    node.next = right;
    return { separator: right.keys[0]!, node: right };
  }
  const separator = keys[middle]!;
  const right = newInner(keys.slice(middle + 1), children!.slice(middle + 1));
  keys.length = middle;
  children!.length = middle + 1;
  return { separator, node: right };
}

/** Merges child `at` with its right neighbour if both fit into one node. Returns true if it did. */
function mergeAt<V>(parent: Node<V>, at: number): boolean {
  const children = parent.children!;
  const left = children[at];
  const right = children[at + 1];
  if (left === undefined || right === undefined) return false;
  const separator = parent.keys[at]!;
  if (left.values !== undefined) {
    if (left.keys.length + right.keys.length > MAX_KEYS) return false;
    for (let i = 0; i < right.keys.length; i++) {
      left.keys.push(right.keys[i]!);
      left.values.push(right.values![i]!);
    }
    left.next = right.next;
  } else {
    if (left.keys.length + right.keys.length + 1 > MAX_KEYS) return false;
    left.keys.push(separator, ...right.keys);
    left.children!.push(...right.children!);
  }
  parent.keys.splice(at, 1);
  children.splice(at + 1, 1);
  assert(children.length === parent.keys.length + 1, "an inner node has one child more than keys");
  return true;
}
