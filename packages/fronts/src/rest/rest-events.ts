/**
 * Formats watch responses as server-sent events. A reconnecting client resumes after the last event ID that it saw.
 * Only the last event of a revision has an ID, so a client that received half a revision receives all of it again.
 */

import { concatBytes } from "@quorate/base";
import { EventType, encodeKeyValue, encodeUtf8, type KeyValue, type WatchResponse } from "@quorate/proto";
import { JsonPrinter, jsonMessage } from "@quorate/protojson";

const EVENT_END: Uint8Array = encodeUtf8("\n\n");
const VALUE_HEAD: Uint8Array = encodeUtf8("event: put\ndata: ");

/** Tells the client to discard its cached values. The data is `{}` because browsers ignore an event without data. */
export const RESET_EVENT: Uint8Array = encodeUtf8("event: reset\ndata: {}\n\n");

/** Encodes the current values as put events without event IDs. */
export function* encodeValues(kvs: readonly KeyValue[]): Generator<Uint8Array, void> {
  for (const kv of kvs) yield concatBytes([VALUE_HEAD, jsonOf(kv), EVENT_END]);
}

/** Marks the end of the current values, which were read at `revision`. */
export function syncedEvent(revision: number): Uint8Array {
  return encodeUtf8(`event: synced\nid: ${revision}\ndata: {"revision":"${revision}"}\n\n`);
}

export function quorumEvent(isLost: boolean): Uint8Array {
  return encodeUtf8(`event: ${isLost ? "quorum-lost" : "quorum-restored"}\ndata: {}\n\n`);
}

/** Encodes each event of a watch response. In a fragment, the last revision may continue in the next response. */
export function* encodeEvents({
  events,
  fragment,
}: Pick<WatchResponse, "events" | "fragment">): Generator<Uint8Array, void> {
  for (const [i, event] of events.entries()) {
    const revision = event.kv?.modRevision;
    const next = events[i + 1];
    const continues = next === undefined ? fragment : next.kv?.modRevision === revision;
    const id = continues ? "" : `id: ${revision}\n`;
    const head = encodeUtf8(`event: ${event.type === EventType.DELETE ? "delete" : "put"}\n${id}data: `);
    yield concatBytes([head, jsonOf(event.kv), EVENT_END]);
  }
}

/** An id without an event: tells the client to resume after `revision`. */
export function resumeId(revision: number): Uint8Array {
  return encodeUtf8(`id: ${revision}\n\n`);
}

/**
 * Reports that the requested revision was compacted. The event's ID makes the client reconnect at the oldest remaining
 * revision. If `restarts` is true, the ID is empty instead. That clears Last-Event-ID, so the client starts over by
 * reading the current values.
 */
export function compactedEvent(compactRevision: number, restarts: boolean): Uint8Array {
  const data = `{"compact_revision":"${compactRevision}"}`;
  return encodeUtf8(`event: compacted\nid: ${restarts ? "" : compactRevision - 1}\ndata: ${data}\n\n`);
}

function jsonOf(kv: KeyValue | undefined): Uint8Array {
  if (kv === undefined) return encodeUtf8("{}");
  const wire = encodeKeyValue(kv);
  const response = new JsonPrinter(jsonMessage("KeyValue"), wire.length, { hasText: true });
  response.push(wire);
  return response.next(Number.POSITIVE_INFINITY);
}
