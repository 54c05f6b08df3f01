/**
 * Three member processes under load from keep-alive connections: acknowledged PUTs per second, proposals per fsync, and
 * the latency of a single client. The load generator writes requests directly to sockets, so that it uses little CPU.
 */
import { connect, type Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { ProcessCluster } from "@quorate/testkit";
import { figure, percentile, type Result } from "./measure.ts";

const CONNECTIONS = 100;
const VALUE_BYTES = 256;
/** Members are measured in steady state: their code is compiled, and their first segments are prepared. */
const WARM_UP_MS = 10_000;
const MEASURE_MS = 8_000;
const MEMBERS = 3;

export async function benchCluster(): Promise<Result[]> {
  // In the checkout, on a real disk: a temporary folder may be in memory.
  const prefix = fileURLToPath(new URL("../.quorate-bench-", import.meta.url));
  const cluster = await ProcessCluster.start({ places: MEMBERS, founders: MEMBERS, prefix });
  try {
    const id = await cluster.leader(cluster.founders);
    const leader = cluster.apiPort(id);
    const status = () => cluster.wait("the leader's status", () => cluster.status(id));
    const single = await load(leader, 1, WARM_UP_MS / 2, MEASURE_MS / 2);
    const before = await status();
    const many = await load(leader, CONNECTIONS, WARM_UP_MS, MEASURE_MS);
    const after = await status();
    const perSync = (after.wal.entries - before.wal.entries) / (after.wal.fsyncs - before.wal.fsyncs);
    return [
      figure("cluster/put-100-connections", many.count / (many.elapsedMs / 1000), "PUT/s"),
      figure("cluster/proposals-per-fsync", perSync, ""),
      figure("cluster/put-1-connection-p50", percentile(single.latenciesMs, 0.5), "ms"),
      figure("cluster/put-100-connections-p99", percentile(many.latenciesMs, 0.99), "ms"),
    ];
  } finally {
    await cluster.stop();
  }
}

type Load = { count: number; elapsedMs: number; readonly latenciesMs: number[] };

/** Writes on `connections` connections, each with one request in flight. */
async function load(port: number, connections: number, warmUpMs: number, measureMs: number): Promise<Load> {
  const result: Load = { count: 0, elapsedMs: measureMs, latenciesMs: [] };
  const startAt = performance.now() + warmUpMs;
  const endAt = startAt + measureMs;
  await Promise.all(Array.from({ length: connections }, (_, i) => client(port, i, { startAt, endAt, result })));
  return result;
}

function client(
  port: number,
  number: number,
  run: { readonly startAt: number; readonly endAt: number; readonly result: Load },
): Promise<void> {
  const { startAt, endAt, result } = run;
  const value = Buffer.alloc(VALUE_BYTES, 120);
  return new Promise((resolve, reject) => {
    const socket: Socket = connect(port, "127.0.0.1");
    socket.setNoDelay(true);
    let sentAt = 0;
    let sequence = 0;
    const next = (): void => {
      sentAt = performance.now();
      if (sentAt >= endAt) {
        socket.end();
        return;
      }
      const head = `PUT /bench-${number}-${sequence++ % 1000} HTTP/1.1\r\nHost: x\r\nContent-Length: ${VALUE_BYTES}\r\n\r\n`;
      socket.write(Buffer.concat([Buffer.from(head), value]));
    };
    socket.on("connect", next);
    // Responses are short and arrive whole; a split one shows as a fragment without the status line.
    socket.on("data", (chunk: Buffer) => {
      if (!chunk.subarray(0, 12).equals(NO_CONTENT))
        return reject(new Error(`answered ${chunk.toString().split("\r\n")[0]}`));
      const now = performance.now();
      if (sentAt >= startAt && now < endAt) {
        result.count++;
        result.latenciesMs.push(now - sentAt);
      }
      next();
    });
    socket.on("error", reject);
    socket.on("close", () => resolve());
  });
}

const NO_CONTENT = Buffer.from("HTTP/1.1 204");
