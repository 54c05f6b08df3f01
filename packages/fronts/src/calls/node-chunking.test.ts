/** The cost of a request body follows the bytes, however they are split. */
import { describe, it } from "node:test";
import { nodeTimers as timers } from "@quorate/http";
import { checkChunking } from "@quorate/testkit";
import { StreamBodyReader, UnaryBodyReader } from "../json/json-body.ts";
import { BufferedBody } from "../rest/buffered-body.ts";

const FILE = "fronts/src/calls/node-chunking";
const DEPS = { stream: { pause() {}, resume() {}, abort() {} }, timers, maxJsonBytes: 2 ** 20, maxBytes: 2 ** 20 };

const asJsonStrings = (payload, pattern) => Buffer.from(Buffer.from(payload).toString().replace(pattern, '"$&"\n'));

describe("fronts/calls/node-chunking", () => {
  it("a stream of JSON requests for a paused call", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const received = [];
      const call = { isPaused: true, take: (json) => received.push(json.subarray(1, -1)) };
      const reader = new StreamBodyReader(call, DEPS);
      await splitter.feed(asJsonStrings(payload, /.{1,100}/g), reader.data);
      reader.end();
      await new Promise((takeEnd) => Object.assign(call, { isPaused: false, takeEnd }).onResume());
      return Buffer.concat(received);
    }));

  it("one JSON request", () =>
    checkChunking(FILE, async (splitter, payload) => {
      let received: Uint8Array;
      const call = { start: (_bytes, run) => run(), take: (json) => (received = json.subarray(1, -1)) };
      await splitter.feed(asJsonStrings(payload, /.+/).subarray(0, -1), new UnaryBodyReader(call, DEPS).data);
      return received;
    }));

  it("a value for /kv/", () =>
    checkChunking(FILE, async (splitter, payload) => {
      let received: Uint8Array;
      const reader = new BufferedBody({ ...DEPS, onBody: (body) => (received = body) });
      await splitter.feed(payload, reader.data);
      reader.end();
      return received;
    }));
});
