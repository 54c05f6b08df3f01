import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, StatusCode } from "@quorate/base";
import { NOBODY } from "@quorate/host";
import {
  encodeRangeResponse,
  KVService as Methods,
  newPutRequest,
  newRangeRequest,
  type RangeRequest,
  type RangeResponse,
  SortOrder,
  SortTarget,
} from "@quorate/proto";
import { until } from "@quorate/testkit";
import { ServiceLab, SingleMember } from "../testing/index.ts";
import type { LabCall } from "../testing/lab-call.ts";
import { KvService } from "./kv-service.ts";

const bytes = bytesFromLatin1;
const KEYS = 500;
const ALL = { key: bytes("\0"), rangeEnd: bytes("\0") };

async function start(valueBytes: number, maxRequestBytes = 20_000): Promise<{ lab: ServiceLab; server: SingleMember }> {
  const server = new SingleMember({ limits: { maxRequestBytes } });
  const service = new KvService(server);
  const value = new Uint8Array(valueBytes).fill(7);
  for (let i = 0; i < KEYS; i++) {
    const key = bytes(`k${String(i).padStart(4, "0")}`);
    await new Promise<void>((done) => {
      server.propose(NOBODY, { kind: "put", value: newPutRequest({ key, value }) }, () => done());
    });
  }
  assert.equal(server.machine.parts.store.currentRev, KEYS + 1);
  return { server, lab: new ServiceLab(server, (registry) => service.register(registry)) };
}

type Stream = LabCall<RangeRequest, { rangeResponse: RangeResponse | undefined }>;

function open(lab: ServiceLab, request: Partial<RangeRequest>): Stream {
  const stream = lab.stream(Methods.rangeStream);
  stream.write(newRangeRequest(request));
  stream.endRequests();
  return stream;
}

/** All pieces as one response, as a client puts them together. */
function merge(stream: Stream): RangeResponse {
  const pieces = stream.messages.map(({ rangeResponse }) => rangeResponse);
  for (const piece of pieces.slice(0, -1))
    assert.deepEqual([piece?.header, piece?.more, piece?.count], [undefined, false, 0]);
  const last = pieces.at(-1);
  assert.ok(last !== undefined);
  return { ...last, kvs: pieces.flatMap((piece) => piece?.kvs ?? []) };
}

describe("api/kv-range-stream", () => {
  it("bounds a piece whose values are much larger than those before it", async () => {
    const { lab, server } = await start(1, 1536 * 1024);
    const value = new Uint8Array(1024 * 1024);
    for (let i = 0; i < 40; i++) {
      const put = newPutRequest({ key: bytes(`l${10 + i}`), value });
      await new Promise((done) => server.propose(NOBODY, { kind: "put", value: put }, done));
    }
    const stream = open(lab, ALL);
    await until(() => stream.messages.at(-1)?.rangeResponse?.header !== undefined, "the last piece");
    const large = stream.messages.map(({ rangeResponse }) => rangeResponse?.kvs.filter((kv) => kv.value.length > 1));
    assert.equal(Math.max(...large.map((kvs) => kvs?.length ?? 0)), 16);
    assert.deepEqual(
      merge(stream).kvs.map(({ modRevision }) => modRevision),
      Array.from({ length: KEYS + 40 }, (_, i) => i + 2),
    );
  });

  it("streams the same result as Range for any request", async () => {
    const { lab } = await start(300);
    const requests: Partial<RangeRequest>[] = [
      ALL,
      { ...ALL, serializable: true },
      { ...ALL, limit: 1 },
      { ...ALL, limit: 10 },
      { ...ALL, limit: 123 },
      { ...ALL, limit: KEYS },
      { ...ALL, revision: 200 },
      { ...ALL, keysOnly: true },
      { ...ALL, countOnly: true },
      { ...ALL, countOnly: true, limit: 3 },
      { key: bytes("k0100"), rangeEnd: bytes("k0350"), limit: 300 },
      { key: bytes("k0100") },
      { key: bytes("nothing") },
      { ...ALL, sortOrder: SortOrder.ASCEND },
    ];
    for (const request of requests) {
      const stream = open(lab, request);
      assert.equal((await stream.ended).code, StatusCode.OK);
      const whole = await lab.ok(Methods.range, newRangeRequest(request));
      assert.deepEqual(encodeRangeResponse(merge(stream)), encodeRangeResponse(whole));
      assert.equal(stream.messages.length === 1, whole.kvs.length <= 10);
    }
    lab.close();
  });

  it("refuses orders and filters, and revisions that a range refuses", async () => {
    const { lab } = await start(1);
    const failures: [Partial<RangeRequest>, string][] = [
      [{}, `${StatusCode.InvalidArgument} etcdserver: key is not provided`],
      [
        { ...ALL, sortOrder: SortOrder.DESCEND },
        `${StatusCode.Unimplemented} RangeStream does not support custom sort orders`,
      ],
      [
        { ...ALL, sortTarget: SortTarget.MOD },
        `${StatusCode.Unimplemented} RangeStream does not support custom sort orders`,
      ],
      [{ ...ALL, minModRevision: 1 }, `${StatusCode.Unimplemented} RangeStream does not support revision filters`],
      [{ ...ALL, revision: 9999 }, `${StatusCode.OutOfRange} etcdserver: mvcc: required revision is a future revision`],
    ];
    for (const [request, expected] of failures) {
      const { code, message } = await open(lab, request).ended;
      assert.equal(`${code} ${message}`, expected);
    }
    lab.close();
  });

  it("fails if its revision is compacted during the stream", async () => {
    const { lab } = await start(10_000);
    const stream = open(lab, ALL);
    stream.pause();
    await lab.ok(Methods.put, newPutRequest({ key: bytes("z") }));
    await lab.ok(Methods.compact, { revision: KEYS + 2, physical: false });
    stream.resume();
    const { code, message } = await stream.ended;
    assert.equal(
      `${code} ${message}`,
      `${StatusCode.OutOfRange} etcdserver: mvcc: required revision has been compacted`,
    );
    lab.close();
  });
});
