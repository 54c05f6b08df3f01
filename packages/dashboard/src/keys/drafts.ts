/**
 * Keeps the user's unsaved edits, called drafts. A draft outlives its editor, so it survives navigation and a new
 * login. Drafts are kept only in memory, because values can be secrets. Closing the tab would lose them, so the browser
 * asks for confirmation.
 *
 * Drafts are discarded when a different user logs in. If auth was disabled when the drafts were typed, the first user
 * who logs in keeps them.
 */
import { signal } from "@preact/signals";
import { decodeUtf8, equalBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useLayoutEffect } from "preact/hooks";
import { access } from "../frame/access.ts";
import type { Key } from "./intervals.ts";
import { formatOf, hexLines, parseHex } from "./value-text.ts";

export type Draft = {
  /** The version that the user started from; undefined for a new key. */
  readonly seen: Entry | undefined;
  readonly format: "text" | "hex";
  readonly text: string;
  /** The value of a save whose outcome is not known yet. */
  readonly sent?: Uint8Array | undefined;
  /** For a new key: the name and TTL that were typed, and the name with which the form was prefilled. */
  readonly name?: string;
  readonly ttl?: string;
  readonly suggested?: string;
};

/** Sets the draft to a value, or to a function of the current draft. Returns the draft that was stored. */
export type SetDraft = (next: Draft | undefined | ((now: Draft | undefined) => Draft | undefined)) => Draft | undefined;

/** The map key for the draft of a new key. It cannot collide, because etcd has no empty key. */
export const NEW_KEY: Key = "";

const encoder = new TextEncoder();
const encoded = new WeakMap<Draft, Uint8Array | undefined>();
const kept = signal<ReadonlyMap<Key, Draft>>(new Map());
/** The user to whom the drafts belong, which is the last user who has logged in. */
let owner: string | undefined;

addEventListener("beforeunload", (event) => {
  if (unsavedKeys().length > 0) event.preventDefault();
});

// The subscriber runs before the page is rendered, so a new user never sees the previous user's drafts.
access.subscribe((current) => {
  const name = current.kind === "open" ? current.session.user?.name : undefined;
  if (name !== undefined && owner !== undefined && name !== owner) discardDrafts();
  owner = name ?? owner;
});

export function useDrafts(): ReadonlyMap<Key, Draft> {
  return kept.value;
}

export function unsavedKeys(): Key[] {
  return [...kept.value].flatMap(([key, draft]) => (isChanged(draft) ? [key] : []));
}

/** Whether there are drafts that a login of this user would discard. */
export function hasDraftsOfOther(name: string): boolean {
  return owner !== undefined && name !== owner && unsavedKeys().length > 0;
}

export function discardDrafts(): void {
  kept.value = new Map();
}

/** Returns the draft of a key and its setter. An unchanged draft is dropped when the component unmounts. */
export function useDraft(key: Key): readonly [Draft | undefined, SetDraft] {
  const user = owner;
  const set: SetDraft = (next) => {
    // A save may finish after another user has logged in. It must not touch that user's drafts.
    if (user !== undefined && user !== owner) return undefined;
    const drafts = new Map(kept.peek());
    const draft = typeof next === "function" ? next(drafts.get(key)) : next;
    if (draft === undefined) drafts.delete(key);
    else drafts.set(key, draft);
    kept.value = drafts;
    return draft;
  };
  useLayoutEffect(() => () => void set((now) => (now && isChanged(now) ? now : undefined)), [key]);
  return [kept.value.get(key), set];
}

/** Returns the draft to keep after a successful save: undefined, unless the user has typed more in the meantime. */
export function afterSave(draft: Draft | undefined, saved: Entry): Draft | undefined {
  const rest = draft && { ...draft, seen: saved, sent: undefined };
  return rest && isChanged(rest) ? rest : undefined;
}

export function draftOf(seen: Entry): Draft {
  return { seen, ...typed(seen.value, formatOf(seen.value) === "hex" ? "hex" : "text")! };
}

/** Converts bytes to the editor's text in `format`. Returns undefined for "text" if the bytes are not UTF-8. */
export function typed(bytes: Uint8Array, format: Draft["format"]): Pick<Draft, "format" | "text"> | undefined {
  const text = format === "hex" ? hexLines(bytes).join("\n") : decodeUtf8(bytes);
  return text === undefined ? undefined : { format, text };
}

/** Returns the value that a draft would save, or undefined if its hex digits are incomplete or invalid. */
export function draftBytes(draft: Draft): Uint8Array | undefined {
  if (!encoded.has(draft))
    encoded.set(draft, draft.format === "hex" ? parseHex(draft.text) : encoder.encode(draft.text));
  return encoded.get(draft);
}

export function isChanged(draft: Draft): boolean {
  const bytes = draftBytes(draft);
  // A save with an unknown outcome may have changed the key, so even a draft with the original value counts as unsaved.
  if (bytes === undefined || draft.sent !== undefined) return true;
  if (draft.seen !== undefined) return !equalBytes(bytes, draft.seen.value);
  return bytes.length > 0 || draft.name !== draft.suggested || Boolean(draft.ttl);
}
