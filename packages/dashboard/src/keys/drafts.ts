/**
 * What the user has typed and not saved. It outlives the editor, so neither another page of the dashboard nor a new
 * login loses it. It is only in memory, because values can be secrets; the browser asks before the tab is closed.
 */
import { signal } from "@preact/signals";
import { equalBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useLayoutEffect } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import type { Key } from "./intervals.ts";
import { formatOf, hexLines, parseHex, utf8Of } from "./value-text.ts";

export type Draft = {
  /** The version that the user started from; undefined for a new key. */
  readonly seen: Entry | undefined;
  readonly format: "text" | "hex";
  readonly text: string;
  /** The other fields of a new key. */
  readonly name?: string;
  readonly ttl?: string;
};

/** Where the draft of a new key is kept. No key is empty. */
export const NEW_KEY: Key = "";

const NONE: ReadonlyMap<Key, Draft> = new Map();
const encoder = new TextEncoder();
const encoded = new WeakMap<Draft, Uint8Array | undefined>();
/** `owner` is the client of a session, so the next user gets none. */
const kept = signal<{ readonly owner?: object; readonly drafts: ReadonlyMap<Key, Draft> }>({ drafts: NONE });

addEventListener("beforeunload", (event) => {
  if ([...kept.peek().drafts.values()].some(isChanged)) event.preventDefault();
});

export function useDrafts(): ReadonlyMap<Key, Draft> {
  return draftsOf(useSession().client);
}

/** A draft without a change ends with its editor. */
export function useDraft(key: Key): readonly [Draft | undefined, (draft: Draft | undefined) => void] {
  const { client } = useSession();
  const set = (draft: Draft | undefined): void => {
    const drafts = new Map(draftsOf(client));
    if (draft === undefined) drafts.delete(key);
    else drafts.set(key, draft);
    kept.value = { owner: client, drafts };
  };
  const dropUnchanged = (): void => {
    const draft = draftsOf(client).get(key);
    if (draft !== undefined && !isChanged(draft)) set(undefined);
  };
  useLayoutEffect(() => dropUnchanged, [key]);
  return [draftsOf(client).get(key), set];
}

function draftsOf(owner: object): ReadonlyMap<Key, Draft> {
  return kept.value.owner === owner ? kept.value.drafts : NONE;
}

export function draftOf(seen: Entry): Draft {
  return { seen, ...typed(seen.value, formatOf(seen.value) === "hex" ? "hex" : "text")! };
}

/** Undefined if the bytes are not text. */
export function typed(bytes: Uint8Array, format: Draft["format"]): Pick<Draft, "format" | "text"> | undefined {
  const text = format === "hex" ? hexLines(bytes).join("\n") : utf8Of(bytes);
  return text === undefined ? undefined : { format, text };
}

/** Undefined while the hex digits are incomplete. */
export function draftBytes(draft: Draft): Uint8Array | undefined {
  if (!encoded.has(draft))
    encoded.set(draft, draft.format === "hex" ? parseHex(draft.text) : encoder.encode(draft.text));
  return encoded.get(draft);
}

export function isChanged(draft: Draft): boolean {
  const bytes = draftBytes(draft);
  return bytes === undefined || (draft.seen === undefined ? bytes.length > 0 : !equalBytes(bytes, draft.seen.value));
}
