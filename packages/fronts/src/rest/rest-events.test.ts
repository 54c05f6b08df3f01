import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EventType, encodeUtf8, newEvent, newKeyValue } from "@quorate/proto";
import { encodeEvents } from "./rest-events.ts";

const eventOf = (key, modRevision, type = EventType.PUT) =>
  newEvent({ type, kv: newKeyValue({ key: encodeUtf8(key), modRevision }) });

describe("fronts/rest/rest-events", () => {
  it("puts the id on the last event of a revision, so that no client resumes inside one", () => {
    const events = [eventOf("a", 5), eventOf("b", 5, EventType.DELETE), eventOf("c", 6)];
    const text = Buffer.concat([...encodeEvents({ events })]).toString();
    const data = (key, revision) => `data: {"key":"${key}","mod_revision":"${revision}"}`;
    const blocks = [
      ["event: put", data("a", 5)],
      ["event: delete", "id: 5", data("b", 5)],
      ["event: put", "id: 6", data("c", 6)],
    ];
    assert.equal(text, blocks.map((block) => `${block.join("\n")}\n\n`).join(""));
  });

  it("omits the id of a revision that continues in the next fragment", () => {
    const pieces = [...encodeEvents({ events: [eventOf("a", 5), eventOf("b", 6)], fragment: true })];
    assert.deepEqual(
      Buffer.concat(pieces)
        .toString()
        .match(/^id: .*/gm),
      ["id: 5"],
    );
  });
});
