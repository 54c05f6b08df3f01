import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { it } from "node:test";
import { listenOnLoopback } from "@quorate/testkit";
import { readDirectly } from "./direct-read.ts";

it("base/direct-read gives all of a socket in order, nothing while it is paused, and then its end", async (t) => {
  const sent = Buffer.from(Uint32Array.from({ length: 1 << 20 }, (_, i) => i).buffer);
  const server = createServer((peer) => peer.end(sent));
  t.after(() => server.close());
  const socket = connect(await listenOnLoopback(server), "127.0.0.1");
  const chunks: Buffer[] = [];
  let throughStream = 0;
  socket.on("data", () => throughStream++);
  readDirectly(socket, (chunk: Buffer) => {
    assert.ok(!socket.isPaused());
    if (chunks.push(chunk) % 3 !== 0) return;
    socket.pause();
    setImmediate(() => socket.resume());
  });
  await once(socket, "end");
  assert.ok(Buffer.concat(chunks).equals(sent));
  assert.ok(throughStream < chunks.length);
});
