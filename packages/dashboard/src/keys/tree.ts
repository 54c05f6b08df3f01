/**
 * The state of the key tree: which folders are open, and which page each folder shows. The number of open folders and
 * the size of a page are limited, so the number of rows is limited too.
 */
import { signal } from "@preact/signals";
import { folderOf, type Key } from "./intervals.ts";
import { type Child, childTowards, type Listing, list, type Node } from "./listing.ts";
import { mapFew, type Reader } from "./reader.ts";

/** A visible row of the tree. `folder` is the prefix of its parent folder. */
export type Row = { readonly id: string; readonly level: number; readonly folder: Key } & (
  | (Child & { readonly name: Key; readonly isOpen: boolean })
  | { readonly kind: "earlier" | "later"; readonly count: number }
  | { readonly kind: "loading" }
);

type Folder = {
  /**
   * The first key of each page that the user has paged through. The last element belongs to the page that is shown, and
   * paging back removes that element.
   */
  readonly starts: readonly Key[];
  /** The latest listing. It stays visible while a newer listing is being loaded. */
  readonly listing: Listing | undefined;
  readonly isLoaded: boolean;
  /** The path of a child that must become visible. After the next read, the folder turns to a page that has it. */
  readonly sought?: Key | undefined;
};

export const PAGE_SIZE = 100;
const MAX_OPEN = 16;
const MAX_REVEALED_LEVELS = 32;
const UNREAD: Folder = { starts: [""], listing: undefined, isLoaded: false };

export function idOf({ kind, path }: Node): string {
  return `${kind} ${path}`;
}

export class Tree {
  /** The tree shows the keys with this prefix, which need not end with the separator. */
  readonly root: Key;
  readonly #separator: Key;
  /** The open folders, in the order in which they were opened. */
  readonly #folders = signal<ReadonlyMap<Key, Folder>>(new Map());

  constructor(root: Key, separator: Key = "/") {
    this.root = root;
    this.#separator = separator;
    this.#set(root, UNREAD);
  }

  /** Whether the tree has no keys. It is undefined until the root folder is loaded. */
  get isEmpty(): boolean | undefined {
    const listing = this.#folders.value.get(this.root)?.listing;
    return listing && listing.children.length + listing.before === 0;
  }

  get rows(): Row[] {
    return this.#rowsOf(this.root, 1);
  }

  /** Opens a folder. If too many are open, it closes the oldest folder that is not an ancestor. */
  open(prefix: Key, sought?: Key): void {
    const open = [...this.#folders.value.keys()];
    const oldest = open.find((other) => !prefix.startsWith(other));
    if (!open.includes(prefix) && open.length >= MAX_OPEN && oldest !== undefined) this.close(oldest);
    this.#set(prefix, { ...(this.#folders.value.get(prefix) ?? UNREAD), isLoaded: false, sought });
  }

  close(prefix: Key): void {
    this.#folders.value = new Map([...this.#folders.value].filter(([other]) => !other.startsWith(prefix)));
  }

  turnPage(prefix: Key, to: "earlier" | "later"): void {
    const folder = this.#folders.value.get(prefix);
    const last = folder?.listing?.children.at(-1);
    if (folder === undefined || !folder.isLoaded) return;
    const { starts } = folder;
    // The next page starts with this page's last child, so that the user does not lose their place.
    if (to === "later" && last !== undefined) this.#turnTo(prefix, [...starts, last.path]);
    else if (to === "earlier" && starts.length > 1) this.#turnTo(prefix, starts.slice(0, -1));
  }

  /**
   * Opens all folders that contain `node`. They are opened at once, so that they load together. Returns true if a
   * folder must now be loaded.
   */
  reveal(node: Node): boolean {
    const id = idOf(node);
    if (!node.path.startsWith(this.root) || this.rows.some((row) => row.id === id)) return false;
    let prefix = this.root;
    for (let level = 0; level < MAX_REVEALED_LEVELS; level++) {
      const next = childTowards(node.path, prefix, this.#separator);
      const isReached = node.kind === "folder" && prefix === node.path;
      this.open(prefix, isReached ? undefined : next.path);
      if (next.kind === "key") break;
      prefix = next.path;
    }
    return true;
  }

  /** Loads the folders that were opened or paged. If `isChanged`, it reloads all other open folders too. */
  async load(reader: Reader, isChanged: boolean): Promise<void> {
    for (let isAll = isChanged; ; isAll = false) {
      const due = [...this.#folders.value].filter(([, { isLoaded }]) => isAll || !isLoaded);
      if (due.length === 0) return;
      await mapFew(due, ([prefix, folder]) => this.#read(reader, prefix, folder));
    }
  }

  async #read(reader: Reader, prefix: Key, folder: Folder): Promise<void> {
    const known = folder.listing;
    const start = folder.starts.at(-1)!;
    const listing = await list(reader, { prefix, separator: this.#separator, start, size: PAGE_SIZE, known });
    // Discard the result if the folder was closed or paged during the read.
    if (this.#folders.value.get(prefix) !== folder) return;
    this.#set(prefix, { starts: folder.starts, listing, isLoaded: true });
    const paths = new Set(listing.children.map(({ path }) => path));
    for (const { kind, path } of known?.children ?? [])
      if (kind === "folder" && !paths.has(path) && this.#folders.value.has(path)) this.close(path);
    const [first, second] = listing.children;
    if (folder.sought !== undefined) this.#seek(prefix, folder.sought, start, listing);
    else if (known === undefined && first?.kind === "folder" && second === undefined) this.#openOnlyChild(first.path);
  }

  #openOnlyChild(prefix: Key): void {
    if (this.#folders.value.size < MAX_OPEN) this.open(prefix);
  }

  #seek(prefix: Key, path: Key, start: Key, { children, before, after }: Listing): void {
    const isOffPage = path < start ? before > 0 : after > 0 && path > children.at(-1)!.path;
    if (isOffPage) this.#turnTo(prefix, ["", path]);
  }

  #turnTo(prefix: Key, starts: readonly Key[]): void {
    this.#set(prefix, { starts, listing: this.#folders.value.get(prefix)?.listing, isLoaded: false });
  }

  #set(prefix: Key, folder: Folder): void {
    this.#folders.value = new Map(this.#folders.value).set(prefix, folder);
  }

  #rowsOf(folder: Key, level: number): Row[] {
    const folders = this.#folders.value;
    const listing = folders.get(folder)?.listing;
    if (listing === undefined) return [{ id: `loading ${folder}`, level, folder, kind: "loading" }];
    const pager = (kind: "earlier" | "later", count: number): Row[] =>
      count === 0 ? [] : [{ id: `${kind} ${folder}`, level, folder, kind, count }];
    const nameStart = folderOf(folder, this.#separator).length;
    const rows = listing.children.flatMap((child) => {
      const isOpen = child.kind === "folder" && folders.has(child.path);
      const row = { ...child, id: idOf(child), level, folder, name: child.path.slice(nameStart), isOpen };
      return isOpen ? [row, ...this.#rowsOf(child.path, level + 1)] : [row];
    });
    return [...pager("earlier", listing.before), ...rows, ...pager("later", listing.after)];
  }
}
