/** Tests which calls the proxy sends to a second member when the first one fails. */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { EndpointPool, grpcDial, ignore, realHost } from "@quorate/client";
import { bytesMethod, GrpcClient, GrpcServer, Router, type ServerCall, StatusCode } from "@quorate/grpc";
import { ClusterService, KVService, MaintenanceService, newMemberListResponse } from "@quorate/proto";
import { until } from "@quorate/testkit";
import { MemberPicker } from "./member-picker.ts";
import { ProxiedCall } from "./proxied-call.ts";

const HOST = "127.0.0.1";
const NO_LEADER = "etcdserver: no leader";
/** The short calls to one member can use this many connections. */
const CONNECTIONS = 5;

type Handler = (request: Uint8Array, call: ServerCall<Uint8Array, Uint8Array>) => void;
type Served = { readonly url: string; readonly port: number; readonly server: GrpcServer };
type Method = {
  readonly path: string;
  readonly isClientStreaming: boolean;
  readonly isServerStreaming: boolean;
  readonly decodeRequest: (bytes: Uint8Array) => unknown;
};

async function serve(t: TestContext, method: Method, handler: Handler, maxConcurrentStreams = 100): Promise<Served> {
  const router = new Router()
    .handle(bytesMethod(method.path, method), handler)
    .handle(ClusterService.memberList, (_, call) => call.respond(newMemberListResponse()));
  const server = new GrpcServer({ router, limits: { maxConcurrentStreams } });
  const { port } = await server.listen(0, HOST);
  t.after(() => server.close(0));
  return { url: `http://${HOST}:${port}`, port, server };
}

/** A proxy of one method that is connected to `first`. `use` returns when it is connected to all the given members. */
async function startProxy(t: TestContext, method: Method, first: Served) {
  const pool = new EndpointPool([first.url], { host: realHost, dial: grpcDial(), onChange: ignore });
  const deps = { members: new MemberPicker(pool, realHost), now: realHost.now };
  const upstream = bytesMethod(method.path, method);
  const counts = { begun: 0 };
  const proxy = await serve(t, method, (request, call) => {
    new ProxiedCall({ upstream, decodeRequest: method.decodeRequest }, call, request, deps).begin();
    counts.begun++;
  });
  const client = new GrpcClient({ host: HOST, port: proxy.port });
  t.after(() => {
    client.close();
    pool.close();
  });
  const use = async (...members: readonly Served[]): Promise<void> => {
    pool.use(members.map(({ url }) => url));
    await until(() => pool.statuses.at(-1)?.state === "ready", "the last member is connected");
  };
  const call = (): Promise<string> =>
    new Promise((done) =>
      client.unary(upstream, new Uint8Array(), {}, ({ code, message }) => done(`${code} ${message}`)),
    );
  const stream = (): { readonly chunks: number[]; readonly code: Promise<number> } => {
    const chunks: number[] = [];
    const code = new Promise<number>((done) => {
      const onMessage = (message: Uint8Array): void => void chunks.push(...message);
      client.stream(upstream, {}, { onMessage, onStatus: (status) => done(status.code) }).send(new Uint8Array());
    });
    return { chunks, code };
  };
  await use(first);
  return { use, call, stream, counts };
}

describe("proxy/grpc-proxy/proxied-call", () => {
  for (const [method, seenStatus, repeats] of [
    [KVService.put, StatusCode.Unavailable, 0],
    [KVService.range, StatusCode.OK, CONNECTIONS],
    // An empty Downgrade request only validates, so it counts as a read.
    [MaintenanceService.downgrade, StatusCode.OK, CONNECTIONS],
  ] as const) {
    it(`repeats ${method.path} if the lost member has not seen it, or if it is a read`, async (t) => {
      const seen = { lost: 0, good: 0 };
      // This member takes one call at a time on each connection, and never responds.
      const lost = await serve(
        t,
        method,
        (_, call) => {
          seen.lost++;
          call.onCancel = ignore;
        },
        1,
      );
      const good = await serve(t, method, (request, call) => {
        seen.good++;
        call.respond(request);
      });
      const { use, call, counts } = await startProxy(t, method, lost);
      const results = Array.from({ length: CONNECTIONS + 1 }, call);
      await until(() => counts.begun === results.length && seen.lost === CONNECTIONS, "all calls are forwarded");
      await use(lost, good);
      await lost.server.close(0);
      const codes = (await Promise.all(results)).map((result) => Number.parseInt(result, 10));
      assert.deepEqual(codes, [...new Array(CONNECTIONS).fill(seenStatus), StatusCode.OK]);
      assert.deepEqual(seen, { lost: CONNECTIONS, good: repeats + 1 });
    });
  }

  for (const { title, sent, expected } of [
    {
      title: "repeats a RangeStream whose member is lost before the first chunk",
      sent: [],
      expected: { code: StatusCode.OK, chunks: [1, 2, 3] },
    },
    {
      title: "fails a RangeStream whose member is lost after a chunk, so that no chunk arrives twice",
      sent: [1],
      expected: { code: StatusCode.Unavailable, chunks: [1] },
    },
  ]) {
    it(title, async (t) => {
      let isReceived = false;
      const lost = await serve(t, KVService.rangeStream, (_, call) => {
        isReceived = true;
        call.onCancel = ignore;
        for (const chunk of sent) call.write(Uint8Array.of(chunk));
      });
      const good = await serve(t, KVService.rangeStream, (_, call) => {
        for (const chunk of [1, 2, 3]) call.write(Uint8Array.of(chunk));
        call.end();
      });
      const { use, stream } = await startProxy(t, KVService.rangeStream, lost);
      const { chunks, code } = stream();
      await until(() => isReceived && chunks.length === sent.length, "the first member has the call");
      await use(lost, good);
      await lost.server.close(0);
      assert.deepEqual({ code: await code, chunks }, expected);
    });
  }

  it("takes a refused write to another member, and reports the refusal if there is none", async (t) => {
    const cutOff = await serve(t, KVService.put, (_, call) => call.fail(StatusCode.Unavailable, NO_LEADER));
    const good = await serve(t, KVService.put, (request, call) => call.respond(request));
    const [alone, both] = [await startProxy(t, KVService.put, cutOff), await startProxy(t, KVService.put, cutOff)];
    assert.equal(await alone.call(), `14 ${NO_LEADER}`);
    await both.use(cutOff, good);
    assert.deepEqual(await Promise.all([both.call(), both.call()]), ["0 ", "0 "]);
  });
});
