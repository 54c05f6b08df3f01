/** The `endpoint` commands, and etcdctl's version of `defrag`. They open a separate connection to each endpoint. */
import { formatBytes, idToHex, messageOf } from "@quorate/base";
import { type Client, connect } from "@quorate/client";
import { formatGoDuration } from "@quorate/flags";
import { type HashKVResponse, MaintenanceService, type StatusResponse } from "@quorate/proto";
import type { Context } from "../command.ts";
import { hasCode } from "../failure.ts";
import type { Flag } from "../values.ts";
import { DEADLINE_EXCEEDED, ETCDCTL_EXIT, Exit, exitWith, reasonOf } from "./exit.ts";
import { goMessage, percentQ } from "./go-format.ts";
import { alarmName, alarmsOf } from "./node-cluster.ts";
import { fieldLines, headerFields, printerOf, type Runner, type Runners, tabular } from "./print.ts";

type ClusterFlag = { cluster: Flag<boolean> };
type Health = { readonly endpoint: string; readonly health: boolean; readonly took: string; readonly error?: string };
type Answer<R> = { readonly endpoint: string; readonly response: R };

const PLAIN = /^(http|unix):/;

const health: Runner<ClusterFlag> = async (context, _, { cluster }) => {
  const { out } = context;
  const print = printerOf<Health[]>(out, {
    simple: (all) =>
      all.flatMap((one) =>
        one.health ? `${one.endpoint} is healthy: successfully committed proposal: took = ${one.took}` : [],
      ),
    json: (all) => all,
    fields: (all) =>
      all.flatMap(({ endpoint, health, took, error = "" }) => [
        ...fieldLines({ Endpoint: percentQ(endpoint), Health: health, Took: took, Error: error }),
        "",
      ]),
    table: (all) => ({
      heading: ["ENDPOINT", "HEALTH", "TOOK", "ERROR"],
      rows: all.map(({ endpoint, health, took, error = "" }) => [endpoint, `${health}`, took, error]),
    }),
  });
  const all = await Promise.all((await endpointsOf(context, cluster)).map((url) => healthOf(context, url)));
  print(all);
  const unhealthy = all.filter((one) => !one.health);
  if ((out.format ?? "simple") === "simple")
    for (const one of unhealthy) out.note(`${one.endpoint} is unhealthy: failed to commit proposal: ${one.error}`);
  if (unhealthy.length > 0) throw new Exit("unhealthy cluster", ETCDCTL_EXIT.error);
};

const status: Runner<ClusterFlag> = async (context, _, { cluster }) => {
  const print = printerOf<Answer<StatusResponse>[]>(context.out, {
    ...tabular((all: Answer<StatusResponse>[]) => ({
      heading: [
        ...["ENDPOINT", "ID", "VERSION", "DB SIZE", "IS LEADER", "IS LEARNER"],
        ...["RAFT TERM", "RAFT INDEX", "RAFT APPLIED INDEX", "ERRORS"],
      ],
      rows: all.map(statusRow),
    })),
    json: (all) => all.map(({ endpoint, response }) => ({ Endpoint: endpoint, Status: goMessage(response) })),
    fields: (all) => all.flatMap(statusFields),
  });
  const { answers, reason } = await askAll(context, cluster, "status", (db) => db.call(MaintenanceService.status, {}));
  print(answers);
  return reason === undefined ? 0 : ETCDCTL_EXIT.error;
};

const hashkv: Runner<ClusterFlag & { rev: Flag<number | undefined> }> = async (
  context,
  _,
  { cluster, rev: revision = 0 },
) => {
  const print = printerOf<Answer<HashKVResponse>[]>(context.out, {
    ...tabular((all: Answer<HashKVResponse>[]) => ({
      heading: ["ENDPOINT", "HASH"],
      rows: all.map(({ endpoint, response }) => [endpoint, `${response.hash}`]),
    })),
    json: (all) => all.map(({ endpoint, response }) => ({ Endpoint: endpoint, HashKV: goMessage(response) })),
    fields: (all) =>
      all.flatMap(({ endpoint, response }) => [
        ...headerFields(response),
        ...fieldLines({ Endpoint: percentQ(endpoint), Hash: response.hash }),
        "",
      ]),
  });
  const ask = (db: Client): Promise<HashKVResponse> => voter(db).call(MaintenanceService.hashKV, { revision });
  const { answers, reason } = await askAll(context, cluster, "hash", ask);
  print(answers);
  if (reason !== undefined) throw new Exit(reason, ETCDCTL_EXIT.error);
};

export const defrag: Runner<ClusterFlag> = async (context, _, { cluster }) => {
  const { out, timeoutMs = Number.POSITIVE_INFINITY } = context;
  let exitCode = 0;
  for (const url of await endpointsOf(context, cluster)) {
    try {
      await at(context, url, (db) => voter(db).call(MaintenanceService.defragment, {}, { timeoutMs }));
      out.line(`Finished defragmenting etcd member[${url}]`);
    } catch (error) {
      if (hasCode(error, "AuthFailed")) throw error;
      out.note(`Failed to defragment etcd member[${url}] (${explain(context, error)})`);
      exitCode = ETCDCTL_EXIT.error;
    }
  }
  return exitCode;
};

