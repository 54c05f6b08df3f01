/**
 * Members for tests of the peer transport: a real server on loopback, a real transport, and a raft port that only
 * records. `PeerMember.stop` stops all of it, and checks that no connection is left.
 * `PeerLab` owns the members and fake peers of a test.
 */
import { once } from "node:events";
import * as http from "node:http";
import type { AddressInfo, Server, Socket } from "node:net";
import type { Message } from "@quorate/proto";
import {
  createPeerServer,
  type Identity,
  type Limits,
  type Raft,
  type RafthttpError,
  requestHeaders,
  type SnapshotStore,
  type TlsOptions,
  Transport,
} from "@quorate/rafthttp";
import { until } from "../node-wait.ts";
import { recordingLogger } from "../raft/raft-fixtures.ts";
import { type Reply, type RequestOptions, request } from "./node-http-probe.ts";
import { listenOnLoopback } from "./node-listen.ts";

/** The cluster that members of the lab belong to. */
const LAB_CLUSTER_ID = 0xcdf818194e3a8c32n;

/** Intervals small enough for tests, with a margin for a busy machine. */
const LAB_LIMITS: Partial<Limits> = { linkHeartbeatMs: 20, redialMs: 5, dialTimeoutMs: 2_000, probeMs: 60_000 };

/** A fake raft that records all calls. */
export class RecordingRaft implements Raft {
  readonly messages: Message[] = [];
  readonly unreachable: bigint[] = [];
  readonly snapshots: { readonly id: bigint; readonly status: "finish" | "failure" }[] = [];
  readonly removed: Set<bigint> = new Set();
  /** Called before a message is recorded; throws to reject it. */
  onProcess: (m: Message) => void = () => undefined;

  process(m: Message): void {
    this.onProcess(m);
    this.messages.push(m);
  }

  isIdRemoved(id: bigint): boolean {
    return this.removed.has(id);
  }

  reportUnreachable(id: bigint): void {
    this.unreachable.push(id);
  }

  reportSnapshot(id: bigint, status: "finish" | "failure"): void {
    this.snapshots.push({ id, status });
  }
}

export type MemberOptions = {
  readonly id: bigint;
  readonly clusterId?: bigint;
  /** 0, the default, for any that is free. */
  readonly port?: number;
  readonly tls?: TlsOptions;
  readonly limits?: Partial<Limits>;
  readonly snapshots?: SnapshotStore;
};

export class PeerMember {
  readonly id: bigint;
  readonly identity: Identity;
  readonly raft: RecordingRaft = new RecordingRaft();
  readonly transport: Transport;
  readonly server: http.Server;
  readonly log: string[] = [];
  readonly removals: RafthttpError[] = [];
  /** Connections that the server accepted and that are still open. */
  readonly accepted: Set<Socket> = new Set();

  private constructor(options: MemberOptions, server: http.Server) {
    const { port } = server.address() as AddressInfo;
    const url = `${options.tls === undefined ? "http" : "https"}://127.0.0.1:${port}`;
    this.id = options.id;
    this.identity = {
      id: options.id,
      clusterId: options.clusterId ?? LAB_CLUSTER_ID,
      version: "3.5.30",
      urls: [url],
    };
    this.server = server;
    server.on("connection", (socket: Socket) => {
      this.accepted.add(socket);
      socket.on("close", () => this.accepted.delete(socket));
    });
    const { tls, snapshots } = options;
    this.transport = new Transport(
      { identity: this.identity, limits: { ...LAB_LIMITS, ...options.limits }, ...(tls === undefined ? {} : { tls }) },
      {
        raft: this.raft,
        ...(snapshots === undefined ? {} : { snapshots }),
        logger: recordingLogger(this.log),
        onRemoved: (error) => this.removals.push(error),
      },
    );
  }

  static async start(options: MemberOptions): Promise<PeerMember> {
    const server = createPeerServer(options.tls, (request, response) => {
      if (!member.transport.handle(request, response)) response.writeHead(404).end();
    });
    await listenOnLoopback(server, options.port);
    const member = new PeerMember(options, server);
    return member;
  }

  get url(): string {
    return this.identity.urls[0] ?? "";
  }

  get port(): number {
    return Number(new URL(this.url).port);
  }

  /** Makes `others` peers of this member. */
  join(...others: readonly PeerMember[]): void {
    for (const other of others) this.transport.addPeer(other.id, other.identity.urls);
  }

