/** Counts the events of watch responses without decoding them, so that the client is not what is measured. */
import { assert } from "@quorate/base";
import { Reader } from "@quorate/proto";
import { nestedNumber } from "./messages.ts";

/** Tags of WatchResponse on the wire. */
const CREATED = (3 << 3) | 0;
const CANCELED = (4 << 3) | 0;
const EVENTS = (11 << 3) | 2;
const VARINT = 0;
const LENGTH_DELIMITED = 2;
const EVENT_KV_FIELD = 2;
const EVENT_PREV_KV_FIELD = 3;
const MOD_REVISION_FIELD = 3;

/** Throws if an event is wrong. */
export type EventCheck = (event: Reader) => void;

/** Expects one event for each revision after `revision`, in order, each with an older prev_kv. */
export function checkUpdates(revision: number): EventCheck {
  let expected = revision;
  return (event) => {
    const current = nestedNumber(event, EVENT_KV_FIELD, MOD_REVISION_FIELD);
    const previous = nestedNumber(event, EVENT_PREV_KV_FIELD, MOD_REVISION_FIELD);
    if (current !== ++expected) throw new Error(`expected the event of revision ${expected}, got ${current}`);
    if (previous === undefined || previous >= expected) throw new Error(`revision ${expected} has no older prev_kv`);
  };
}

export class WatchTally {
  created = 0;
  events = 0;
  readonly #check: EventCheck | undefined;

  constructor(check?: EventCheck) {
    this.#check = check;
  }

  /**
   * Counts the message in `bytes` from `start` to `end`.
   * @throws Error if a watcher was cancelled.
   */
  add(bytes: Uint8Array, start: number, end: number): void {
    let at = start;
    while (at < end) {
      // Every tag of WatchResponse is one byte.
      const tag = bytes[at++] as number;
      let value = 0;
      let shift = 1;
      let byte: number;
      do {
        byte = bytes[at++] as number;
        value += (byte & 0x7f) * shift;
        shift *= 128;
      } while (byte >= 0x80);
      if (tag === EVENTS) {
        this.events++;
        this.#check?.(new Reader(bytes, at, at + value));
      } else if (tag === CREATED) this.created++;
      else if (tag === CANCELED) throw new Error("a watcher was cancelled");
      const type = tag & 7;
      assert(type === VARINT || type === LENGTH_DELIMITED, "WatchResponse has varints and messages only");
      if (type === LENGTH_DELIMITED) at += value;
    }
  }
}
