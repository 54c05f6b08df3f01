/**
 * Profile "queue": clients with odd numbers push jobs, and the others take them. Consumers give up, return jobs, are
 * cut off or die. Producers sometimes wait for the queue to be empty, and consumers end only when it is.
 */
import { latin1FromBytes, type Prng } from "@quorate/base";
import {
  attempt,
  Batches,
  type Claim,
  Consumers,
  ignore,
  JobQueue,
  operationOf,
  perform,
  type Rpc,
} from "@quorate/client";
import { newRangeRequest } from "@quorate/proto";
import type { Moment } from "../../history/history.ts";
import { QUEUE_NAME } from "../../history/recipe-call.ts";
import { prefixed } from "../requests/keys.ts";
import { range, rethrowBug, type Script, sleep } from "../script.ts";
import { type ClientContext, type CreateTurn, FINISHED, sideRequest } from "./context.ts";
import { holdWhileCutOff } from "./lock.ts";
import { burst, outlast, randomDeadline, randomTtl, recordCall, seekToken, until, untilRead } from "./recipe.ts";

const COUNT_JOBS = { ...prefixed(`${QUEUE_NAME}/jobs/`), countOnly: true };
/** Few enough for one consumer to finish while the cluster recovers. */
const MAX_BACKLOG = 8;
const MAX_WORK_MS = 200;
const STALL_CHANCE = 0.1;
const MAX_STALL_START_MS = 30;
const STALL_MS = 2_500;

/** How many clients are pushing, and how many are consuming. */
type Busy = { producers: number; consumers: number };

export function queueTurns(): CreateTurn {
  const busy: Busy = { producers: 0, consumers: 0 };
  return (ctx) => {
    // A producer keeps its handle, with which it guesses positions, until its process restarts.
    let queue: JobQueue | undefined;
    const queueOf = (core: Rpc): JobQueue => {
      if (queue?.rpc !== core) queue = new JobQueue(core, QUEUE_NAME);
      return queue;
    };
    return (random) =>
      ctx.client.clientId % 2 === 1 ? produce(ctx, random, busy, queueOf) : consume(ctx, random, busy);
  };
}

function* produce(ctx: ClientContext, random: Prng, busy: Busy, queueOf: (core: Rpc) => JobQueue): Script {
  const { client, world } = ctx;
  seekToken(ctx, random);
  if (random.chance(0.3)) return yield* sideRequest(ctx, random);
  if (random.chance(0.15)) yield* untilRead(ctx, COUNT_JOBS, ({ count }) => count === 0 || busy.consumers === 0);
  const backlog = yield* range(ctx, newRangeRequest(COUNT_JOBS));
  if (backlog === undefined || backlog.count >= MAX_BACKLOG || ctx.isStopping()) return;
  const { core } = client;
  const batches = new Batches<Uint8Array, string>(client.host);
  busy.producers++;
  // A push whose response is overdue must not be stored again after a consumer has finished its job.
  if (random.chance(STALL_CHANCE))
    client.host.after(
      random.below(MAX_STALL_START_MS),
      () => (client.link.stalledUntilMs = client.host.now() + STALL_MS),
    );
  yield* burst(ctx, random, function* () {
    // Each consumer reads the queue for a job, and one takes and acknowledges it.
    client.calls += 4;
    const [input, called] = [ctx.inputs.values.next(), world.history.now()];
    const newStep = () => queueOf(core).pushStep();
    const result = rethrowBug(yield* attempt(batches.submit("", { input, timeoutMs: core.timeoutMs }, newStep)));
    const id = result.error === undefined ? result.value : undefined;
    recordCall(ctx, called, { kind: "push", value: latin1FromBytes(input), id, error: result.error?.code });
  });
  busy.producers--;
}

/** One turn lasts to the end of the run, or to an alarm. */
function* consume(ctx: ClientContext, random: Prng, busy: Busy): Script {
  let isOver = false;
  function* drained(): Script<undefined> {
    yield* until(ctx, () => ctx.isStopping() && busy.producers === 0);
    yield* untilRead(ctx, COUNT_JOBS, ({ count }) => count === 0);
    isOver = true;
  }
  let consumers: { readonly rpc: Rpc; readonly all: Consumers; readonly ttl: number } | undefined;
  // A call that follows an abandoned one at once continues its wait, and gets the claim that is already on its way.
  let waitingSince: Moment | undefined;
  busy.consumers++;
  while (!isOver) {
    seekToken(ctx, random);
    const queue = new JobQueue(ctx.client.core, QUEUE_NAME);
    const called: Moment = waitingSince ?? ctx.world.history.now();
    const ends = [randomDeadline(ctx, random, ctx.isStopping() ? 0 : 0.15), operationOf(drained())];
    if (consumers?.rpc !== queue.rpc)
      consumers = { rpc: queue.rpc, all: new Consumers(() => ignore), ttl: randomTtl(random) };
    const take = consumers.all.take(queue, consumers.ttl, random.chance(0.2));
    const { value: claim, hasFailed } = yield* outlast(ctx, perform(take), ...ends);
    waitingSince = claim === undefined ? called : undefined;
    if (claim !== undefined) yield* work(ctx, random, claim, called);
    isOver ||= hasFailed;
  }
  busy.consumers--;
}

function* work(ctx: ClientContext, random: Prng, claim: Claim, called: Moment): Script {
  const { history } = ctx.world;
  const { token, session } = claim;
  const [id, value] = [claim.name, latin1FromBytes(claim.job.value)];
  const released = undefined as Moment | undefined;
  const take = recordCall(ctx, called, { kind: "take", id, value, token, lease: session.id, released });
  session.ended(() => (take.released ??= history.now()));
  if (!ctx.isStopping()) yield* sleep(ctx, random.below(MAX_WORK_MS));
  const dice = ctx.isStopping() ? Number.POSITIVE_INFINITY : random.below(100);
  if (dice < 4) {
    session.stop(FINISHED);
    return ctx.client.restart();
  }
  if (dice < 8) yield* holdWhileCutOff(ctx, random, claim);
  else if (dice < 20) return yield* session.close(FINISHED);
  const ackCalled = history.now();
  take.released ??= ackCalled;
  const { error } = rethrowBug(yield* attempt(operationOf(claim.ack())));
  recordCall(ctx, ackCalled, { kind: "ack", id, token, error: error?.code });
  yield* session.close(FINISHED);
}