export function endpointRunners(): Runners {
  return { "endpoint health": health, "endpoint status": status, "endpoint hashkv": hashkv, defrag };
}

async function endpointsOf(context: Context, isCluster: boolean): Promise<readonly string[]> {
  const { endpoints } = await context.connectOptions();
  if (!isCluster) return endpoints;
  const describe = (reason: string): string => `failed to fetch endpoints from etcd cluster member list: ${reason}`;
  const failed = (error: unknown): never => exitWith(ETCDCTL_EXIT.error, describe)(explain(context, error));
  // A serializable list needs no quorum, so the members can still be inspected when the quorum is lost.
  const members = context.connect().then((db) => db.cluster.members({ serializable: true }));
  return (await members.catch(failed)).flatMap(({ clientUrls }) => clientUrls);
}

/**
 * Runs `work` with a client for one URL. If the user gave only TLS endpoints, a URL without TLS is rejected, so that
 * the password is never sent in plain text.
 */
async function at<T>(context: Context, url: string, work: (db: Client) => Promise<T>): Promise<T> {
  const options = await context.connectOptions();
  const isPlain = (one: string): boolean => PLAIN.test(one) || (options.tls === undefined && !/^\w+s:\/\//.test(one));
  if (isPlain(url) && !options.endpoints.some(isPlain)) throw new Error("it has no TLS, unlike the given endpoints");
  const db = await connect({ ...options, endpoints: [url], tls: isPlain(url) ? undefined : options.tls });
  try {
    return await work(db);
  } finally {
    await db.close({ force: true });
  }
}

/** Fails at once if the endpoint is a learner. Otherwise the client would wait for the learner's promotion. */
function voter(db: Client): Client {
  if (db.endpoints[0]?.isLearner === true) throw new Error("etcdserver: rpc not supported for learner");
  return db;
}

/** Returns etcdctl's text for an error. If that text only reports a timeout, the real cause is printed as a warning. */
function explain({ out }: Context, error: unknown): string {
  const reason = reasonOf(error);
  if (reason === DEADLINE_EXCEEDED) out.note(`Warning: ${messageOf(error)}`);
  return reason;
}

async function healthOf(context: Context, endpoint: string): Promise<Health> {
  const startMs = performance.now();
  const problem = await at(context, endpoint, async (db) => {
    // As in etcdctl, "permission denied" counts as healthy, because the read has still reached a quorum.
    await voter(db)
      .get("health")
      .catch((error: unknown) => (hasCode(error, "PermissionDenied") ? undefined : Promise.reject(error)));
    const names = await alarmsOf(db).then(
      ({ alarms }) => alarms.map(({ alarm }) => `${alarmName(alarm)} `).join(""),
      () => undefined,
    );
    return names === undefined ? "Unable to fetch the alarm list" : names && `Active Alarm(s): ${names}`;
  }).catch((error: unknown) => explain(context, error) || "unknown error");
  const took = formatGoDuration(Number((performance.now() - startMs).toFixed(6)));
  return { endpoint, health: problem === "", took, ...(problem === "" ? {} : { error: problem }) };
}

/** Sends a request to every endpoint. In the result, `reason` is the error of the last endpoint that failed. */
async function askAll<R>(
  context: Context,
  isCluster: boolean,
  what: string,
  ask: (db: Client) => Promise<R>,
): Promise<{ readonly answers: Answer<R>[]; readonly reason: string | undefined }> {
  const endpoints = await endpointsOf(context, isCluster);
  const results = await Promise.allSettled(endpoints.map((url) => at(context, url, ask)));
  const answers: Answer<R>[] = [];
  let reason: string | undefined;
  for (const [i, result] of results.entries()) {
    if (result.status === "fulfilled") answers.push({ endpoint: endpoints[i]!, response: result.value });
    else if (hasCode(result.reason, "AuthFailed")) throw result.reason;
    else {
      reason = explain(context, result.reason);
      context.out.note(`Failed to get the ${what} of endpoint ${endpoints[i]} (${reason})`);
    }
  }
  return { answers, reason };
}

function statusRow({ endpoint, response }: Answer<StatusResponse>): string[] {
  const { header, version, dbSize, leader, isLearner, raftTerm, raftIndex, raftAppliedIndex, errors } = response;
  const id = header?.memberId ?? 0n;
  return [
    ...[endpoint, idToHex(id), version, formatBytes(dbSize), leader === id, isLearner],
    ...[raftTerm, raftIndex, raftAppliedIndex, errors.join(", ")],
  ].map(String);
}

function statusFields({ endpoint, response }: Answer<StatusResponse>): string[] {
  const fields = {
    Version: percentQ(response.version),
    DBSize: response.dbSize,
    Leader: response.leader,
    IsLearner: response.isLearner,
    RaftIndex: response.raftIndex,
    RaftAppliedIndex: response.raftAppliedIndex,
    Errors: `[${response.errors.join(" ")}]`,
    Endpoint: percentQ(endpoint),
  };
  return [...headerFields(response), ...fieldLines(fields), ""];
}
