import assert from "node:assert/strict";
import { connect, createServer, type Socket } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { createCertificateAuthority, listenOnLoopback, until } from "@quorate/testkit";
import { MAX_STREAM_ID } from "./http2/frame.ts";
import {
  bytesMethod,
  connectGroup,
  GrpcClient,
  type GrpcGroupOptions,
  GrpcServer,
  type GrpcServerOptions,
  type Lane,
  Router,
  type ServerCall,
  type Status,
  StatusCode,
} from "./index.ts";

const HOST = "127.0.0.1";
const ONE_EACH = { isClientStreaming: false, isServerStreaming: false };
const URGENT = bytesMethod("/test.T/urgent", ONE_EACH);
const SHORT = bytesMethod("/test.T/short", ONE_EACH);
/** A short call that the server holds. */
const SLOW = bytesMethod("/test.Slow/short", ONE_EACH);
const LONG = bytesMethod("/test.T/long", { isClientStreaming: false, isServerStreaming: true });
const EMPTY = new Uint8Array(0);

type Call = ServerCall<Uint8Array, Uint8Array>;

/** A relay that can drop single connections, or their data. */
async function startRelay(t: TestContext, target: number) {
  const links: { readonly near: Socket; isSilent: boolean }[] = [];
  const state = { refuses: false };
  const server = createServer({ noDelay: true }, (near) => {
    if (state.refuses) return void near.destroy();
    const far = connect({ host: HOST, port: target, noDelay: true });
    const link = { near, isSilent: false };
    links.push(link);
    near.on("data", (chunk) => link.isSilent || far.write(chunk)).on("close", () => far.destroySoon());
    far.on("data", (chunk) => link.isSilent || near.write(chunk)).on("close", () => near.destroySoon());
    for (const socket of [near, far]) socket.on("error", () => {});
  });
  const port = await listenOnLoopback(server);
  t.after(() => void server.close());
  const open = (): number => links.filter(({ near }) => !near.destroyed).length;
  return { port, links, state, open };
}

async function start(
  t: TestContext,
  maxConcurrentStreams: number,
  options: Partial<GrpcGroupOptions> = {},
  serverOptions: Partial<GrpcServerOptions> = {},
) {
  const held = new Set<Call>();
  const hold = (_: Uint8Array, call: Call): void => {
    held.add(call);
    call.onCancel = () => void held.delete(call);
  };
  const echo = (request: Uint8Array, call: Call): void => call.respond(request);
  const router = new Router().handle(URGENT, echo).handle(SHORT, echo).handle(SLOW, hold).handle(LONG, hold);
  // Short ticks send SETTINGS more often than a real client does.
  const limits = { maxConcurrentStreams, settingsPerSecond: 1_000 };
  const server = new GrpcServer({ router, limits, ...serverOptions });
  const relay = await startRelay(t, (await server.listen(0, HOST)).port);
  const closed: string[] = [];
  const group = connectGroup({
    host: HOST,
    port: relay.port,
    laneOf: (path) => path.split("/")[2] as Lane,
    onClosed: (why) => void closed.push(why),
    ...options,
  });
  t.after(() => group.close());
  t.after(() => server.close(0));
  const call = (method = SHORT, timeoutMs = 30_000): Promise<number> =>
    new Promise((resolve) => group.unary(method, EMPTY, { timeoutMs }, ({ code }) => resolve(code)));
  const ends: Status[] = [];
  const watch = () => {
    const stream = group.stream(LONG, {}, { onMessage: () => {}, onStatus: (status) => void ends.push(status) });
    stream.send(EMPTY);
    return stream;
  };
  const holds = (count: number): Promise<void> => until(() => held.size === count, `${count} calls at the server`);
  return { server, relay, group, closed, held, ends, call, watch, holds };
}

function times<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, () => make());
}

