/** The cost of a peer's input follows the bytes, however they are split. */
import { Readable } from "node:stream";
import { describe, it } from "node:test";
import { concatBytes } from "@quorate/base";
import { entryBatches, MessageType, newEntry, newMessage, readEntryBatch } from "@quorate/proto";
import { checkChunking } from "@quorate/testkit";
import { createMessageDecoder, createMessageEncoder } from "./message-codec.ts";
import { createMsgAppV2Decoder, createMsgAppV2Encoder } from "./msgapp-v2-codec.ts";
import { arrivals } from "./node-arrivals.ts";
import { OutputBuffer } from "./output-buffer.ts";

const FILE = "rafthttp/src/node-chunking";

describe("rafthttp/node-chunking", () => {
  for (const [name, newEncoder, newDecoder] of [
    ["the message stream", createMessageEncoder, createMessageDecoder],
    ["the stream of appends", createMsgAppV2Encoder, () => createMsgAppV2Decoder({ local: 1n, remote: 2n })],
  ]) {
    it(name, () =>
      checkChunking(FILE, async (splitter, payload) => {
        const entries = [payload.subarray(0, 9), payload.subarray(9)].map((data, i) =>
          newEntry({ index: i + 1, data }),
        );
        const [out, decoder, received] = [new OutputBuffer(), newDecoder(), []];
        newEncoder().encode(out, newMessage({ type: MessageType.MsgApp, entries }));
        await splitter.feed(out.take(), (piece) => received.push(...decoder.push(piece)));
        // The WAL gets the encoded entries as the decoder has recorded them.
        const stored = entryBatches(received[0].entries).flatMap((batch) => readEntryBatch(batch, 0, batch.count));
        return concatBytes(stored.map(({ data }) => data));
      }),
    );
  }

  it("a request body whose reader waits for the disk", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const request = new Readable({ read() {} });
      const batches = arrivals(request, 600_000);
      const first = batches.next();
      await splitter.feed(payload, (piece) => request.push(piece));
      request.push(null);
      const received = [(await first).value];
      for await (const batch of batches) received.push(batch);
      return concatBytes(received.flat());
    }));
});
