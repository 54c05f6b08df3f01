/** How a replica treats its caller's buffers and signals, and the types that it returns. */
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { describe, it } from "node:test";
import { jsonCodec, memoryNetwork, memoryStorage, startReplica } from "../library.ts";

/** Takes the type that the DOM's `new Response(bytes)` requires. */
function sizeOfBody(body: ArrayBufferView<ArrayBuffer>): number {
  return body.byteLength;
}

describe("replicate/callers-values", () => {
  it("copies commands, leaves no listener, and gives bytes and a status that other APIs accept", async (t) => {
    const replica = await startReplica({
      id: 1,
      members: { 1: "http://127.0.0.1:1" },
      heartbeatMs: 5,
      storage: memoryStorage(),
      transport: memoryNetwork().transport,
      machine: {
        apply: (command) => sizeOfBody(command) * command[0]!,
        snapshot: () => new Uint8Array(0),
        restore: (bytes) => sizeOfBody(bytes),
        async restoreStream(chunks) {
          for await (const chunk of chunks) sizeOfBody(chunk);
        },
      },
    });
    t.after(() => replica.stop());
    const { signal } = new AbortController();
    const buffer = new Uint8Array(1);
    const numbers = [1, 2, 3, 4, 5];
    assert.deepEqual(await Promise.all(numbers.map((n) => replica.propose(buffer.fill(n), { signal }))), numbers);
    await replica.read({ signal });
    await assert.rejects(replica.removeMember(1, { signal }), (error) => JSON.stringify(error).includes("Refused"));
    assert.deepEqual(getEventListeners(signal, "abort"), []);
    assert.equal(JSON.parse(JSON.stringify(replica.status())).leader, 1);
    assert.equal(sizeOfBody(jsonCodec().encode(null)), 4);
  });
});
