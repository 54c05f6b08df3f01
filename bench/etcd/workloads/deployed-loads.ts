/** The loads of the group `deployed`, each after the fill that it needs. Each runs in its own process (loader-main.ts). */
import { Prng } from "@quorate/base";
import { bytesMethod } from "@quorate/grpc";
import { getPrefix, put, watchPrefix } from "@quorate/harness";
import {
  decodeRangeResponse,
  encodeLeaseGrantRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
  encodeWatchRequest,
  LeaseService,
  newRequestOp,
  newTxnRequest,
  type PutRequest,
  WatchService,
} from "@quorate/proto";
import { WatchTally } from "../watch-tally.ts";
import { type Connections, GRANT, PUT, RANGE, runEach, runWorkers, TXN } from "./connections.ts";
import { type Deployment, type Measured, Phase } from "./deployed-phase.ts";
import { LIST_PAGE, list } from "./list.ts";

/** Each lease is renewed, each watcher resumes and each list is read once in this time. */
const PERIOD_SECONDS = 5;
const FILL_WORKERS = 64;
const TXN_WORKERS = 8;
const TXN_PUTS = 50;

const LEASED = "/leased/";
const LEASED_BYTES = 64;
/** The leases must outlive the turns of the other systems. */
const TTL_SECONDS = 3_600;
const LEASES_PER_STREAM = 50;
/** etcd's Go client sends the renewals that are due twice a second, which is a tenth of its leases. */
const RENEWALS_AT_ONCE = LEASES_PER_STREAM / (2 * PERIOD_SECONDS);

const HISTORY = "/history/";
const HISTORY_BYTES = 1_024;
const HISTORY_KEYS = 1_000;
const REVISIONS_PER_WATCHER = 10;
/** The history and the listed keys are each spread over so many prefixes. */
const FOLDERS = 50;
const WATCH = bytesMethod(WatchService.watch.path, { isClientStreaming: true, isServerStreaming: true });

const LISTED = "/registry/pods/";
const LISTED_BYTES = 4_096;

type Filled = { readonly refused: number };

/** Grants the leases with the IDs from 1, and attaches a key to each. */
export async function grantLeases(job: Deployment): Promise<Filled> {
  const connections = await new Phase(job).connect();
  await runEach(job.scale.leases, FILL_WORKERS, (n) =>
    connections.call(n, GRANT, encodeLeaseGrantRequest({ ID: BigInt(n + 1), TTL: TTL_SECONDS })),
  );
  const value = "x".repeat(LEASED_BYTES);
  return putAll(connections, job.scale.leases, (n) => put(`${LEASED}${n}`, value, { lease: BigInt(n + 1) }));
}

export async function renewLeases(job: Deployment): Promise<Measured<"renew">> {
  const { leases } = job.scale;
  const phase = new Phase(job);
  const length = leases / LEASES_PER_STREAM;
  const connections = await phase.connect(length);
  const streams = Array.from({ length }, (_, worker) => openKeepAlive(connections, worker));
  const call = (n: number): Promise<unknown> => {
    const renew = streams[n % length] as Renew;
    return runWorkers(RENEWALS_AT_ONCE, (i) => renew(BigInt(((n * RENEWALS_AT_ONCE + i) % leases) + 1)));
  };
  const measured = await phase.measure({ renew: { perSecond: leases / PERIOD_SECONDS / RENEWALS_AT_ONCE, call } });
  await checkCount(connections, 0, LEASED, leases);
  return measured;
}

type Renew = (id: bigint) => Promise<void>;

/** The load fails unless the responses come in the order of the requests, each with the full TTL. */
function openKeepAlive(connections: Connections, worker: number): Renew {
  const pending: { readonly id: bigint; readonly resolve: () => void }[] = [];
  const stream = connections.stream(worker, LeaseService.leaseKeepAlive, ({ ID, TTL }) => {
    const oldest = pending.shift();
    if (oldest?.id !== ID || TTL !== TTL_SECONDS)
      throw new Error(`the renewal of lease ${oldest?.id} returned lease ${ID} with a TTL of ${TTL}`);
    oldest.resolve();
  });
  return (id) =>
    new Promise((resolve) => {
      pending.push({ id, resolve });
      stream.write({ ID: id });
    });
}

