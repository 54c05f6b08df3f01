import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { GrpcServer, Metadata, Router } from "@quorate/grpc";
import { get, LabCluster, put } from "@quorate/harness";
import { KVService, newExportTraceServiceResponse, newWatchRequest, TraceService, WatchService } from "@quorate/proto";
import { freePort, request } from "@quorate/testkit";

const TRACE = "0af7651916cd43dd8448eb211c80319c";
const CALLER = "b7ad6b7169203331";
const TRACED = { metadata: Metadata.of([["traceparent", `00-${TRACE}-${CALLER}-01`]]) };

/** A collector that records the spans it receives. */
async function startCollector() {
  const exports = [];
  const router = new Router();
  router.handle(TraceService.export, (exported, call) => {
    exports.push(exported);
    call.respond(newExportTraceServiceResponse());
  });
  const server = new GrpcServer({ router });
  const { port } = await server.listen(0, "127.0.0.1");
  return { port, exports, close: () => server.close(0) };
}

function textsOf(attributes) {
  return Object.fromEntries(attributes.map(({ key, value }) => [key, value.value.value]));
}

/** A span's name and the properties that the test checks. */
function described({ name, kind, parentSpanId, status, attributes }, names) {
  const parent = parentSpanId.toHex();
  return { name, kind, parent: names.get(parent) ?? parent, ...(status && { status }), ...textsOf(attributes) };
}

function flags(port, ...more) {
  const own = ["--experimental-enable-distributed-tracing", `--distributed-tracing-address=127.0.0.1:${port}`];
  return [...own, "--distributed-tracing-instance-id=one", ...more];
}

describe("server/observe/spans/node-tracing", () => {
  let collector: Awaited<ReturnType<typeof startCollector>>;
  before(async () => {
    collector = await startCollector();
  });
  after(() => collector.close());

  it("exports the calls that their callers sample, with their waits", async () => {
    const cluster = await LabCluster.start({ mode: "inside", size: 1, flags: flags(collector.port) });
    const [member] = cluster.members;
    const { client } = member;
    await client.ok(KVService.put, put("a", "not traced"));
    assert.equal((await client.call(KVService.put, put("a", "1"), TRACED)).status.code, 0);
    assert.equal((await client.call(KVService.range, get("a"), TRACED)).status.code, 0);
    assert.equal((await client.call(KVService.put, put("", "1"), TRACED)).status.code, 3);
    const watch = client.stream(WatchService.watch, TRACED.metadata);
    watch.call.write(newWatchRequest());
    await cluster.stop();
    const [{ resource, scopeSpans }, ...others] = collector.exports.flatMap(({ resourceSpans }) => resourceSpans);
    assert.deepEqual(others, []);
    assert.deepEqual(textsOf(resource.attributes), { "service.name": "etcd", "service.instance.id": "one" });
    const { spans } = scopeSpans[0];
    const names = new Map(spans.map(({ spanId, name }) => [spanId.toHex(), name]));
    const call = (service, method, code) => ({
      ...{ name: `etcdserverpb.${service}/${method}`, kind: 2, parent: CALLER },
      ...{ "rpc.system.name": "grpc", "rpc.method": `etcdserverpb.${service}/${method}` },
      ...{ "client.address": "127.0.0.1", "rpc.response.status_code": code },
    });
    assert.deepEqual(
      spans.filter(({ name }) => !name.endsWith("Watch")).map((span) => described(span, names)),
      [
        { name: "propose", kind: 1, parent: "etcdserverpb.KV/Put" },
        call("KV", "Put", "OK"),
        { name: "read index", kind: 1, parent: "etcdserverpb.KV/Range" },
        call("KV", "Range", "OK"),
        call("KV", "Put", "INVALID_ARGUMENT"),
      ],
    );
    assert.ok(names.has(spans.find(({ name }) => name.endsWith("Watch")).spanId.toHex()));
    for (const span of spans) {
      assert.equal(span.traceId.toHex(), TRACE);
      assert.ok(span.startTimeUnixNano <= span.endTimeUnixNano);
    }
  });

  it("traces calls by itself at the given rate, and counts the spans lost while the collector is down", async () => {
    const all = flags(await freePort(), "--distributed-tracing-sampling-rate=1000000");
    const cluster = await LabCluster.start({ mode: "inside", size: 1, flags: all });
    const [member] = cluster.members;
    // A put has two spans, and a batch is full at 512 of them.
    const puts = Array.from({ length: 300 }, (_, i) => member.client.ok(KVService.put, put(`${i}`, "")));
    await Promise.all(puts);
    await cluster.wait("lost spans are counted", async () => {
      const { body } = await request(member.place.clientPort, "GET", "/metrics");
      return Number(/^quorate_tracing_spans_dropped_total (\d+)$/m.exec(body)?.[1]) >= 512 || undefined;
    });
    assert.match(member.log, /cannot send traces to the collector/);
    const { body } = await request(member.place.clientPort, "GET", "/metrics");
    assert.match(body, /^quorate_server_problem\{kind="tracing"\} 1$/m);
    await cluster.stop();
  });
});
