/**
 * Profile "worker": clients with odd numbers push jobs in transactions, some with an ID or a delay, and the others run
 * workers. A handler writes its effect together with the acknowledgement, throws, postpones or fails its job, hangs, is
 * cut off, or kills its process. That of a plain job writes with the guard, and leaves the acknowledgement to the
 * worker. Some runs have hundreds of those. A job's lease may be read during the job or afterwards. The workers end
 * only when nothing but failed jobs is left.
 */
import { bytesFromLatin1, concatBytes, latin1FromBytes, type Prng } from "@quorate/base";
import {
  ackOp,
  attempt,
  type Claim,
  ClientError,
  Consumers,
  DONE,
  delay,
  ignore,
  JobQueue,
  type Operation,
  operationOf,
  pushOp,
  QueueWorker,
  type Result,
  type Rpc,
  sendWithJobs,
  type Thrown,
  Waiters,
} from "@quorate/client";
import {
  KVService,
  newPutRequest,
  newRangeRequest,
  type RangeResponse,
  type RequestOp,
  type TxnResponse,
} from "@quorate/proto";
import { DONE_PREFIX, EFFECTS_PREFIX, WORKER } from "../../history/recipe-call.ts";
import { prefixed } from "../requests/keys.ts";
import { range, rethrowBug, run, type Script, sleep } from "../script.ts";
import { type ClientContext, type CreateTurn, sideRequest } from "./context.ts";
import { IdleProbe } from "./idle-probe.ts";
import { holdWhileCutOff } from "./lock.ts";
import { ENDS_A_WAIT, outlast, randomTtl, recordCall, report, until, untilRead } from "./recipe.ts";

const ALL_KEYS = { ...prefixed(`${WORKER.queue}/`), keysOnly: true };
/** One worker can finish this many while the cluster recovers. */
const MAX_BACKLOG = 8;
const MAX_WORK_MS = 200;
const MAX_DELAY_MS = 3_000;
const TIMEOUT_MS = 3_000;
/** A worker reports these while it waits for the cluster or for a login. */
const OUTAGES: readonly string[] = ["Unavailable", "Timeout", "Overloaded", "Unauthenticated"];
const IDS = 12;
const READ_LEASE_CHANCE = 0.3;
const PLAIN_JOB = "plain";
/** It kills two processes, and then hangs as a suspect. */
const DEADLY_JOB = "deadly";
const BULK_JOB = `${PLAIN_JOB} bulk`;
const BULK_SHARE = 0.1;
/** This is more than a consumer reads at first. */
const BULK = { requests: 8, jobs: 40, concurrency: 40 };
/** This share of the processes is replaced after a random time, and interrupts its jobs. */
const DEPLOY = { share: 0.2, maxMs: 10_000 };

/** A process that is deployed may take back any of its attempts. */
type Process = { readonly crash: () => void; readonly isDeployed: boolean };

/** Counts the clients that are pushing, and those that are working. The first turn decides on `hasBulk`. */
type Busy = { producers: number; workers: number; hasBulk?: boolean; bulkRequests: number };

export function workerTurns(): CreateTurn {
  const busy: Busy = { producers: 0, workers: 0, bulkRequests: 0 };
  return (ctx) => (random) => {
    busy.hasBulk ??= random.chance(BULK_SHARE);
    return (ctx.client.clientId % 2 === 1 ? produce : work)(ctx, random, busy);
  };
}

function* produce(ctx: ClientContext, random: Prng, busy: Busy): Script {
  const { client, world } = ctx;
  if (client.lacksToken && random.chance(0.3)) restart(ctx);
  if (random.chance(0.2)) return yield* sideRequest(ctx, random);
  if (busy.hasBulk && busy.bulkRequests < BULK.requests) return yield* produceBulk(ctx, busy);
  const read = yield* range(ctx, newRangeRequest(ALL_KEYS));
  if (read === undefined || countIn(read, ["jobs", "delayed"]) >= MAX_BACKLOG || ctx.isStopping()) return;
  const kind = random.chance(0.4) ? PLAIN_JOB : random.chance(0.1) ? DEADLY_JOB : "";
  const [value, called] = [concatBytes([bytesFromLatin1(kind), ctx.inputs.values.next()]), world.history.now()];
  const id = random.chance(0.4) ? `id${random.below(IDS)}` : undefined;
  const delayMs = random.chance(0.3) ? random.below(MAX_DELAY_MS) : 0;
  client.calls += 6;
  busy.producers++;
  const result = yield* commit(client.core, [pushOp(new JobQueue(client.core, WORKER.queue), { value, id, delayMs })]);
  busy.producers--;
  const push = result.error === undefined ? result.value.responses[0]?.response : undefined;
  const isStored =
    result.error?.code === "OutcomeUnknown" ? undefined : push?.kind === "responseTxn" && push.value.succeeded;
  recordCall(ctx, called, { kind: "submit", value: latin1FromBytes(value), delayMs, isStored });
}

