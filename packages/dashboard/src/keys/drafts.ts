/**
 * What the user has typed and not saved. It outlives the editor, so neither another page of the dashboard nor a new
 * login loses it. It is only in memory, because values can be secrets; the browser asks before the tab is closed.
 * Drafts belong to a user name, and end when another user logs in. Those typed without auth go to the first user.
 */
import { signal } from "@preact/signals";
import { equalBytes } from "@quorate/base";
import type { Entry } from "@quorate/client";
import { useLayoutEffect } from "preact/hooks";
import { access } from "../frame/access.ts";
import type { Key } from "./intervals.ts";
import { formatOf, hexLines, parseHex, utf8Of } from "./value-text.ts";

export type Draft = {
  /** The version that the user started from; undefined for a new key. */
  readonly seen: Entry | undefined;
  readonly format: "text" | "hex";
  readonly text: string;
  /** The value of a save that may have been applied, or may still be. */
  readonly sent?: Uint8Array | undefined;
  /** The other fields of a new key, and the name that the form has suggested. */
  readonly name?: string;
  readonly ttl?: string;
  readonly suggested?: string;
};

/** Takes the next draft, or a function of the current one, and returns what is kept. */
export type SetDraft = (next: Draft | undefined | ((now: Draft | undefined) => Draft | undefined)) => Draft | undefined;

/** Where the draft of a new key is kept. No key is empty. */
export const NEW_KEY: Key = "";

const encoder = new TextEncoder();
const encoded = new WeakMap<Draft, Uint8Array | undefined>();
const kept = signal<ReadonlyMap<Key, Draft>>(new Map());
/** The last user who has logged in. */
let owner: string | undefined;

addEventListener("beforeunload", (event) => {
  if (unsavedKeys().length > 0) event.preventDefault();
});

// It runs before the next user's page is rendered.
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

/** A draft without a change ends with its editor. */
export function useDraft(key: Key): readonly [Draft | undefined, SetDraft] {
  const user = owner;
  const set: SetDraft = (next) => {
    // The response to a save can come after another user has logged in.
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

/** What is left of a draft once `saved` is stored: nothing, unless the user has typed more since. */
export function afterSave(draft: Draft | undefined, saved: Entry): Draft | undefined {
  const rest = draft && { ...draft, seen: saved, sent: undefined };
  return rest && isChanged(rest) ? rest : undefined;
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
  // After a save with an unknown outcome, even the old value may be a change.
  if (bytes === undefined || draft.sent !== undefined) return true;
  if (draft.seen !== undefined) return !equalBytes(bytes, draft.seen.value);
  return bytes.length > 0 || draft.name !== draft.suggested || Boolean(draft.ttl);
}
