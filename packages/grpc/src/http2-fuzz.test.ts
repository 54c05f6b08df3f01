import { describe, it } from "node:test";
import { concatBytes } from "@quorate/base";
import { fuzz, repeated } from "@quorate/testkit";
import { HpackDecoder, HpackError } from "./hpack/decoder.ts";
import { HpackEncoder } from "./hpack/encoder.ts";
import { HeaderField } from "./hpack/header-field.ts";
import { Flag, FrameType } from "./http2/frame.ts";
import { DEFAULT_LIMITS } from "./http2/limits.ts";
import { BIDI, frame, RawClient, UNARY, uint32 } from "./testing/raw-client.ts";

const FIELDS = [
  new HeaderField("grpc-timeout", "5S"),
  new HeaderField("content-length", "8"),
  new HeaderField("token", "secret.1", true),
  new HeaderField("trace-bin", "AAEC"),
];
const MESSAGE = [0, 0, 0, 0, 3, 1, 2, 3];
const CHUNK_BYTES = 1_000;

function unaryCalls(count: number): Uint8Array {
  const client = new RawClient();
  const call = (id: number) => [
    frame(FrameType.Headers, Flag.EndHeaders, id, client.block(UNARY.path, FIELDS)),
    frame(FrameType.Data, Flag.EndStream, id, MESSAGE),
  ];
  return concatBytes(Array.from({ length: count }, (_, i) => call(2 * i + 1)).flat());
}

function streamWithEveryFrame(): Uint8Array {
  const block = new RawClient().block(BIDI.path);
  return concatBytes([
    frame(FrameType.Settings, 0, 0, [0, 4, 0, 0, 0, 9, 0, 1, 0, 0, 1, 0]),
    frame(FrameType.Headers, Flag.Priority, 1, [0, 0, 0, 0, 16, ...block.subarray(0, 5)]),
    frame(FrameType.Continuation, Flag.EndHeaders, 1, block.subarray(5)),
    frame(FrameType.Data, Flag.Padded, 1, [2, ...MESSAGE.slice(0, 6), 0, 0]),
    frame(FrameType.Data, 0, 1, MESSAGE.slice(6)),
    frame(FrameType.WindowUpdate, 0, 1, uint32(100)),
    frame(FrameType.Ping, 0, 0, MESSAGE),
    frame(FrameType.Priority, 0, 1, [0, 0, 0, 0, 1]),
    frame(FrameType.RstStream, 0, 1, uint32(8)),
    frame(FrameType.Goaway, 0, 0, [...uint32(0), ...uint32(0), 65]),
  ]);
}

function serve(bytes: Uint8Array): void {
  const client = new RawClient();
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
    client.send(bytes.subarray(at, at + CHUNK_BYTES));
    for (const call of client.calls.splice(0)) if (call.path === UNARY.path) call.respond(new Uint8Array(20));
    client.frames();
  }
  client.tick(60_000);
}

describe("grpc/http2-fuzz", () => {
  it("answers any frames, or closes the connection", () => {
    const open = frame(FrameType.Headers, Flag.EndHeaders, 1, new RawClient().block(BIDI.path));
    const longMessage = frame(FrameType.Data, 0, 1, [0, 0, 0x1f, 0, 0]);
    fuzz("http2-fuzz", {
      samples: [unaryCalls(3), streamWithEveryFrame()],
      shapes: [
        (size) => unaryCalls(size / 64),
        (size) => concatBytes([open, longMessage, repeated(frame(FrameType.Data, 0, 1, [7]), size)]),
        (size) => concatBytes([open, repeated(frame(FrameType.Data, 0, 1, MESSAGE), size)]),
      ],
      parse: serve,
      isRefusal: () => false,
    });
  });

  it("decodes or refuses any HPACK block", () => {
    const encoder = new HpackEncoder();
    // From RFC 7541, C.4.1: strings in Huffman code.
    const huffman = Buffer.from("828684418cf1e3c2e5f23a6ba0ab90f4ff", "hex");
    const twice = concatBytes([
      Uint8Array.of(0x3f, 0xe1, 0x1f),
      encoder.encode(FIELDS).slice(),
      encoder.encode(FIELDS),
    ]);
    fuzz("http2-fuzz", {
      samples: [huffman, twice],
      parse: (block) => {
        const decoder = new HpackDecoder({ tableBytes: 4_096, maxListBytes: DEFAULT_LIMITS.maxHeaderListBytes });
        for (let i = 0; i < 2; i++) decoder.decode(block, 0, block.length);
      },
      isRefusal: (error) => error instanceof HpackError,
    });
  });
});
