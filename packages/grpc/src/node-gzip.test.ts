import assert from "node:assert/strict";
import { once } from "node:events";
import * as http2 from "node:http2";
import { describe, it, type TestContext } from "node:test";
import { gunzipSync, gzipSync } from "node:zlib";
import { Client, credentials, type ServiceError } from "@grpc/grpc-js";
import { bytesMethod, Router } from "./index.ts";
import { HOST, serve } from "./testing/node-loopback.ts";

const MAX_BYTES = 100_000;
const ECHO = bytesMethod("/test.T/Echo", { isClientStreaming: false, isServerStreaming: false });
const FAIL = bytesMethod("/test.T/Fail", { isClientStreaming: false, isServerStreaming: false });
const BIDI = bytesMethod("/test.T/Bidi", { isClientStreaming: true, isServerStreaming: true });

type Answer = {
  readonly encoding: string | undefined;
  readonly status: string;
  /** The compressed flag of each message, and what it says. */
  readonly messages: readonly { readonly flag: number; readonly bytes: Buffer }[];
};

async function start(t: TestContext) {
  const router = new Router()
    .handle(ECHO, (request, call) => call.respond(request))
    .handle(FAIL, (_request, call) => call.fail(11, "no"))
    .handleStream(BIDI, (call) => {
      call.onMessage = (bytes) => void call.write(bytes.slice());
      call.onEnd = () => call.end();
    });
  const { port } = await serve(t, { router, maxReceiveBytes: MAX_BYTES });
  const session = http2.connect(`http://${HOST}:${port}`);
  t.after(() => session.destroy());
  const ask = async (path: string, encoding: string | undefined, ...frames: Buffer[]): Promise<Answer> => {
    const headers = { ":method": "POST", ":path": path, "content-type": "application/grpc", te: "trailers" };
    const stream = session.request(encoding === undefined ? headers : { ...headers, "grpc-encoding": encoding });
    let head: http2.IncomingHttpHeaders = {};
    let trailers: http2.IncomingHttpHeaders = {};
    stream.on("response", (fields) => {
      head = fields;
    });
    stream.on("trailers", (fields: http2.IncomingHttpHeaders) => {
      trailers = fields;
    });
    const parts: Buffer[] = [];
    stream.on("data", (part: Buffer) => parts.push(part));
    stream.end(Buffer.concat(frames));
    await once(stream, "close");
    const fields = { ...head, ...trailers };
    const status = `${String(fields["grpc-status"])} ${String(fields["grpc-message"] ?? "")}`.trim();
    return {
      encoding: head["grpc-encoding"] as string | undefined,
      status,
      messages: messagesOf(Buffer.concat(parts)),
    };
  };
  return { port, ask };
}

function messagesOf(body: Buffer): Answer["messages"] {
  const messages = [];
  for (let at = 0; at < body.length;) {
    const end = at + 5 + body.readUInt32BE(at + 1);
    const bytes = body.subarray(at + 5, end);
    messages.push({ flag: body[at]!, bytes: body[at] === 1 ? gunzipSync(bytes) : bytes });
    at = end;
  }
  return messages;
}

function message(flag: number, bytes: Uint8Array): Buffer {
  const out = Buffer.alloc(5 + bytes.length);
  out[0] = flag;
  out.writeUInt32BE(bytes.length, 1);
  out.set(bytes, 5);
  return out;
}

const HELLO = Buffer.from("hello, hello, hello");
const ZIPPED = gzipSync(HELLO);

/** `ZIPPED` with two of its bytes changed. */
function damaged(at: number): Buffer {
  const bytes = Buffer.from(ZIPPED);
  bytes[at] = 0xff;
  bytes[at + 1] = 0xff;
  return bytes;
}

