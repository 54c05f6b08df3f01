import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesMethod, GrpcClient, GrpcServer, Router, type ServerCall, type Status, StatusCode } from "@quorate/grpc";
import { type EndpointPicker, ProxiedCall } from "./proxied-call.ts";

const HOST = "127.0.0.1";
const ECHO = bytesMethod("/test.Echo/Unary", { isClientStreaming: false, isServerStreaming: false });

type Handler = (request: Uint8Array, call: ServerCall<Uint8Array, Uint8Array>) => void;

async function serve(handler: Handler, maxConcurrentStreams = 100): Promise<{ port: number; server: GrpcServer }> {
  const server = new GrpcServer({ router: new Router().handle(ECHO, handler), limits: { maxConcurrentStreams } });
  const { port } = await server.listen(0, HOST);
  return { port, server };
}

/** A client whose server answered. */
function connect(port: number): Promise<GrpcClient> {
  return new Promise((resolve) => {
    const client: GrpcClient = new GrpcClient({ host: HOST, port, onReady: () => resolve(client) });
  });
}

/** The status of a call that is offered to the members in this order. */
async function callThrough(members: readonly GrpcClient[], onMade: () => void): Promise<Status> {
  const picker: EndpointPicker = {
    next: (tried, receive) => {
      receive(members.find((client) => !tried.has(client)));
      onMade();
      return () => {};
    },
  };
  const deps = { members: picker, now: () => performance.now() };
  const proxy = await serve((request, call) => new ProxiedCall(ECHO, call, request, deps).begin());
  const client = await connect(proxy.port);
  const status = await new Promise<Status>((resolve) =>
    client.unary(ECHO, new Uint8Array([7]), { timeoutMs: 60_000 }, resolve),
  );
  client.close();
  await proxy.server.close(0);
  return status;
}

describe("proxy/grpc-proxy/proxied-call", () => {
  it("retries a call on the next member if the first one has not seen it", async () => {
    // It allows no streams.
    const busy = await serve(() => assert.fail("no call gets here"), 0);
    const good = await serve((request, call) => call.respond(request));
    const members = [await connect(busy.port), await connect(good.port)];
    const status = await callThrough(members, () => members[0]?.close());
    assert.equal(status.code, StatusCode.OK);
    for (const client of members) client.close();
    await Promise.all([busy.server.close(0), good.server.close(0)]);
  });

  it("never retries a call that a member may have seen", async () => {
    let seen = 0;
    const members: GrpcClient[] = [];
    const lost = await serve(() => {
      seen++;
      members[0]?.close();
    });
    const other = await serve(() => assert.fail("the call was made again"));
    members.push(await connect(lost.port), await connect(other.port));
    const { code } = await callThrough(members, () => {});
    assert.deepEqual([code, seen], [StatusCode.Unavailable, 1]);
    for (const client of members) client.close();
    await Promise.all([lost.server.close(0), other.server.close(0)]);
  });
});
