// @ts-nocheck: a test needs no annotations.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EventType, encodeUtf8, newEvent, newKeyValue } from "@quorate/proto";
import { piecesOf } from "./rest-events.ts";

const eventOf = (key, modRevision, type = EventType.PUT) =>
  newEvent({ type, kv: newKeyValue({ key: encodeUtf8(key), modRevision }) });

describe("fronts/rest/rest-events", () => {
  it("names a revision at its last event, so that nobody goes on in the middle of one", () => {
    const events = [eventOf("a", 5), eventOf("b", 5, EventType.DELETE), eventOf("c", 6)];
    const text = Buffer.concat([...piecesOf({ events })]).toString();
    const data = (key, revision) => `data: {"key":"${key}","mod_revision":"${revision}"}`;
    const blocks = [
      ["event: put", data("a", 5)],
      ["event: delete", "id: 5", data("b", 5)],
      ["event: put", "id: 6", data("c", 6)],
    ];
    assert.equal(text, blocks.map((block) => `${block.join("\n")}\n\n`).join(""));
  });

  it("does not name a revision that continues in the next fragment", () => {
    const pieces = [...piecesOf({ events: [eventOf("a", 5), eventOf("b", 6)], fragment: true })];
    assert.deepEqual(
      Buffer.concat(pieces)
        .toString()
        .match(/^id: .*/gm),
      ["id: 5"],
    );
  });
});
