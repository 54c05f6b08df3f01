import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { headerPrinter } from "./node-header-printer.ts";

describe("server/listeners/node-header-printer", () => {
  it("prints fields in Go's format, without secrets", () => {
    const lines = [];
    const print = headerPrinter({ GODEBUG: "gctrace=0,http2debug=2" }, (line) => lines.push(line));
    print([
      { name: ":authority", value: "localhost:2379" },
      { name: "token", value: "abc.1" },
    ]);
    assert.deepEqual(lines, [
      'http2: decoded hpack field header field ":authority" = "localhost:2379"\n',
      'http2: decoded hpack field header field "token" = hidden\n',
    ]);
  });

  it("is off unless GODEBUG enables it", () => {
    assert.equal(headerPrinter({}), undefined);
    assert.equal(headerPrinter({ GODEBUG: "http2debug=1" }), undefined);
  });

  it("hides the gateway's credentials too, and escapes control characters", () => {
    const lines: string[] = [];
    const names = ["cookie", "grpc-metadata-token", "other"];
    const print = headerPrinter({ GODEBUG: "http2debug=2" }, (line) => lines.push(line.split(" = ")[1] ?? ""));
    print?.(names.map((name) => ({ name, value: "\u009b" })));
    assert.deepEqual(lines, ["hidden\n", "hidden\n", '"\\u009b"\n']);
  });
});
