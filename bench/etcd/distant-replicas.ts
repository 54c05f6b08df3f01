/** Starts read replicas whose peer connections pass through delaying relays. The voters' own links stay direct. */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { pipeline, Transform } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { LabClient, LabMember, newPlace, urlOf } from "@quorate/harness";
import { ClusterService } from "@quorate/proto";
import { freePort, removeFolder, tempFolder } from "@quorate/testkit";
import type { Cluster } from "./cluster.ts";
import { BRIEF } from "./queries.ts";
import { findSubject } from "./systems.ts";

export const ONE_WAY_MS = 50;
/** A relay that holds this many chunks stops reading, so the sender notices a frozen receiver. */
const MAX_CHUNKS = 128;

type Delayed = { readonly chunk: Buffer; readonly dueAt: number };

/** The cluster has two replicas while `use` runs. */
export async function withDistantReplicas<T>(
  cluster: Cluster,
  use: (first: LabMember, second: LabMember) => Promise<T>,
): Promise<T> {
  const [folder, relays] = [tempFolder(), new Relays()];
  const replicas: LabMember[] = [];
  try {
    const redirect = new URL("redirect-main.js", import.meta.url);
    for (const port of cluster.peerPorts) redirect.searchParams.set(String(port), String(await relays.open(port)));
    const { command, args } = findSubject([`--import=${redirect.href}`]);
    for (const name of ["r1", "r2"]) {
      const replica = new LabMember(await newPlace(folder, name), "spawned", [command, ...args]);
      replicas.push(replica);
      const advertise = `--initial-advertise-peer-urls=${urlOf(await relays.open(replica.place.peerPort))}`;
      await replica.start([`--join=${urlOf(cluster.leaderPort)}`, "--replica", advertise, "--log-level=error"]);
    }
    for (const replica of replicas) await replica.healthy();
    const statuses = await Promise.all(replicas.map((replica) => replica.ready()));
    const result = await use(replicas[0]!, replicas[1]!);
    await LabClient.with(cluster.leaderPort, async (client) => {
      for (const { header } of statuses) await client.ok(ClusterService.memberRemove, { ID: header!.memberId }, BRIEF);
    });
    return result;
  } finally {
    await Promise.all(replicas.map((replica) => replica.dispose()));
    relays.close();
    removeFolder(folder);
  }
}

class Relays {
  readonly #servers: Server[] = [];

  /** Returns a port that leads to `target`. */
  async open(target: number): Promise<number> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, (near) => {
      const far = connect({ host: "127.0.0.1", port: target, noDelay: true, allowHalfOpen: true });
      forward(near, far);
      forward(far, near);
    });
    this.#servers.push(server);
    const port = await freePort();
    await once(server.listen(port, "127.0.0.1"), "listening");
    return port;
  }

  close(): void {
    for (const server of this.#servers) server.close();
  }
}

function forward(from: Socket, to: Socket): void {
  const stamp = new Transform({
    readableObjectMode: true,
    readableHighWaterMark: MAX_CHUNKS,
    transform: (chunk: Buffer, _, done) => done(null, { chunk, dueAt: performance.now() + ONE_WAY_MS }),
  });
  // A failure destroys both sockets, and the members see that.
  pipeline(from, stamp, whenDue, to, () => {});
}

async function* whenDue(chunks: AsyncIterable<Delayed>): AsyncGenerator<Buffer> {
  for await (const { chunk, dueAt } of chunks) {
    // A timer can fire up to a millisecond early.
    while (performance.now() < dueAt) await delay(Math.max(1, Math.ceil(dueAt - performance.now())));
    yield chunk;
  }
}
