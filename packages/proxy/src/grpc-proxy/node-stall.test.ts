/** Tests what the proxy does with the watches of a client that does not read. */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { labMemory } from "@quorate/api/testing";
import { RESPONSE_DROPPED } from "@quorate/base";
import { ClientCore, grpcDial, type Host, ignore, realHost } from "@quorate/client";
import { heldConnections } from "@quorate/fronts";
import { GrpcClient, GrpcServer, Router, type ServerCall, type Status } from "@quorate/grpc";
import {
  ClusterService,
  EventType,
  newKeyValue,
  newMemberListResponse,
  newResponseHeader,
  newWatchCreateRequest,
  newWatchResponse,
  type WatchRequest,
  type WatchResponse,
  WatchService,
} from "@quorate/proto";
import { until } from "@quorate/testkit";
import { holdCall } from "./held-call.ts";
import { ProxiedWatches } from "./proxied-watches.ts";

const HOST = "127.0.0.1";
const WATCHES = 20;
const BUDGET = 8_000_000;
const KEY = Uint8Array.of(1);
const VALUE = new Uint8Array(10_000);

async function listen(t: TestContext, router: Router, options = {}): Promise<number> {
  const server = new GrpcServer({ router, ...options });
  t.after(() => server.close(0));
  return (await server.listen(0, HOST)).port;
}

/** A member that confirms each watch. `put` sends one event to all of them. */
async function startMember(t: TestContext) {
  const calls: ServerCall<WatchRequest, WatchResponse>[] = [];
  let revision = 1;
  const router = new Router()
    .handle(ClusterService.memberList, (_, call) => call.respond(newMemberListResponse()))
    .handleStream(WatchService.watch, (call) => {
      call.onCancel = ignore;
      call.onMessage = ({ requestUnion }) => {
        if (requestUnion?.kind !== "createRequest") return;
        calls.push(call);
        call.write(newWatchResponse({ header: newResponseHeader({ revision }), created: true }));
      };
    });
  const put = (): void => {
    const kv = newKeyValue({ key: KEY, value: VALUE, modRevision: ++revision });
    const events = [{ type: EventType.PUT, kv, prevKv: undefined }];
    for (const call of calls) call.write(newWatchResponse({ header: newResponseHeader({ revision }), events }));
  };
  return { port: await listen(t, router), put };
}

/** A host whose timers fire only in `fire`, whatever their delay. */
function manualHost(): Host & { fire(): void } {
  const timers = new Set<{ readonly wake: () => void }>();
  return {
    ...realHost,
    after(_, wake) {
      const timer = { wake };
      timers.add(timer);
      return () => void timers.delete(timer);
    },
    fire() {
      for (const timer of [...timers]) if (timers.delete(timer)) timer.wake();
    },
  };
}

async function startProxy(t: TestContext, memberPort: number) {
  const host = manualHost();
  const { memory, pass } = labMemory(BUDGET);
  const credentials = { kind: "none" } as const;
  const options = { endpoints: [`http://${HOST}:${memberPort}`], credentials, timeoutMs: 60_000 };
  const core = new ClientCore(options, realHost, grpcDial());
  t.after(() => core.pool.close());
  const router = new Router().handleStream(WatchService.watch, (call) => {
    const holding = holdCall(call, "streams", memory);
    const deps = { host, pool: core.pool, onNoRoom: ignore };
    new ProxiedWatches(call, { caller: core.actAs(credentials), holding }, deps).begin();
  });
  const fire = () => {
    host.fire();
    pass(200);
  };
  return { port: await listen(t, router, heldConnections(memory, false)), memory, fire };
}

/** Opens a stream of watches through a proxy, and stalls it for long with five events for each watch. */
async function stall(t: TestContext) {
  const member = await startMember(t);
  const { port, memory, fire } = await startProxy(t, member.port);
  const client = new GrpcClient({ host: HOST, port, limits: { streamWindowBytes: 65_535, maxWindowBytes: 65_535 } });
  t.after(() => client.close());
  const seen: { responses: number; status?: Status } = { responses: 0 };
  const listener = { onMessage: () => void seen.responses++, onStatus: (status: Status) => (seen.status = status) };
  const call = client.stream(WatchService.watch, {}, listener);
  const value = newWatchCreateRequest({ key: KEY });
  for (let i = 0; i < WATCHES; i++) call.write({ requestUnion: { kind: "createRequest", value } });
  await until(() => seen.responses === WATCHES, "the watches are created");
  call.pause();
  for (let i = 0; i < 5; i++) member.put();
  // Each watch forwards one event to the client's stream before it is paused.
  await until(() => memory.held.process > WATCHES * VALUE.length, "the client's stream is blocked");
  for (let i = 0; i < 100; i++) fire();
  return { member, memory, fire, call, seen };
}

describe("proxy/grpc-proxy/stall", () => {
  it("keeps a stalled stream of many watches that have little buffered", async (t) => {
    const { call, seen } = await stall(t);
    call.resume();
    await until(() => seen.responses === 6 * WATCHES || seen.status !== undefined, "the client has caught up");
    assert.deepEqual(seen, { responses: 6 * WATCHES });
  });

  it("ends the stream once its buffers have grown beyond the budget", async (t) => {
    const { member, memory, fire, call, seen } = await stall(t);
    assert.equal(memory.largest(1)[0]?.watches, WATCHES);
    for (let i = 0; i < 50; i++) member.put();
    await until(() => {
      fire();
      return memory.largest(1)[0]?.watches !== WATCHES;
    }, "the watches are closed");
    assert.ok(memory.held.process < BUDGET / 8, "the buffers no longer count");
    call.resume();
    await until(() => seen.status !== undefined, "the stream has ended");
    assert.equal(seen.status?.message, RESPONSE_DROPPED);
  });
});
