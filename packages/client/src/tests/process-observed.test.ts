/** What the client shows to tracing and metrics, and in which context it runs the user's callbacks. */
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, tracingChannel, unsubscribe } from "node:diagnostics_channel";
import { describe, it } from "node:test";
import { inspect } from "node:util";
import * as api from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { GrpcServer, Router } from "@quorate/grpc";
import { LabCluster, suiteCluster } from "@quorate/harness";
import { newExportTraceServiceResponse, TraceService } from "@quorate/proto";
import { freePort, waitUntil } from "@quorate/testkit";
import { Relay } from "../testing/node-relay.ts";
import { failsWith, fired, LONG, PATIENT_MS, SINGLE_FLAGS } from "../testing/node-suite.ts";
import { connect as connectWithFetch } from "../transport/fetch-connect.ts";
import { connect, createClient } from "../transport/node-connect.ts";

const PATIENT = { timeoutMs: PATIENT_MS, connectTimeoutMs: PATIENT_MS, sync: false };
const eventually = (what, check) => waitUntil(what, PATIENT_MS, () => check() || undefined);

/** Returns the events that have ended. Each has the steps that were published for it. */
function traced(t, name) {
  const [steps, ended] = [new Map(), []];
  const record = (step) => (event) => {
    steps.set(event, [...(steps.get(event) ?? []), step]);
    if (step === "asyncEnd") ended.push({ ...event, steps: steps.get(event).join() });
  };
  const handlers = Object.fromEntries(["start", "end", "error", "asyncStart", "asyncEnd"].map((s) => [s, record(s)]));
  tracingChannel(name).subscribe(handlers);
  t.after(() => tracingChannel(name).unsubscribe(handlers));
  return ended;
}

function published(t, name) {
  const events = [];
  const listener = (event) => events.push(event);
  subscribe(name, listener);
  t.after(() => unsubscribe(name, listener));
  return events;
}

for (const [transport, open] of Object.entries({ gRPC: connect, fetch: connectWithFetch }))
  describe(`client/observed: ${transport}`, () => {
    const cluster = suiteCluster({ mode: "spawned", size: 1, flags: SINGLE_FLAGS });
    async function client(t, options = {}) {
      const db = await open({ endpoints: [cluster.members[0].clientUrl], ...PATIENT, ...options });
      t.after(() => db.close({ force: true }));
      return db;
    }

    it("publishes calls, connections and jobs, without values or passwords", async (t) => {
      const [calls, connects, jobs] = ["call", "connect", "job"].map((name) => traced(t, `quorate:${name}`));
      const endpoint = cluster.members[0].clientUrl;
      const db = await client(t, { user: "ann", password: "secret", namespace: "a/" });
      await db.put("secret", "secret");
      await failsWith("LeaseNotFound", db.put("k", "secret", { lease: 5n }));
      assert.deepEqual(connects, [
        { endpoint, outcome: "ok", result: undefined, steps: "start,end,asyncStart,asyncEnd" },
      ]);
      assert.deepEqual(
        calls.map((call) => `${call.method} ${call.outcome} ${call.steps} ${call.endpoint === endpoint}`),
        [
          "Authenticate AuthNotEnabled start,end,error,asyncStart,asyncEnd true",
          "Put ok start,end,asyncStart,asyncEnd true",
          "Put LeaseNotFound start,end,error,asyncStart,asyncEnd true",
        ],
      );
      const id = await db.queue("q").push("secret");
      const handler = (job) => (job.attempt === 1 ? assert.fail(job.text()) : undefined);
      const worker = db.queue("q").work(handler, { backoff: 0 });
      await eventually("two attempts have ended", () => jobs.length === 2);
      await worker.close();
      assert.deepEqual(
        jobs.map((job) => [job.queue, job.id, job.attempt, job.outcome]),
        [
          ["a/q", id, 1, "failed"],
          ["a/q", id, 2, "ok"],
        ],
      );
      assert.doesNotMatch(inspect([calls, connects, jobs], { depth: 9, maxArrayLength: null }), /secret/);
    });

    it("publishes retries, lost sessions and resumed watches", async (t) => {
      const [retries, losses, resumes] = ["retry", "session:lost", "watch:resume"].map((name) =>
        published(t, `quorate:${name}`),
      );
      const relay = await Relay.start(cluster.members[0].place.clientPort);
      t.after(() => relay.close());
      const db = await client(t, { endpoints: [relay.url] });
      await db.watch({ key: "watched" }).ready;
      const lost = relay.loseFrom(transport === "gRPC" ? "read again" : btoa("read again"), "everything");
      const read = db.get("read again");
      await lost;
      relay.reset();
      await read;
      assert.deepEqual(retries[0], { method: "Range", endpoint: relay.url, cause: "Unavailable" });
      await eventually("the watch resumes", () => resumes.length > 0);
      assert.equal(resumes[0].endpoint, relay.url);
      await (await db.session(LONG)).close();
      const lock = await db.lock("lock", LONG);
      await db.leases.revoke(lock.lease);
      await fired(lock.signal);
      await eventually("the loss is published", () => losses.length > 0);
      assert.deepEqual(losses, [{ lease: lock.lease, cause: "LockLost" }]);
    });

    it("runs each callback in the context of the call that has registered it", async (t) => {
      const tenant = new AsyncLocalStorage();
      const seen = new Set();
      const saw = (what) => void seen.add(`${what} ${tenant.getStore()}`);
      const db = await tenant.run("first", () => client(t, { namespace: "b/" }));
      for (const name of ["ann", "bob"])
        await tenant.run(name, async () => {
          const handler = () => assert.fail(saw("handler"));
          const backoff = () => saw("backoff") ?? 600_000;
          db.queue(name).work(handler, { onError: () => saw("onError"), backoff });
          await db.watch({ key: "k", onStatus: () => saw("onStatus") }).ready;
        });
      const view = await db.view({ key: "k" });
      for (const name of ["ann", "bob"]) tenant.run(name, () => view.onChange(() => saw("onChange")));
      const lock = await db.lock("lock", LONG);
      tenant.run("ann", () => lock.signal.addEventListener("abort", () => saw("signal")));
      await Promise.all([db.queue("ann").push(""), db.queue("bob").push(""), db.put("k", ""), db.delete(lock.key)]);
      const callbacks = ["backoff", "handler", "onChange", "onError", "onStatus"];
      await eventually("all have run", () => new Set([...seen].map((text) => text.split(" ")[0])).size === 6);
      await waitUntil("both jobs are delayed", PATIENT_MS, async () => {
        const counts = await Promise.all(["ann", "bob"].map((name) => db.queue(name).counts()));
        return counts.every(({ delayed }) => delayed === 1) || undefined;
      });
      assert.deepEqual([...seen].sort(), [...callbacks.flatMap((one) => [`${one} ann`, `${one} bob`]), "signal ann"]);
    });
  });

