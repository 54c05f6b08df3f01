/** Connects the `control` package's logic for --join to a real client, the peer ports and the clock. */
import type { Server } from "node:http";
import { messageOf } from "@quorate/base";
import type { ClientCore } from "@quorate/client";
import {
  type Admission,
  Founding,
  type FoundingVerdict,
  finishJoin,
  type JoinDeps,
  type JoinedMember,
  type JoinRuntime,
  join,
  withoutNeighbours,
} from "@quorate/control";
import { textsOf } from "@quorate/flags";
import { ensureAutoCertificate, listenOn, rejectionLog, uniqueUrls } from "@quorate/http";
import { createPeerServer, type TlsOptions as PeerTls } from "@quorate/rafthttp";
import type { DataDir } from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import type { Config, JoinConfig } from "../config/config.ts";
import { readJoinRecord, removeJoinRecord } from "../data-dir/node-join-record.ts";
import { askVersionAndDowngrade } from "../peers/node-ask-members.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";
import { refuseMisdirected } from "../peers/node-reception.ts";
import { openRemoteClient } from "./discovery/node-remote-client.ts";
import type { ClusterPlan } from "./initial-cluster.ts";
import { lostDiskDeps } from "./node-lost-disk.ts";

/** A nearby member that takes longer to respond counts as down. */
const PROBE_MS = 3_000;

type ClientRuntime = JoinRuntime & { readonly roundTripMs: () => number };

export type JoiningDeps = {
  readonly client: PeerClient;
  readonly logger: StructuredLogger;
  readonly onWaiting?: JoinRuntime["onWaiting"];
  readonly peerTls?: PeerTls | undefined;
};

/**
 * Asks the cluster to add this empty member as a learner. Returns undefined if the member must bootstrap instead.
 * @param founders the new cluster that the member may bootstrap.
 * @throws StartError
 */
export function seekAdmission(
  options: Config & { readonly join: JoinConfig },
  founders: ClusterPlan | undefined,
  deps: JoiningDeps,
): Promise<Admission | undefined> {
  return withJoinRuntime(options.join, deps, async (runtime) => {
    if (founders !== undefined && (await decideFounding(options, founders, { ...deps, runtime })) === "bootstrap")
      return undefined;
    return joinWith(options, runtime, deps);
  });
}

/** Runs `use` with a client that is connected to the --join endpoints, and then closes the client. */
export async function withJoinRuntime<T>(
  remote: JoinConfig,
  { logger, onWaiting }: Pick<JoiningDeps, "logger" | "onWaiting">,
  use: (runtime: ClientRuntime) => Promise<T>,
): Promise<T> {
  const core = await openRemoteClient(remote);
  try {
    return await use({ ...runtimeOf(core, logger), onWaiting });
  } finally {
    core.pool.close();
  }
}

/** @throws StartError */
export async function joinWith(
  options: Config & { readonly join: JoinConfig },
  runtime: ClientRuntime,
  deps: JoiningDeps,
): Promise<Admission> {
  const { name, advertiseVersion, initialAdvertisePeerUrls } = options;
  const own = {
    name,
    advertiseVersion,
    peerUrls: textsOf(initialAdvertisePeerUrls),
    replaces: options.join.replaces,
    isReplica: options.join.isReplica === true,
    maxLearners: options.maxLearners,
    learnerTimeoutMs: options.join.learnerTimeoutMs,
  };
  const assumeDistance = (): void => deps.client.distances.assume(runtime.roundTripMs());
  const probe: JoinDeps["askVersion"] = (peer, done) => {
    assumeDistance();
    askVersionAndDowngrade(deps.client, peer, PROBE_MS).then(done, () => done(undefined));
  };
  const admission = await new Promise<Admission>((done, failed) =>
    join(own, { ...runtime, askVersion: probe }, done, failed),
  );
  assumeDistance();
  return admission;
}

function decideFounding(
  options: Config,
  { id, clusterId, members }: ClusterPlan,
  deps: JoiningDeps & { readonly runtime: JoinRuntime },
): Promise<FoundingVerdict> {
  const { client, runtime } = deps;
  const founding = new Founding({ ...runtime, ...lostDiskDeps({ client, id, others: members }), clusterId });
  const serve = (path: string): string | undefined => (founding.serve(path) ? "" : undefined);
  return servingPeers(options, deps, { id, serve }, () => new Promise((done) => founding.decide(done)));
}

/**
 * Listens on the peer URLs while `decide` runs, so that other starting members can query this member. `serve` returns
 * the body of a 200 response, or undefined for a 503.
 */
export async function servingPeers<T>(
  { listenPeerUrls, peerTls: tlsConfig }: Config,
  { logger, peerTls }: JoiningDeps,
  { id, serve }: { readonly id: bigint; readonly serve: (path: string) => string | undefined },
  decide: () => Promise<T>,
): Promise<T> {
  const onRefused = rejectionLog(logger, "peer", () => performance.now());
  const servers: Server[] = [];
  try {
    for (const url of uniqueUrls(listenPeerUrls)) {
      if (url.secure) await ensureAutoCertificate(tlsConfig?.own, logger);
      const server = createPeerServer(
        url.secure ? peerTls : undefined,
        (request, response) => {
          if (refuseMisdirected(id, request, response)) return;
          const body = serve(request.url ?? "");
          response.writeHead(body === undefined ? 503 : 200).end(body);
        },
        onRefused,
      );
      servers.push(server);
      await listenOn(server, url);
    }
    return await decide();
  } finally {
    for (const server of servers) server.close().closeAllConnections();
  }
}

/**
 * Finishes an unfinished --join in the background: gets this member promoted from learner to voter, unless it is a read
 * replica. It gives up when the server stops.
 */
export function finishOwnJoin(
  { join: remote }: Config,
  dir: DataDir,
  server: { readonly member: JoinedMember; readonly ready: Promise<void>; readonly ended: Promise<unknown> },
  logger: StructuredLogger,
): void {
  if (remote === undefined) return;
  const { memberId, machine } = server.member;
  const record = readJoinRecord(dir);
  const own = machine.parts.cluster.members.get(memberId) ?? record?.find(({ id }) => id === memberId);
  if (remote.isReplica === true && own !== undefined && own.isReplica !== true)
    logger.warn("--replica is ignored, because this member has data and is not a read replica");
  if (record === undefined) return;
  const promote = async (core: ClientCore): Promise<void> => {
    const isVoter = await new Promise<boolean>((resolve) => {
      // Start outside the promise's executor, which would catch an exception that must stop the member.
      queueMicrotask(() => {
        const cancel = finishJoin(server.member, runtimeOf(core, logger), () => resolve(true));
        void server.ended.then(cancel).then(() => resolve(false));
      });
    });
    core.pool.close();
    if (isVoter) removeJoinRecord(dir);
  };
  const finished = own?.isReplica
    ? server.ready.then(() => removeJoinRecord(dir))
    : openRemoteClient(remote).then(promote);
  finished.catch((error: unknown) => logger.error("cannot finish joining the cluster", { error: messageOf(error) }));
}

function runtimeOf(core: ClientCore, logger: StructuredLogger): ClientRuntime {
  const { host, pool } = core;
  const call: JoinRuntime["call"] = (method, request, done) => void core.call(method, request)(done);
  const endpoints = pool.statuses.map(({ url }) => url);
  return {
    logger,
    roundTripMs: () => pool.roundTripMs,
    now: () => host.now(),
    timers: { after: (ms, wake) => host.after(ms, wake) },
    call: withoutNeighbours(call, endpoints, () => pool.pick(true)?.connection.channel.close()),
  };
}
