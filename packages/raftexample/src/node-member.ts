/**
 * Assembles one member: storage, transport, store, raft and HTTP API. This file only connects the parts; their logic is
 * elsewhere.
 */
import type { Server } from "node:http";
import { createServer, type Server as SocketServer } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { assert, CodedError, type Logger, type TracePoints } from "@quorate/base";
import {
  addressOf,
  type Identity,
  newMembers,
  nodeHost,
  openFiles,
  openHttpTransport,
  RaftMember,
  type ReplicaEnd,
  type ReplicaStorage,
  type ReplicaTransport,
  receiverFor,
} from "@quorate/replicate";
import type { DurableStorage } from "@quorate/storage";
import { Channel } from "./channel.ts";
import { type Commit, KvStore, type ProposeRequest } from "./kv-store.ts";
import { createHttpApi } from "./node-http-api.ts";
import type { Options } from "./options.ts";
import { RaftNode } from "./raft-node.ts";
import { ReplicatedState } from "./replicated-state.ts";
import { describeStatus } from "./status.ts";

/** All clusters of this example have the same id, as in etcd's example. */
const CLUSTER_ID = 0x1000n;
const API_HOST = "127.0.0.1";
const TICK_MS = 100;
/** The request timeout. As in etcd, it is five seconds plus two election timeouts. */
const REQUEST_TIMEOUT_MS = 7_000;

/** Why a member stopped. */
export type End =
  { readonly kind: "stopped" } | { readonly kind: "removed" } | { readonly kind: "failed"; readonly error: unknown };

/** A running member. */
export type Member = {
  readonly ended: Promise<End>;
  /** Stops gracefully: transfers leadership and finishes pending writes to disk. */
  readonly stop: () => void;
  readonly apiPort: number;
  readonly status: () => string;
  readonly isLeader: () => boolean;
  readonly storage: DurableStorage;
};

export type MemberDeps = { readonly logger: Logger; readonly trace: TracePoints };

/** The member cannot start. The message is meant for the user. */
export class StartError extends CodedError<{ readonly code: "ListenFailed" }> {
  override readonly name = "StartError";
}

/** Starts a member, and resolves once both ports listen. On failure it closes everything that it opened. */
export async function startMember(options: Options, deps: MemberDeps): Promise<Member> {
  await checkPorts(options);
  const self: Identity = { id: options.id, clusterId: CLUSTER_ID, url: ownUrl(options), logger: deps.logger };
  const storage = await openFiles(options.dataDir, self);
  let transport: ReplicaTransport | undefined;
  let member: RunningMember | undefined;
  try {
    const receiver = receiverFor(() => member?.raft);
    transport = await openHttpTransport(self, receiver, { trace: deps.trace });
    member = new RunningMember(options, deps, storage, transport);
  } catch (error) {
    await transport?.close();
    await storage.close().catch(() => undefined);
    throw error;
  }
  const running = member;
  await running.listen().catch(async (error: unknown) => {
    running.stop();
    await running.ended;
    throw error;
  });
  return running;
}

/** Checks that both ports are free, so that a port conflict is reported before anything is written to disk. */
async function checkPorts(options: Options): Promise<void> {
  for (const { port, host } of [peerAddress(options), { port: options.port, host: API_HOST }]) {
    const probe = createServer((socket) => socket.destroy());
    await listen(probe, port, host);
    await new Promise((done) => probe.close(done));
  }
}

function ownUrl({ id, cluster }: Options): string {
  return cluster[Number(id) - 1] ?? "";
}

function peerAddress(options: Options): { readonly port: number; readonly host: string } {
  const address = addressOf(ownUrl(options));
  assert(address !== undefined, "the options were checked");
  return address;
}

class RunningMember implements Member {
  readonly ended: Promise<End>;
  readonly storage: DurableStorage;
  readonly raft: RaftMember;
  readonly #options: Options;
  readonly #logger: Logger;
  readonly #api: Server;

  constructor(
    options: Options,
    deps: MemberDeps,
    storage: DurableStorage & ReplicaStorage,
    transport: ReplicaTransport,
  ) {
    this.#options = options;
    this.#logger = deps.logger;
    this.storage = storage;
    const { id, cluster, join, snapshotCount } = options;
    const { trace, logger } = deps;
    const origin = nodeHost.newRandomId();
    const proposeC = new Channel<ProposeRequest>("proposeC");
    const commitC = new Channel<Commit>("commitC");
    const timeoutMs = REQUEST_TIMEOUT_MS;
    const store = new KvStore({ origin, memberId: id, trace, now: nodeHost.now, timeoutMs }, proposeC, commitC);
    const state = new ReplicatedState(newMembers(), store, () => nextTurn());
    const firstMembers = new Map(cluster.map((url, i) => [BigInt(i + 1), url]));
    const settings = { id, firstMembers, isJoining: join, tickMs: TICK_MS, timeoutMs, snapshotCount };
    this.raft = new RaftMember(
      // Storage writes are synchronous here: the example saves one Ready at a time, and then calls `advance`.
      { ...settings, asyncStorageWrites: false, runId: origin, logger, trace },
      {
        host: nodeHost,
        storage,
        transport,
        application: {
          members: state.members,
          createLoop: (loop, start) => {
            const raftNode = new RaftNode({ ...loop, proposeC, commitC }, start);
            raftNode.serveChannels();
            return raftNode;
          },
          getSnapshot: () => state.snapshot(),
          recover: (data) => state.recover(data),
          onLeader: (leader) => store.leaderChanged(leader, () => this.raft.reads.confirm()),
          expire: () => store.expire(),
          stop: async () => {
            this.#api.close();
            store.stop();
            // Pending requests get their error responses in this turn of the event loop, so close their connections in
            // the next turn.
            await nextTurn();
            this.#api.closeAllConnections();
          },
        },
      },
    );
    this.ended = this.raft.ended.then(endOf);
    const service = {
      lookup: (key: string) => store.lookup(key),
      confirmRead: () => this.raft.reads.confirm(),
      propose: (key: string, value: Uint8Array) => store.propose(key, value),
      addMember: (peer: bigint, url: string) => this.raft.changes.add(peer, url),
      removeMember: (peer: bigint) => this.raft.changes.remove(peer),
      status: () => this.status(),
    };
    this.#api = createHttpApi({ service, memberId: id, trace, logger });
  }

  get apiPort(): number {
    const address = this.#api.address();
    return typeof address === "object" && address !== null ? address.port : 0;
  }

  async listen(): Promise<void> {
    await listen(this.#api, this.#options.port, API_HOST);
    this.#logger.info(`serving keys on http://127.0.0.1:${this.apiPort}, peers on ${ownUrl(this.#options)}`);
  }

  status(): string {
    return describeStatus(this.raft.status(), this.raft.appliedIndex, this.raft.members, this.storage.stats());
  }

  isLeader(): boolean {
    return this.raft.isLeader;
  }

  /** Stops accepting connections, then shuts down gracefully. */
  stop(): void {
    this.#api.close();
    this.raft.end({ reason: "stopped" });
  }
}

function endOf(end: ReplicaEnd): End {
  return end.reason === "failed" ? { kind: "failed", error: end.error } : { kind: end.reason };
}

function listen(server: SocketServer, port: number, host: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => {
      const reason = error.code === "EADDRINUSE" ? "the port is taken" : error.message;
      reject(new StartError(`cannot listen on ${host}:${port}: ${reason}`, { code: "ListenFailed" }, error));
    });
    server.listen(port, host, resolve);
  });
}