describe("client/observed", () => {
  it("publishes a connection that fails", async (t) => {
    const connects = traced(t, "quorate:connect");
    const db = createClient({ endpoints: [`127.0.0.1:${await freePort()}`] });
    t.after(() => db.close({ force: true }));
    await eventually("an attempt has ended", () => connects.length > 0);
    assert.deepEqual([connects[0].outcome, connects[0].error.code], ["Unavailable", "Unavailable"]);
  });

  it("makes one trace of the user's span, its own and the member's, with OpenTelemetry's SDK", async (t) => {
    const memberSpans = [];
    const router = new Router();
    router.handle(TraceService.export, ({ resourceSpans }, call) => {
      memberSpans.push(...resourceSpans.flatMap(({ scopeSpans }) => scopeSpans).flatMap(({ spans }) => spans));
      call.respond(newExportTraceServiceResponse());
    });
    const collector = new GrpcServer({ router });
    const { port } = await collector.listen(0, "127.0.0.1");
    t.after(() => collector.close(0));
    const tracing = ["--enable-distributed-tracing", `--distributed-tracing-address=127.0.0.1:${port}`];
    const cluster = await LabCluster.start({ mode: "spawned", size: 1, flags: [...SINGLE_FLAGS, ...tracing] });
    t.after(() => cluster.stop());
    const options = { endpoints: [cluster.members[0].clientUrl], ...PATIENT };
    await failsWith("InvalidArgument", connect({ ...options, openTelemetry: api.trace }));
    const db = await connect({ ...options, openTelemetry: api });
    await db.put("before the SDK", "");

    const exporter = new InMemorySpanExporter();
    const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
    const reader = new (class extends MetricReader {
      async onForceFlush() {}
      async onShutdown() {}
    })();
    api.context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
    api.trace.setGlobalTracerProvider(provider);
    api.metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
    const inSpan = (name, work) =>
      api.trace.getTracer("test").startActiveSpan(name, (span) => work().finally(() => span.end()));

    await inSpan("put", () => db.put("k", "v", LONG));
    await inSpan("failed", () => failsWith("LeaseNotFound", db.put("k", "v", { lease: 5n })));
    await Promise.all(["ann", "bob"].map((name) => inSpan(name, () => db.queue("q").push(name))));
    const done = Promise.withResolvers();
    await inSpan("start", async () => void db.queue("q").work((job) => db.get(job.text()).then(done.resolve)));
    await done.promise;
    await db.close();
    await Promise.all([cluster.members[0].stop(), provider.forceFlush()]);

    const spans = exporter.getFinishedSpans();
    const named = (name) => spans.find((span) => span.name === name);
    const childrenOf = (name) =>
      spans.filter(({ parentSpanContext }) => parentSpanContext?.spanId === named(name).spanContext().spanId);
    const namesBelow = (name) => childrenOf(name).map((span) => span.name);
    assert.deepEqual(
      [namesBelow("put"), namesBelow("start"), namesBelow("process q")],
      [["LeaseGrant", "Txn"], [], ["Range"]],
    );
    const roots = new Set(spans.filter((span) => span.parentSpanContext === undefined).map((span) => span.name));
    assert.deepEqual([...roots].sort(), ["ann", "bob", "failed", "process q", "put", "start"]);
    const [txn, failed] = [childrenOf("put")[1], childrenOf("failed")[0]];
    const server = { "server.address": "127.0.0.1", "server.port": cluster.members[0].place.clientPort };
    const attributes = { "db.system.name": "etcd", "db.operation.name": "Txn", ...server };
    assert.deepEqual([txn.kind, txn.attributes], [api.SpanKind.CLIENT, attributes]);
    assert.deepEqual(
      [failed.status.code, failed.attributes["error.type"]],
      [api.SpanStatusCode.ERROR, "LeaseNotFound"],
    );
    const own = memberSpans.find(({ parentSpanId }) => parentSpanId.toHex() === txn.spanContext().spanId);
    assert.deepEqual([own.name, own.traceId.toHex()], ["etcdserverpb.KV/Txn", named("put").spanContext().traceId]);
    assert.ok(namesBelow("ann").includes("Txn"));

    const [{ descriptor, dataPoints }] = (await reader.collect()).resourceMetrics.scopeMetrics[0].metrics;
    assert.deepEqual([descriptor.name, descriptor.unit], ["db.client.operation.duration", "s"]);
    assert.equal(dataPoints.find((point) => point.attributes["error.type"] === "LeaseNotFound").value.count, 1);
  });
});