function* produceBulk(ctx: ClientContext, busy: Busy): Script {
  const queue = new JobQueue(ctx.client.core, WORKER.queue);
  busy.producers++;
  while (busy.bulkRequests < BULK.requests && !ctx.isStopping()) {
    const request = busy.bulkRequests++;
    const values = Array.from({ length: BULK.jobs }, (_, i) => bytesFromLatin1(`${BULK_JOB} ${request} ${i}`));
    yield* commit(
      queue.rpc,
      values.map((value) => pushOp(queue, { value, id: undefined, delayMs: 0 })),
    );
  }
  busy.producers--;
}

function* commit(rpc: Rpc, success: RequestOp[]): Script<Result<TxnResponse>> {
  const task = sendWithJobs(
    { compare: [], success, failure: [] },
    { rpc, timeoutMs: rpc.timeoutMs, send: (txn) => rpc.call(KVService.txn, txn) },
  );
  return rethrowBug(yield* attempt(operationOf(task)));
}

/** One turn lasts to the end of the run, or to an alarm. */
function* work(ctx: ClientContext, random: Prng, busy: Busy): Script {
  busy.workers++;
  let end: End;
  do {
    end = yield* runProcess(ctx, random, busy);
  } while (end === "crashed");
  if (--busy.workers === 0 && end === "drained") yield* untilNone(ctx, ["waiters", "claims"]);
}

type End = "crashed" | "drained" | "alarm";

function* runProcess(ctx: ClientContext, random: Prng, busy: Busy): Script<End> {
  const crashed = new Waiters();
  let end = "crashed" as End;
  const concurrency = busy.hasBulk ? BULK.concurrency : 1 + random.below(3);
  const deployMs = random.chance(DEPLOY.share) ? random.below(DEPLOY.maxMs) : Number.POSITIVE_INFINITY;
  const probe = new IdleProbe(ctx, concurrency);
  const stop = (why: End): void => {
    end = why;
    probe.stop();
    worker.stop();
  };
  const worker: QueueWorker = new QueueWorker(new JobQueue(probe, WORKER.queue), new Consumers(() => ignore), {
    concurrency,
    sharedLease: random.chance(0.4),
    attempts: WORKER.attempts,
    backoffMs: () => WORKER.backoffMs,
    timeoutMs: TIMEOUT_MS,
    ttl: randomTtl(random),
    handle: (claim) =>
      operationOf(
        probe.occupy(
          detached(
            ctx,
            handle(ctx, random, claim, { crash: () => crashed.wake(DONE), isDeployed: Number.isFinite(deployMs) }),
          ),
        ),
      ),
    onError: (error, claim) => {
      if (!(error instanceof ClientError)) return;
      ctx.world.after(0, () => rethrowBug({ error }));
      if (ENDS_A_WAIT.includes(error.reason)) stop("alarm");
      else if (claim === undefined && !OUTAGES.includes(error.code))
        report(ctx, "wait ended", `stopped waiting: ${error.code}, ${error.message}`);
    },
  });
  const cancel = operationOf(drain(ctx, busy))(() => stop("drained"));
  const cancelDeploy = delay(
    probe.host,
    deployMs,
  )(() => {
    stop(end);
    worker.interrupt(deployMs % 2 === 0);
  });
  yield* outlast(ctx, worker.run(), crashed.next);
  cancelDeploy();
  cancel();
  probe.stop();
  if (end !== "drained") restart(ctx);
  return end;
}

