/**
 * Clients of the Lock and Election services. Each turn has its own lease. A waiter may time out and retry with that
 * lease, or revoke it while its call is open. Most wait without a deadline, so a lost wake-up keeps the run from
 * ending.
 */
import type { Prng } from "@quorate/base";
import { attempt, delay, type LeaseSession, type Operation, operationOf, type RpcMethod, race } from "@quorate/client";
import { ElectionService, encodeUtf8, type LeaderKey, LockService } from "@quorate/proto";
import { QUEUE_PREFIX, type RequestOf } from "../../history/service-call.ts";
import { between } from "../../plan/draw.ts";
import { type ClientContext, FINISHED, openSession, perform, type Turn } from "../profiles/context.ts";
import { type Script, sleep } from "../script.ts";

const LOCK = encodeUtf8(`${QUEUE_PREFIX}lock`);
const ELECTION = encodeUtf8(`${QUEUE_PREFIX}election`);
const MAX_TRIES = 3;
const MAX_HOLD_MS = 1_200;
const MAX_OBSERVE_MS = 4_000;
/** Longer than any run. */
const NO_DEADLINE_MS = 3_600_000;
/** A holder crashes: it neither releases nor revokes, and its lease expires. */
const CRASH_CHANCE = 0.07;

/** One turn of a client that queues for a lock or an election. */
type Contender = { readonly ctx: ClientContext; readonly session: LeaseSession; readonly random: Prng };

export function lockerTurn(ctx: ClientContext): Turn {
  return contenderTurn(ctx, function* (contender) {
    const { session, random } = contender;
    const request = (): RequestOf<"lock"> => ({ name: LOCK, lease: session.id });
    const held = yield* acquire(contender, LockService.lock, request);
    if (held === undefined) return false;
    yield* sleep(ctx, random.below(MAX_HOLD_MS));
    // The holder gets the lock again at once.
    if (random.chance(0.15)) yield* acquire(contender, LockService.lock, request);
    if (random.chance(CRASH_CHANCE)) return true;
    if (random.chance(0.8)) yield* ctx.client.call(LockService.unlock, { key: held.key });
    return false;
  });
}

export function candidateTurn(ctx: ClientContext): Turn {
  return contenderTurn(ctx, function* (contender) {
    const { session, random } = contender;
    const value = (): Uint8Array => ctx.inputs.values.next();
    let deposed: LeaderKey | undefined;
    do {
      const won = yield* acquire(contender, ElectionService.campaign, () => ({
        name: ELECTION,
        lease: session.id,
        value: value(),
      }));
      if (won === undefined) return false;
      const { leader } = won;
      // The key has the same name as in the last term; only its revision differs.
      if (deposed !== undefined) {
        yield* ctx.client.call(ElectionService.proclaim, { leader: deposed, value: value() });
        yield* ctx.client.call(ElectionService.resign, { leader: deposed });
      }
      for (let i = between(random, 1, 2); i > 0; i--) {
        yield* sleep(ctx, random.below(MAX_HOLD_MS));
        yield* ctx.client.call(ElectionService.proclaim, { leader, value: value() });
      }
      if (random.chance(CRASH_CHANCE)) return true;
      yield* ctx.client.call(ElectionService.resign, { leader });
      if (random.chance(0.3)) yield* ctx.client.call(ElectionService.proclaim, { leader, value: value() });
      deposed = leader;
    } while (random.chance(0.3) && !ctx.isStopping());
    return false;
  });
}

export function observerTurn({ client }: ClientContext): Turn {
  const request = { name: ELECTION };
  const observe: Operation<void> = (onEnd) =>
    client.core.download(ElectionService.observe, request, { onMessage: () => {}, onEnd }).close;
  return function* (random) {
    yield* client.call(ElectionService.leader, request);
    yield* attempt(race(observe, delay(client.host, random.below(MAX_OBSERVE_MS))));
  };
}

/** `contend` returns true if the client crashes. */
function contenderTurn(ctx: ClientContext, contend: (one: Contender) => Script<boolean>): Turn {
  return function* (random) {
    const session = yield* openSession(ctx, between(random, 2, 4));
    if (session === undefined) return;
    const hasCrashed = yield* contend({ ctx, session, random });
    session.stop(FINISHED);
    if (!hasCrashed) yield* perform(ctx, { kind: "leaseRevoke", request: { ID: session.id } });
  };
}

/** Waits in the queue. Returns undefined if the client gave up; its call may then still be open. */
function* acquire<Req, Res>(
  { ctx: { client }, session, random }: Contender,
  method: RpcMethod<Req, Res>,
  request: () => Req,
): Script<Res | undefined> {
  for (let tries = 0; tries < MAX_TRIES && session.isAlive; tries++) {
    const dice = random.below(100);
    const shortMs = between(random, 1, MAX_HOLD_MS);
    const call = operationOf(client.call(method, request(), dice < 15 ? shortMs : NO_DEADLINE_MS));
    const deadline = delay(client.host, dice >= 15 && dice < 25 ? shortMs : Number.POSITIVE_INFINITY);
    const end = yield* attempt(race(leftOpen(call), deadline, session.ended));
    if (end.error !== undefined || end.value === undefined) break;
    if (end.value.error === undefined) return end.value.value;
    if (random.chance(0.3)) break;
  }
  return undefined;
}

/** The operation continues when it is cancelled, and its result is dropped. */
function leftOpen<T>(operation: Operation<T>): Operation<T> {
  return (done) => {
    let isWanted = true;
    operation((result) => isWanted && done(result));
    return () => {
      isWanted = false;
    };
  };
}
