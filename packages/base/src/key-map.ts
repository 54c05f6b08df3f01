/**
 * A map and a set for strings from outside, which may have any length.
 *
 * V8 hashes a string of more than 16,383 characters by its length alone. In a plain Map, all long keys of one length
 * therefore collide, and each lookup compares them all. So we cut a long key into pieces that V8 does hash, and follow
 * the pieces through a trie. The node at which they end represents the key in the Map. A short key represents itself.
 */

const MAX_HASHED_LENGTH = 16_383;

/** A node of the trie. Every node except the root has a key or a child. */
type Node = {
  readonly parent: Node | undefined;
  readonly piece: string;
  readonly children: Map<string, Node>;
  /** The key that ends here, while it is in the map. */
  key: string | undefined;
};

/** Like a Map, it iterates in the order of insertion, and may change meanwhile. */
export class KeyMap<V> {
  /** The key `undefined`, which `#find` may return, is never present. */
  readonly #values = new Map<string | Node | undefined, V>();
  #root: Node | undefined = undefined;

  get size(): number {
    return this.#values.size;
  }

  get(key: string): V | undefined {
    return this.#values.get(this.#find(key));
  }

  has(key: string): boolean {
    return this.#values.has(this.#find(key));
  }

  set(key: string, value: V): void {
    this.#values.set(key.length <= MAX_HASHED_LENGTH ? key : this.#insert(key), value);
  }

  delete(key: string): boolean {
    const found = this.#find(key);
    if (typeof found === "object") removeKey(found);
    return this.#values.delete(found);
  }

  clear(): void {
    this.#values.clear();
    this.#root = undefined;
  }

  *keys(): IterableIterator<string> {
    for (const found of this.#values.keys()) yield keyOf(found!);
  }

  values(): IterableIterator<V> {
    return this.#values.values();
  }

  *[Symbol.iterator](): IterableIterator<[string, V]> {
    for (const [found, value] of this.#values) yield [keyOf(found!), value];
  }

  #find(key: string): string | Node | undefined {
    if (key.length <= MAX_HASHED_LENGTH) return key;
    let node = this.#root;
    for (let at = 0; at < key.length; at += MAX_HASHED_LENGTH) node = node?.children.get(pieceAt(key, at));
    return node;
  }

  #insert(key: string): Node {
    this.#root ??= newNode(undefined, "");
    let node = this.#root;
    for (let at = 0; at < key.length; at += MAX_HASHED_LENGTH) {
      const piece = pieceAt(key, at);
      node = node.children.get(piece) ?? newNode(node, piece);
    }
    node.key ??= key;
    return node;
  }
}

export class KeySet extends KeyMap<true> {
  add(key: string): void {
    this.set(key, true);
  }
}

function pieceAt(key: string, at: number): string {
  return key.slice(at, at + MAX_HASHED_LENGTH);
}

function keyOf(found: string | Node): string {
  return typeof found === "string" ? found : found.key!;
}

function newNode(parent: Node | undefined, piece: string): Node {
  const node: Node = { parent, piece, children: new Map(), key: undefined };
  parent?.children.set(piece, node);
  return node;
}

/** Removes the key that ends at `end`, and the nodes that no other key needs. */
function removeKey(end: Node): void {
  end.key = undefined;
  for (
    let node = end;
    node.parent !== undefined && node.key === undefined && node.children.size === 0;
    node = node.parent
  )
    node.parent.children.delete(node.piece);
}
