/** The cost of responses and files follows the bytes, however they are split. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, it } from "node:test";
import { KVService, MaintenanceService, newRangeRequest } from "@quorate/proto";
import { checkChunking, listenOnLoopback, tempFolder } from "@quorate/testkit";
import { saveSnapshot } from "./admin/node-save-snapshot.ts";
import { linesOf } from "./dump/lines.ts";
import { Feed } from "./feed.ts";
import { FetchChannel } from "./transport/fetch-channel.ts";
import { httpGet } from "./transport/node-http-get.ts";

const FILE = "client/src/node-chunking";

function channelWith(splitter, response) {
  const { next } = splitter.stream(Buffer.from(JSON.stringify(response)))[Symbol.asyncIterator]();
  const fetch = async () => ({ status: 200, body: { getReader: () => ({ read: next }) } });
  return new FetchChannel({ url: "http://127.0.0.1", fetch, onClosed() {} });
}

describe("client/node-chunking", () => {
  it("a response over fetch", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const channel = channelWith(splitter, { header: {}, kvs: [{ value: Buffer.from(payload).toString("base64") }] });
      const options = { headers: {}, timeoutMs: Number.POSITIVE_INFINITY };
      const { response } = await new Promise((done) =>
        channel.unary(KVService.range, newRangeRequest(), options, done),
      );
      return response.kvs[0].value;
    }));

  it("a stream over fetch", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const channel = channelWith(splitter, { result: { blob: Buffer.from(payload).toString("base64") } });
      const start = (onMessage, onEnd) => channel.stream(MaintenanceService.snapshot, {}, {}, { onMessage, onEnd });
      return (await new Promise(start)).blob;
    }));

  it("a response of an HTTP endpoint", (t) =>
    checkChunking(FILE, async (splitter, payload) => {
      const server = createServer();
      t.after(() => server.close());
      const reply = httpGet({ host: "127.0.0.1", port: await listenOnLoopback(server) }, "/", { timeoutMs: 600_000 });
      const [socket] = await once(server, "connection");
      await splitter.sendChunked(socket.resume(), "HTTP/1.1 200 OK", payload);
      return (await reply).body;
    }));

  it("a snapshot that is saved", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const path = join(tempFolder(), "snapshot");
      await saveSnapshot(
        path,
        splitter.stream(Buffer.concat([payload, createHash("sha256").update(payload).digest()])),
      );
      return readFileSync(path).subarray(0, -32);
    }));

  it("a line of a dump", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const { value } = await linesOf(splitter.stream(payload)).next();
      return Buffer.from(value.text);
    }));

  it("pauses a source of empty messages for a loop that waits", (t) => {
    const [feed, pause] = [new Feed(), t.mock.fn()];
    feed.attach({ pause });
    for (let i = 0; i < 20_000 && pause.mock.callCount() === 0; i++) feed.push({}, 0);
    assert.equal(pause.mock.callCount(), 1);
  });
});
