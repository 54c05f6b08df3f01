import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { bytesFromLatin1, StatusCode } from "@quorate/base";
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

type Lab = { readonly lab: ServiceLab; readonly server: SingleMember };

async function start(t: TestContext, valueBytes: number, maxRequestBytes = 20_000): Promise<Lab> {
  const server = new SingleMember({ limits: { maxRequestBytes } });
  for (let i = 0; i < KEYS; i++) await server.put(`k${String(i).padStart(4, "0")}`, "x".repeat(valueBytes));
  assert.equal(server.machine.parts.store.currentRev, KEYS + 1);
  return { server, lab: new ServiceLab(t, server, [new KvService(server)]) };
}

type Stream = LabCall<RangeRequest, { rangeResponse: RangeResponse | undefined }>;

function open(lab: ServiceLab, request: Partial<RangeRequest>): Stream {
  const stream = lab.send(Methods.rangeStream, newRangeRequest(request));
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
  it("bounds a piece whose values are much larger than those before it", async (t) => {
    const { lab, server } = await start(t, 1, 1536 * 1024);
    for (let i = 0; i < 40; i++) await server.put(`l${10 + i}`, "x".repeat(1024 * 1024));
    const stream = open(lab, ALL);
    await until(() => stream.messages.at(-1)?.rangeResponse?.header !== undefined, "the last piece");
    const large = stream.messages.map(({ rangeResponse }) => rangeResponse?.kvs.filter((kv) => kv.value.length > 1));
    assert.equal(Math.max(...large.map((kvs) => kvs?.length ?? 0)), 16);
    assert.deepEqual(
      merge(stream).kvs.map(({ modRevision }) => modRevision),
      Array.from({ length: KEYS + 40 }, (_, i) => i + 2),
    );
  });

  it("streams the same result as Range for any request", async (t) => {
    const { lab } = await start(t, 300);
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
  });

  it("refuses orders and filters, and revisions that a range refuses", async (t) => {
    const { lab } = await start(t, 1);
    const failures: [Partial<RangeRequest>, string][] = [
      [{}, `${StatusCode.InvalidArgument} etcdserver: key is not provided`],
      [
        { ...ALL, sortOrder: SortOrder.DESCEND },
        `${StatusCode.Unimplemented} RangeStream does not support custom sort orders`,
      ],
      [
        { ...ALL, sortTarget: SortTarget.MOD, sortOrder: SortOrder.ASCEND },
        `${StatusCode.Unimplemented} RangeStream does not support custom sort orders`,
      ],
      [{ ...ALL, minModRevision: 1 }, `${StatusCode.Unimplemented} RangeStream does not support revision filters`],
      [{ ...ALL, revision: 9999 }, `${StatusCode.OutOfRange} etcdserver: mvcc: required revision is a future revision`],
    ];
    for (const [request, expected] of failures) {
      const { code, message } = await open(lab, request).ended;
      assert.equal(`${code} ${message}`, expected);
    }
  });

  it("fails if its revision is compacted during the stream", async (t) => {
    const { lab } = await start(t, 10_000);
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
  });

  it("sorts a result of one piece by a target without an order, as Range does", async (t) => {
    const { lab, server } = await start(t, 1);
    await server.put("k0001", "z");
    const intervals = [{ rangeEnd: bytes("k0010") }, { rangeEnd: bytes("k0005"), keysOnly: true }, { limit: 10 }];
    for (const sortTarget of [SortTarget.MOD, SortTarget.VERSION, SortTarget.VALUE]) {
      for (const interval of intervals) {
        const request = { ...ALL, ...interval, sortTarget };
        const stream = open(lab, request);
        await stream.ended;
        assert.notDeepEqual(merge(stream).kvs[1].key, bytes("k0001"));
        assert.deepEqual(merge(stream), await lab.ok(Methods.range, newRangeRequest(request)));
      }
    }
  });

  for (const serializable of [false, true]) {
    it(`waits for a read index while the member is behind, with serializable=${serializable}`, async (t) => {
      const { lab, server } = await start(t, 1);
      const reads = [];
      server.serving = { state: "behind", forwardsRenewals: true };
      server.confirmRead = (confirmed) => reads.push(confirmed);
      const request = newRangeRequest({ key: bytes("new"), serializable });
      const send = (front) => lab.send(Methods.rangeStream, request, { origin: { front, address: "", port: 0 } });
      const [waiting, cancelled] = [send("grpc"), send("grpc")];
      assert.match((await send("json").ended).message, /catching up/);
      assert.equal(reads.length, 2);
      cancelled.cancel();
      for (const confirmed of reads.splice(0)) confirmed("Timeout");
      assert.deepEqual([reads.length, waiting.messages], [1, []]);
      await server.put("new", "v");
      reads.pop()(undefined);
      await waiting.ended;
      assert.equal(merge(waiting).count, 1);

      // A member that is cut off opens again, and then its reads time out as usual.
      const cutOff = send("grpc");
      server.serving = { state: "serving" };
      reads.pop()("Timeout");
      assert.match((await cutOff.ended).message, /timed out/);
    });
  }

  it("sends several pieces in the order of keys, for a sort target without an order", async (t) => {
    const { lab, server } = await start(t, 1);
    await server.put("k0001", "newest");
    const streams = [open(lab, ALL), open(lab, { ...ALL, sortTarget: SortTarget.MOD })];
    await until(() => streams.every(({ messages }) => messages.at(-1)?.rangeResponse?.header), "the last pieces");
    assert.equal(merge(streams[1]).kvs.length, KEYS);
    assert.deepEqual(merge(streams[1]), merge(streams[0]));
  });
});
