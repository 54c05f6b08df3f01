/**
 * The server's cost of an event for 1,000 watchers of one prefix, 10 on each of 100 streams, from the store to the
 * socket. The client runs in a separate process and counts events without decoding them.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { setImmediate as nextTurn } from "node:timers/promises";
import { WatchPump, WatchService } from "@quorate/api";
import { SingleMember } from "@quorate/api/testing";
import { bytesFromLatin1 } from "@quorate/base";
import { ServiceRouter } from "@quorate/fronts";
import { bytesMethod, GrpcClient, GrpcServer, Router, Turn } from "@quorate/grpc";
import type { WatchableStore } from "@quorate/mvcc";
import { encodeWatchRequest, newWatchCreateRequest } from "@quorate/proto";
import { WatchTally } from "./etcd/watch-tally.ts";
import { figure, type Result } from "./measure.ts";

const CONNECTIONS = 100;
const WATCHES_PER_STREAM = 10;
const WATCHERS = CONNECTIONS * WATCHES_PER_STREAM;
const VALUE_BYTES = 256;
const WARM_UP_PUTS = 500;
const MEASURED_PUTS = 3_000;
/** Puts that are applied in one turn, as under load. */
const PUTS_PER_TURN = 4;
const GRACE_MS = 1_000;
const CLIENT_ARGUMENT = "--watch-bench-client";

const WATCH = bytesMethod("/etcdserverpb.Watch/Watch", { isClientStreaming: true, isServerStreaming: true });

/** Server CPU of one event that is delivered, and events per second with the client on the same machine. */
export async function benchWatch(): Promise<Result[]> {
  const server = new SingleMember();
  const { watchable } = server;
  const pump = new WatchPump(server);
  const router = new Router();
  new WatchService(server, pump, { random: () => 0 }).register(new ServiceRouter(router, server));
  const grpcServer = new GrpcServer({ router });
  const { port } = await grpcServer.listen(0, "127.0.0.1");
  const client = fork(new URL(import.meta.url), [CLIENT_ARGUMENT, String(port)]);
  await once(client, "message");
  await putAll(watchable, pump, client, WARM_UP_PUTS);
  const cpu = process.cpuUsage();
  const at = performance.now();
  await putAll(watchable, pump, client, MEASURED_PUTS);
  const { user, system } = process.cpuUsage(cpu);
  const seconds = (performance.now() - at) / 1_000;
  client.kill();
  await once(client, "exit");
  pump.stop();
  await grpcServer.close(GRACE_MS);
  const events = MEASURED_PUTS * WATCHERS;
  return [
    figure("watch/server-cpu-per-event", (user + system) / events, "us"),
    figure("watch/server-user-cpu-per-event", user / events, "us"),
    figure("watch/events-delivered", events / seconds, "events/s"),
  ];
}

/** Puts at the pace of the client: the next few once it has seen most of those before. */
async function putAll(watchable: WatchableStore, pump: WatchPump, client: ChildProcess, puts: number): Promise<void> {
  const value = new Uint8Array(VALUE_BYTES).fill(7);
  let seen = 0;
  const onMessage = (events: unknown): void => {
    seen += Number(events);
  };
  client.on("message", onMessage);
  for (let i = 0; i < puts; i += PUTS_PER_TURN) {
    for (let j = 0; j < PUTS_PER_TURN; j++) {
      const txn = watchable.store.write();
      txn.put({ key: bytesFromLatin1(`foo/${(i + j) % 1_000}`), value, lease: 0n });
      txn.end();
    }
    pump.flush();
    const due = (i + PUTS_PER_TURN - MAX_AHEAD_PUTS) * WATCHERS;
    await nextTurn();
    while (seen < due) await once(client, "message");
  }
  while (seen < puts * WATCHERS) await once(client, "message");
  client.off("message", onMessage);
}

/** Puts whose events may be in flight. */
const MAX_AHEAD_PUTS = 64;

/** The client process: opens all watches, then reports how many events arrived. */
function runClient(port: number): void {
  const turn = new Turn();
  const request = encodeWatchRequest({
    requestUnion: {
      kind: "createRequest",
      value: newWatchCreateRequest({ key: bytesFromLatin1("foo"), rangeEnd: bytesFromLatin1("fop") }),
    },
  });
  const tally = new WatchTally();
  let reported = 0;
  let isReporting = false;
  const onMessage = (response: Uint8Array): void => {
    const { created } = tally;
    tally.add(response, 0, response.length);
    if (tally.created > created && tally.created === WATCHERS) process.send?.("ready");
    if (tally.events === reported || isReporting) return;
    isReporting = true;
    setImmediate(report);
  };
  const report = (): void => {
    process.send?.(tally.events - reported);
    reported = tally.events;
    isReporting = false;
  };
  const onStatus = (status: { readonly message: string }): void => {
    throw new Error(status.message);
  };
  for (let i = 0; i < CONNECTIONS; i++) {
    const call = new GrpcClient({ host: "127.0.0.1", port, turn }).stream(WATCH, {}, { onMessage, onStatus });
    for (let j = 0; j < WATCHES_PER_STREAM; j++) call.write(request);
  }
}

if (process.argv[2] === CLIENT_ARGUMENT) runClient(Number(process.argv[3]));
