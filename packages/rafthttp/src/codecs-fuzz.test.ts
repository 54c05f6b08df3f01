import { describe, it } from "node:test";
import { MessageType, newEntry, newMessage } from "@quorate/proto";
import { fuzz } from "@quorate/testkit";
import { RafthttpError } from "./errors.ts";
import { createMessageDecoder, createMessageEncoder, type StreamEncoder } from "./message-codec.ts";
import { createMsgAppV2Decoder, createMsgAppV2Encoder } from "./msgapp-v2-codec.ts";
import { OutputBuffer } from "./output-buffer.ts";

const CHUNK_BYTES = 29;

/** An append, a link heartbeat, and an append that continues the first. */
function stream(encoder: StreamEncoder, entryCount: number, entryBytes: number): Uint8Array {
  const out = new OutputBuffer();
  for (const index of [5, undefined, 5 + entryCount]) {
    const entries = Array.from({ length: entryCount }, (_, i) =>
      newEntry({ term: 2, index: (index ?? 0) + i + 1, data: new Uint8Array(entryBytes).fill(7) }),
    );
    const append = { type: MessageType.MsgApp, from: 1n, to: 2n, term: 2, logTerm: 2, entries, commit: 4 };
    encoder.encode(out, index === undefined ? undefined : newMessage({ ...append, index }));
  }
  return out.take();
}

describe("rafthttp/codecs-fuzz", () => {
  for (const [name, encoder, newDecoder] of [
    ["message", createMessageEncoder, () => createMessageDecoder()],
    ["msgapp", createMsgAppV2Encoder, () => createMsgAppV2Decoder({ local: 2n, remote: 1n })],
  ] as const) {
    it(`reads or refuses any ${name} stream`, () => {
      fuzz("codecs-fuzz", {
        samples: [stream(encoder(), 2, 5), stream(encoder(), 0, 0)],
        shapes: [(size) => stream(encoder(), 1, size / 2), (size) => stream(encoder(), size / 32, 1)],
        parse: (bytes) => {
          const decoder = newDecoder();
          for (let at = 0; at < bytes.length; at += CHUNK_BYTES) decoder.push(bytes.subarray(at, at + CHUNK_BYTES));
        },
        isRefusal: (error) => error instanceof RafthttpError,
      });
    });
  }
});
