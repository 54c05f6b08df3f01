/** The deep links of the Keys view. A URL contains a key in the same escaped form in which it is shown and typed. */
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

/** Returns the route parameters that select `path`. The tree's prefix filter is kept if `path` matches it. */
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

/** Returns the route parameters of a search for existing or deleted keys. */
export function findParams(part: Key, prefix: Key): Record<string, string | undefined> {
  return { part: textOf(part) || undefined, prefix: textOf(prefix) || undefined };
}

export function leaseHref(id: bigint): string {
  return href("keys/leases", { id: leaseText(id) });
}
