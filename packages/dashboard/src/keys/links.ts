/** The view's deep links. A key is in a URL as it is shown and typed, with escapes. */
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import { href, route } from "../frame/router.ts";
import { escapeBytes, unescapeBytes } from "../ui/bytes.ts";
import type { Key } from "./intervals.ts";
import { leaseText } from "./leases.ts";
import type { Node } from "./listing.ts";

export function textOf(key: Key): string {
  return escapeBytes(bytesFromLatin1(key));
}

export function parseKey(text: string): Key {
  return latin1FromBytes(unescapeBytes(text));
}

export function keyParam(name: string): Key | undefined {
  const text = route.value.params.get(name);
  return text === null ? undefined : parseKey(text);
}

/** Keeps the tree's filter if the path is within it. */
export function browseParams(name: Node["kind"] | "new", path: Key): Record<string, string | undefined> {
  const prefix = route.value.section === "" ? keyParam("prefix") : undefined;
  return {
    prefix: prefix && path.startsWith(prefix) ? textOf(prefix) : undefined,
    [name]: name === "folder" && path === "" ? undefined : textOf(path),
  };
}

export function browseHref(name: Node["kind"] | "new", path: Key, tab?: "history"): string {
  return href("keys", { ...browseParams(name, path), tab });
}

export function spaceHref(prefix: Key): string {
  return href("keys/space", { prefix: textOf(prefix) || undefined });
}

/** A search among the keys that exist, or among the deleted ones. */
export function findParams(part: Key, prefix: Key): Record<string, string | undefined> {
  return { part: textOf(part) || undefined, prefix: textOf(prefix) || undefined };
}

export function leaseHref(id: bigint): string {
  return href("keys/leases", { id: leaseText(id) });
}