describe("grpc/node-gzip", () => {
  it("compresses the responses to compressed requests, as grpc-go does", async (t) => {
    const { ask } = await start(t);
    const hello = { encoding: "gzip", status: "0", messages: [{ flag: 1, bytes: HELLO }] };
    assert.deepEqual(await ask(ECHO.path, "gzip", message(1, ZIPPED)), hello);
    assert.deepEqual(await ask(ECHO.path, "gzip", message(0, HELLO)), hello);
    const twoParts = Buffer.concat([gzipSync(HELLO.subarray(0, 3)), gzipSync(HELLO.subarray(3))]);
    assert.deepEqual(await ask(ECHO.path, "gzip", message(1, twoParts)), hello);
    const nothing = await ask(ECHO.path, "gzip", message(1, gzipSync(Buffer.alloc(0))));
    assert.deepEqual(nothing.messages, [{ flag: 0, bytes: Buffer.alloc(0) }]);
    assert.deepEqual(await ask(FAIL.path, "gzip", message(1, ZIPPED)), {
      encoding: undefined,
      status: "11 no",
      messages: [],
    });
    const plain = { encoding: undefined, status: "0", messages: [{ flag: 0, bytes: HELLO }] };
    assert.deepEqual(await ask(ECHO.path, "identity", message(0, HELLO)), plain);
  });

  it("keeps the order of a stream's messages, large and small, compressed or not", async (t) => {
    const { ask } = await start(t);
    const sent = Array.from({ length: 40 }, (_, n) => Buffer.alloc(n % 3 === 0 ? 90_000 : n, n));
    const frames = sent.map((bytes, n) => (n % 4 === 0 ? message(0, bytes) : message(1, gzipSync(bytes))));
    const { status, messages } = await ask(BIDI.path, "gzip", ...frames);
    assert.equal(status, "0");
    assert.deepEqual(
      messages.map(({ bytes }) => bytes),
      sent,
    );
  });

  it("reports invalid messages with grpc-go's errors, and never inflates beyond the limit", async (t) => {
    const { ask } = await start(t);
    const bomb = gzipSync(Buffer.alloc(50_000_000));
    assert.ok(bomb.length < MAX_BYTES);
    const opens = "13 grpc: failed to decompress the message:";
    const reads = "13 grpc: failed to read decompressed data:";
    for (const [encoding, bytes, status] of [
      ["gzip", Buffer.alloc(0), `${opens} EOF`],
      ["gzip", ZIPPED.subarray(0, 5), `${opens} unexpected EOF`],
      ["gzip", Buffer.alloc(20, 7), `${opens} gzip: invalid header`],
      ["gzip", ZIPPED.subarray(0, -9), `${reads} unexpected EOF`],
      ["gzip", damaged(ZIPPED.length - 7), `${reads} gzip: invalid checksum`],
      ["gzip", damaged(10), `${reads} flate: corrupt input`],
      ["gzip", bomb, `8 grpc: received message after decompression larger than max ${MAX_BYTES}`],
      ["br", ZIPPED, '12 grpc: Decompressor is not installed for grpc-encoding "br"'],
      [undefined, ZIPPED, "13 grpc: compressed flag set with identity or empty encoding"],
    ] as const) {
      assert.equal((await ask(ECHO.path, encoding, message(1, bytes))).status, status);
      assert.equal((await ask(BIDI.path, encoding, message(1, bytes))).status, status);
    }
  });

  it("serves grpc-js with compression on", async (t) => {
    const { port } = await start(t);
    const client = new Client(`${HOST}:${port}`, credentials.createInsecure(), {
      "grpc.default_compression_algorithm": 2,
    });
    t.after(() => client.close());
    const same = (bytes: Buffer): Buffer => bytes;
    const answers = await Promise.all(
      Array.from({ length: 300 }, (_, n) => {
        const request = Buffer.alloc(n * 100, n);
        return new Promise<boolean>((resolve) => {
          const done = (error: ServiceError | null, response?: Buffer): void =>
            resolve(error === null && response?.equals(request) === true);
          client.makeUnaryRequest(ECHO.path, same, same, request, done);
        });
      }),
    );
    assert.ok(answers.every(Boolean));
  });
});