/** Each put needs a revision of its own, so this fill cannot use transactions. */
export async function writeHistory(job: Deployment): Promise<Filled> {
  const connections = await new Phase(job).connect();
  const value = "x".repeat(HISTORY_BYTES);
  await runEach(job.scale.watchers * REVISIONS_PER_WATCHER, FILL_WORKERS, (n) =>
    connections.call(n, PUT, encodePutRequest(put(`${HISTORY}${n % FOLDERS}/${n % HISTORY_KEYS}`, value))),
  );
  return { refused: connections.refused };
}

/** One watcher in fifty receives the whole history, and each of the others the events of one prefix. */
export async function resumeWatchers(job: Deployment & { startRevision: number }): Promise<Measured<"resume">> {
  const { scale, startRevision } = job;
  const revisions = scale.watchers * REVISIONS_PER_WATCHER;
  const phase = new Phase(job);
  const connections = await phase.connect(scale.watchers);
  const catchUp = (worker: number): Promise<{ cancel: () => void }> =>
    new Promise((resolve) => {
      const folder = worker % FOLDERS;
      const [prefix, events] = folder === 0 ? [HISTORY, revisions] : [`${HISTORY}${folder}/`, revisions / FOLDERS];
      const tally = new WatchTally();
      const stream = connections.stream(worker, WATCH, (response) => {
        tally.add(response, 0, response.length);
        if (tally.events > events) throw new Error(`a watcher received ${tally.events} events instead of ${events}`);
        if (tally.events === events) resolve(stream);
      });
      stream.write(encodeWatchRequest(watchPrefix(prefix, { startRevision })));
    });
  const call = async (): Promise<void> => {
    const streams = await Promise.all(Array.from({ length: scale.watchers }, (_, worker) => catchUp(worker)));
    for (const stream of streams) stream.cancel();
  };
  const smallClient = await phase.smallClient(await phase.connect());
  return phase.measure({ ...smallClient, resume: { perSecond: 1 / PERIOD_SECONDS, call } });
}

export async function fillListed(job: Deployment): Promise<Filled> {
  const random = new Prng(1);
  const value = "x".repeat(LISTED_BYTES);
  // The random part makes the order of the keys differ from that of their revisions.
  const keyOf = (n: number): string => `${LISTED}namespace-${n % FOLDERS}/application-${random.below(100)}-${n}`;
  return putAll(await new Phase(job).connect(), job.scale.listedKeys, (n) => put(keyOf(n), value));
}

export async function listAll(job: Deployment): Promise<Measured<"pages" | "keysOnly" | "get">> {
  const { listedKeys } = job.scale;
  const phase = new Phase(job);
  const [heavy, light] = [await phase.connect(), await phase.connect()];
  const read = async (worker: number, keysOnly: boolean): Promise<void> => {
    const request = getPrefix(LISTED, { keysOnly, limit: keysOnly ? 0 : LIST_PAGE });
    const { keys, valueBytes } = await list(heavy, worker, request);
    if (keys !== listedKeys || valueBytes !== (keysOnly ? 0 : keys * LISTED_BYTES))
      throw new Error(`a list has ${keys} keys and ${valueBytes} bytes of values`);
  };
  return phase.measure({
    ...(await phase.smallClient(light)),
    pages: { perSecond: 1 / PERIOD_SECONDS, call: (n: number) => read(n, false) },
    keysOnly: { perSecond: 1 / PERIOD_SECONDS, call: (n: number) => read(n + 1, true) },
    count: { perSecond: 1, call: (n: number) => checkCount(light, n, LISTED, listedKeys) },
  });
}

async function putAll(connections: Connections, count: number, putOf: (n: number) => PutRequest): Promise<Filled> {
  await runEach(Math.ceil(count / TXN_PUTS), TXN_WORKERS, (txn) => {
    const first = txn * TXN_PUTS;
    const success = Array.from({ length: Math.min(TXN_PUTS, count - first) }, (_, i) =>
      newRequestOp({ request: { kind: "requestPut", value: putOf(first + i) } }),
    );
    return connections.call(0, TXN, encodeTxnRequest(newTxnRequest({ success })));
  });
  return { refused: connections.refused };
}

async function checkCount(connections: Connections, worker: number, prefix: string, keys: number): Promise<void> {
  const request = encodeRangeRequest(getPrefix(prefix, { countOnly: true }));
  const { count } = decodeRangeResponse(await connections.call(worker, RANGE, request));
  if (count !== keys) throw new Error(`${prefix} has ${count} keys instead of ${keys}`);
}
