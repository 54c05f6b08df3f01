import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MAX_COLUMNS, TRACE_HEADER, traceLine } from "./columns.ts";

describe("sim/columns", () => {
  it("puts time, lane, kind and text under their names", () => {
    const line = traceLine({ ms: 12345.678901, lane: "m1", kind: "send", text: "MsgApp to m2" });
    assert.equal(line, "      12.345679 m1   send      MsgApp to m2");
    assert.equal(line.indexOf("MsgApp"), TRACE_HEADER.indexOf("text"));
    assert.equal(line.indexOf("send"), TRACE_HEADER.indexOf("kind"));
    assert.equal(line.indexOf("m1"), TRACE_HEADER.indexOf("lane"));
  });

  it("elides the middle of a long text and keeps both ends", () => {
    const line = traceLine({ ms: 1, lane: "c12", kind: "return", text: `begin${"x".repeat(500)}end` });
    assert.equal(line.length, MAX_COLUMNS);
    assert.match(line, /begin.*\.\.\..*end$/);
  });

  it("never breaks a line nor lets a control character through", () => {
    const line = traceLine({ ms: 1, lane: "m1", kind: "call", text: "put a\nb\u001b[31m" });
    assert.match(line, /put a\\x0ab\\x1b\[31m$/);
  });
});