describe("grpc/node-connection-group", () => {
  it("uses one connection while that has enough streams", async (t) => {
    const { relay, call, watch, holds } = await start(t, 100);
    times(50, watch);
    await Promise.all(times(50, call));
    await holds(50);
    assert.equal(relay.links.length, 1);
  });

  for (const limit of [1, 3])
    it(`lets no lane wait for another with a limit of ${limit}, even before the server has told it`, async (t) => {
      const { relay, call, watch, holds } = await start(t, limit);
      times(6 * limit, watch);
      void times(500, () => call(SLOW));
      assert.equal(await call(URGENT), StatusCode.OK);
      await holds(10 * limit);
      assert.equal(await call(URGENT), StatusCode.OK);
      assert.equal(await call(SHORT, 20), StatusCode.DeadlineExceeded);
      assert.equal(relay.links.length, 6 + 4 + 1);
    });

  it("refuses long calls beyond its bound, and still serves the others", async (t) => {
    const { call, watch, holds, ends } = await start(t, 2, { maxConnections: { long: 2 } });
    times(7, watch);
    await holds(6);
    await until(() => ends.length > 0, "the refusal");
    const cause = "the server allows 2 on a connection (--max-concurrent-streams), and 2 further connections are full";
    assert.deepEqual(ends, [{ code: StatusCode.FailedPrecondition, message: `too many open streams: ${cause}` }]);
    assert.equal(await call(), StatusCode.OK);
  });

  it("never sends a call that was cancelled while it waited, and closes idle connections", async (t) => {
    const { relay, held, call, watch, holds, closed } = await start(t, 1, { tickMs: 10 });
    const open = times(3, watch);
    await holds(3);
    for (const stream of times(3, watch)) stream.cancel();
    await call();
    assert.equal(held.size, 3);
    for (const stream of open) {
      stream.pause();
      stream.cancel();
    }
    await holds(0);
    await until(() => relay.open() === 1, "one connection");
    assert.equal(await call(), StatusCode.OK);
    assert.deepEqual(closed, []);
  });

  for (const link of [0, 1])
    for (const fault of ["is reset", "falls silent"])
      it(`ends all connections when connection ${link} ${fault}`, async (t) => {
        const { relay, group, watch, holds, ends, closed } = await start(t, 1, { tickMs: 10 });
        times(3, watch);
        await holds(3);
        if (fault === "is reset") relay.links[link]!.near.destroy();
        else relay.links[link]!.isSilent = true;
        await until(() => closed.length > 0, "the end");
        assert.match(closed.join(), fault === "is reset" ? /closed|ECONNRESET/ : /does not respond/);
        assert.equal(group.isClosing, true);
        assert.deepEqual(
          ends.map(({ code }) => code),
          times(3, () => StatusCode.Unavailable),
        );
      });

  it("keeps its calls while the whole server is silent", async (t) => {
    const { relay, call, watch, holds, ends } = await start(t, 1, { tickMs: 2 });
    times(2, watch);
    await holds(2);
    relay.state.refuses = true;
    for (const link of relay.links) link.isSilent = true;
    assert.equal(await call(SHORT, 300), StatusCode.DeadlineExceeded);
    assert.deepEqual(ends, []);
  });

  it("keeps working while further connections are refused, and tries again", async (t) => {
    const { relay, call, watch, holds, ends } = await start(t, 1, { tickMs: 10 });
    watch();
    await holds(1);
    relay.state.refuses = true;
    const waiting = call();
    watch();
    await until(() => ends.length > 0, "the refusal");
    assert.match(`${ends[0]?.code} ${ends[0]?.message}`, /^14 cannot open another connection: /);
    relay.state.refuses = false;
    assert.equal(await waiting, StatusCode.OK);
    assert.equal(ends.length, 1);
  });

  it("lets the calls of all connections finish when the server stops", async (t) => {
    const { server, group, held, call, holds, closed } = await start(t, 1);
    const calls = times(6, () => call(SLOW));
    await holds(5);
    const stopped = server.close(30_000);
    assert.equal(await calls.pop(), StatusCode.Unavailable);
    assert.equal(group.isClosing, true);
    for (const open of held) open.respond(EMPTY);
    assert.deepEqual(await Promise.all(calls), [0, 0, 0, 0, 0]);
    await stopped;
    await until(() => closed.length === 1, "the end");
  });

  it("asks for the TLS options of each connection, and checks the host's name", async (t) => {
    const authority = createCertificateAuthority("ca");
    let asked = 0;
    const tls = () => {
      asked++;
      return { ca: authority.ca };
    };
    const { watch, holds } = await start(t, 1, { host: "localhost", tls }, { tls: authority.issue("localhost") });
    times(3, watch);
    await holds(3);
    assert.equal(asked, 3);
  });

  it("rolls over before the stream IDs run out, keeps long calls open, and collects no old connections", async (t) => {
    const options = { firstStreamId: MAX_STREAM_ID - 2 * 100, tickMs: 10 };
    const { relay, call, watch, holds, ends, closed } = await start(t, 1_000, options);
    for (let round = 0; round < 6; round++) {
      watch();
      for (let i = 0; i < 110; i++) assert.equal(await call(), StatusCode.OK);
    }
    assert.deepEqual(new Set(await Promise.all(times(1_000, call))), new Set([StatusCode.OK]));
    await holds(6);
    await until(() => relay.open() === 3, "the first connection, the main one, and one for long calls");
    assert.deepEqual([ends, closed], [[], []]);
  });

  it("ends when it has no stream IDs and can open no successor", async (t) => {
    const { relay, group, call } = await start(t, 10, { firstStreamId: MAX_STREAM_ID - 4 });
    await call();
    relay.state.refuses = true;
    assert.deepEqual(await Promise.all(times(3, call)), [StatusCode.OK, StatusCode.OK, StatusCode.Unavailable]);
    assert.equal(group.isClosing, true);
  });

  it("has a single connection refuse calls, unsent, once it has no stream IDs", async (t) => {
    const { relay } = await start(t, 10);
    const client = new GrpcClient({ host: HOST, port: relay.port, firstStreamId: MAX_STREAM_ID });
    t.after(() => client.close());
    const call = (): Promise<string> =>
      new Promise((resolve) => client.unary(SHORT, EMPTY, { timeoutMs: 30_000 }, ({ message }) => resolve(message)));
    const refusal = "connection lost: the connection has used all its stream IDs";
    assert.deepEqual([...(await Promise.all(times(2, call))), await call()], ["", refusal, refusal]);
    assert.equal(client.isClosing, true);
  });
});