function restart(ctx: ClientContext): void {
  recordCall(ctx, ctx.world.history.now(), { kind: "restart" });
  ctx.client.restart();
}

function* drain(ctx: ClientContext, busy: Busy): Script {
  yield* until(ctx, () => ctx.isStopping() && busy.producers === 0);
  yield* untilNone(ctx, ["jobs", "claims", "tries", "delayed", "timers", "clock"]);
}

function* untilNone(ctx: ClientContext, folders: readonly string[]): Script {
  yield* untilRead(ctx, ALL_KEYS, (read) => countIn(read, folders) === 0);
}

function countIn({ kvs }: RangeResponse, folders: readonly string[]): number {
  return kvs.filter(({ key }) => folders.includes(latin1FromBytes(key).split("/")[1]!)).length;
}

/** Like a user's function, the script continues after the worker has stopped waiting for it. */
function detached<T>({ world }: ClientContext, script: Script<T>): Operation<T> {
  const ended = new Waiters<T>();
  world.after(0, () => run(script, world, (value) => ended.wake({ value })));
  return ended.next;
}

function* handle(
  ctx: ClientContext,
  random: Prng,
  claim: Claim,
  { crash, isDeployed }: Process,
): Script<Thrown | undefined> {
  const { history } = ctx.world;
  const value = latin1FromBytes(claim.job.value);
  const isPlain = value.startsWith(PLAIN_JOB);
  const dice = ctx.isStopping() ? Number.POSITIVE_INFINITY : random.below(value.startsWith(BULK_JOB) ? 2_000 : 100);
  const postpones = dice >= 44 && dice < 50 && !value.startsWith(DEADLY_JOB);
  recordCall(ctx, history.now(), { kind: "run", value, attempt: claim.attempt, postpones: postpones || isDeployed });
  const workMs = random.below(MAX_WORK_MS);
  if (random.chance(READ_LEASE_CHANCE)) readLeaseAfter(ctx, claim, random.below(2 * workMs + 1));
  yield* sleep(ctx, workMs);
  if (value.startsWith(DEADLY_JOB) && !ctx.isStopping()) {
    if (claim.attempt < WORKER.attempts) crash();
    else yield* sleep(ctx, TIMEOUT_MS);
    return { cause: "a deadly job" };
  }
  // Only a new process gets a token after auth was enabled.
  if (dice < (ctx.client.lacksToken ? 15 : 5)) crash();
  if (dice < 35) return { cause: "a fault of the job" };
  if (dice < 41) yield* sleep(ctx, TIMEOUT_MS + random.below(2 * TIMEOUT_MS) - MAX_WORK_MS);
  else if (dice < 44) yield* holdWhileCutOff(ctx, random, claim);
  else if (dice < 52) {
    const note = { attempts: claim.attempt - Number(postpones) };
    claim.decision = postpones ? { note, delayMs: random.pick([0, WORKER.backoffMs]) } : { note };
    return undefined;
  }
  const effect = newPutRequest({ key: bytesFromLatin1(EFFECTS_PREFIX + claim.name), value: claim.job.value });
  if (isPlain) return yield* markDone(claim);
  const { error } = yield* commit(claim.queue.rpc, [{ request: { kind: "requestPut", value: effect } }, ackOp(claim)]);
  return error && { cause: error };
}

function readLeaseAfter(ctx: ClientContext, { ownLease, token }: Claim, ms: number): void {
  if (ownLease === undefined) return;
  const { world } = ctx;
  world.after(ms, () => recordCall(ctx, world.history.now(), { kind: "readLease", lease: ownLease.show(), token }));
}

/** The value tells the checker which claim has written it. */
function* markDone({ name, token, guard, queue }: Claim): Script<Thrown | undefined> {
  const value = newPutRequest({ key: bytesFromLatin1(DONE_PREFIX + name), value: bytesFromLatin1(`${token} ${name}`) });
  const success: RequestOp[] = [{ request: { kind: "requestPut", value } }];
  const { error } = rethrowBug(
    yield* attempt(queue.rpc.call(KVService.txn, { compare: [guard], success, failure: [] })),
  );
  return error && { cause: error };
}