  /** One request over plain HTTP, on a connection of its own. */
  request(method: string, path: string, options?: RequestOptions): Promise<Reply> {
    return request(this.port, method, path, options);
  }

  /** Stops as a member does, and waits until every connection it had is gone. */
  async stop(): Promise<void> {
    this.transport.stop();
    const closed = this.server.listening ? once(this.server, "close") : Promise.resolve();
    this.server.close();
    this.server.closeAllConnections();
    await closed;
    await until(() => this.accepted.size === 0, "the member's connections to close");
  }
}

/** A stand-in for a peer, whose responses the test controls. */
export type FakePeer = { readonly url: string; readonly port: number; readonly requests: http.IncomingMessage[] };

/** Starts members and servers, and stops them all in reverse order. */
export class PeerLab {
  readonly #cleanups: (() => unknown)[] = [];

  async start(options: MemberOptions): Promise<PeerMember> {
    const member = await PeerMember.start(options);
    this.defer(() => member.stop());
    return member;
  }

  /** Starts members 1 to `count` that know each other. */
  async startCluster(count: number, options: Omit<MemberOptions, "id"> = {}): Promise<PeerMember[]> {
    const members: PeerMember[] = [];
    for (let id = 1; id <= count; id++) members.push(await this.start({ ...options, id: BigInt(id) }));
    for (const member of members) member.join(...members.filter((other) => other !== member));
    return members;
  }

  /** Listens on loopback until `stop`, which also closes the connections. Returns the port. */
  listen(server: Server, port?: number): Promise<number> {
    const sockets: Socket[] = [];
    server.on("connection", (socket) => sockets.push(socket));
    this.defer(() => {
      for (const socket of sockets) socket.destroy();
      return new Promise((closed) => server.close(closed));
    });
    return listenOnLoopback(server, port);
  }

  async serve(listener: http.RequestListener): Promise<FakePeer> {
    const requests: http.IncomingMessage[] = [];
    const port = await this.listen(http.createServer(listener).on("request", (incoming) => requests.push(incoming)));
    return { url: `http://127.0.0.1:${port}`, port, requests };
  }

  defer(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  async stop(): Promise<void> {
    for (const cleanup of this.#cleanups.splice(0).reverse()) await cleanup();
  }
}

/** Headers with which the peer `from` would call `member`; `undefined` removes a header. */
export function peerHeaders(
  member: PeerMember,
  from: bigint,
  changes: Readonly<Record<string, string | undefined>> = {},
): Record<string, string> {
  const headers = requestHeaders({ ...member.identity, id: from, urls: ["http://127.0.0.1:1"] }, member.id);
  for (const [name, value] of Object.entries(changes)) {
    if (value === undefined) delete headers[name];
    else headers[name] = value;
  }
  return headers;
}

/** Starts a POST to `member` as peer `from`. The caller writes the body. */
export function openPost(
  member: PeerMember,
  path: string,
  from: bigint,
  more?: Readonly<Record<string, string>>,
): http.ClientRequest {
  return http.request(member.url + path, { method: "POST", headers: peerHeaders(member, from, more), agent: false });
}

/** Waits for the response, and discards its body. */
export async function responseStatus(outgoing: http.ClientRequest): Promise<number | undefined> {
  const [response] = (await once(outgoing, "response")) as [http.IncomingMessage];
  return response.resume().statusCode;
}

/** The reading end of a stream that a test dialled by hand. */
export type RawStream = {
  readonly response: http.IncomingMessage;
  readonly bytes: () => Buffer;
  readonly close: () => void;
};

/** Dials a stream of `member` as peer `from`. */
export async function openStream(
  member: PeerMember,
  kind: "msgapp" | "message",
  from: bigint,
  more: http.OutgoingHttpHeaders = {},
): Promise<RawStream> {
  const request = http.request(`${member.url}/raft/stream/${kind}/${from.toString(16)}`, {
    headers: { ...peerHeaders(member, from), ...more },
    agent: false,
  });
  request.end();
  const [response] = (await once(request, "response")) as [http.IncomingMessage];
  if (response.statusCode !== 200) throw new Error(`the stream was refused with ${response.statusCode}`);
  const chunks: Buffer[] = [];
  response.on("data", (chunk: Buffer) => chunks.push(chunk));
  response.on("error", () => undefined);
  request.on("error", () => undefined);
  return { response, bytes: () => Buffer.concat(chunks), close: () => request.destroy() };
}
