/**
 * Profile "lock": the client's locks. A holder increments a counter with transactions that check its fencing token. It
 * stops after an increment with an unknown outcome, which could still be applied while its key exists and undo a later
 * one. Waiters give up or lose their keys, and holders crash, are cut off or lose theirs.
 */
import { EMPTY_BYTES, type Prng } from "@quorate/base";
import {
  acquireLock,
  attempt,
  type Claim,
  delay,
  type Hold,
  operationOf,
  perform,
  race,
  tryLock,
} from "@quorate/client";
import { encodeUtf8, newDeleteRangeRequest, newRangeRequest } from "@quorate/proto";
import type { LockHold } from "../../history/history.ts";
import type { WorkloadOptions } from "../../plan/plan.ts";
import { ifCreated, ifModified, ifThenElse, putOp, rangeOp } from "../requests/build.ts";
import { prefixed } from "../requests/keys.ts";
import { payloadOf } from "../requests/values.ts";
import { ask, range, type Script, sleep, tolerate, txn } from "../script.ts";
import { type ClientContext, FINISHED, sideRequest, type Turn } from "./context.ts";

const MAX_LOCKS = 3;
const KEYS_PER_LOCK = 4;
const SIDE_REQUEST_CHANCE = 0.35;
const EVICT_CHANCE = 0.06;
const MIN_TTL_SECONDS = 2;
const MAX_WAIT_MS = 2_000;
const MAX_INCREMENTS = 3;
const MAX_HOLD_MS = 120;
/** A grant, the put of the key, and a revocation. */
const CALLS_PER_LOCK = 3;

/** Key of the counter that a lock protects. Its payload is the count. */
export function counterOf(lock: string): string {
  return `guarded/${lock}`;
}

export function lockTurn(ctx: ClientContext, { keys }: WorkloadOptions): Turn {
  const locks = Math.min(MAX_LOCKS, Math.max(1, Math.floor(keys / KEYS_PER_LOCK)));
  return function* (random) {
    if (random.chance(SIDE_REQUEST_CHANCE)) return yield* sideRequest(ctx, random);
    const lock = `lock/${random.below(locks)}`;
    if (random.chance(EVICT_CHANCE)) return yield* evictOne(ctx, random, lock);
    const hold = yield* tolerate(take(ctx, random, lock));
    if (hold === undefined) return;
    record(ctx, lock, hold);
    yield* increment(ctx, random, lock, hold);
    if (!ctx.isStopping()) yield* sleep(ctx, random.below(MAX_HOLD_MS));
    yield* leave(ctx, random, hold);
  };
}

/** Most wait without a deadline, so a lost wake-up keeps the run from ending. */
function take({ client }: ClientContext, random: Prng, lock: string): Script<Hold | undefined> {
  client.calls += CALLS_PER_LOCK;
  const request = { name: encodeUtf8(lock), value: EMPTY_BYTES, ttl: MIN_TTL_SECONDS + random.below(3) };
  const taking = operationOf((random.chance(0.1) ? tryLock : acquireLock)(client.core, request));
  const waitMs = random.chance(0.3) ? random.below(MAX_WAIT_MS) : Number.POSITIVE_INFINITY;
  return perform(race(taking, delay(client.host, waitMs)));
}

export function record(
  { client, world: { history } }: ClientContext,
  lock: string,
  { token, session }: Hold,
  limit = 1,
): void {
  const acquired = history.now();
  const hold: LockHold = {
    client: client.clientId,
    lock,
    lease: session.id,
    token,
    limit,
    acquired,
    released: undefined,
  };
  history.hold(hold);
  session.ended(() => {
    hold.released = history.now();
  });
}

function* increment(ctx: ClientContext, random: Prng, lock: string, { key, token, session }: Hold): Script {
  const counter = encodeUtf8(counterOf(lock));
  for (let i = random.below(MAX_INCREMENTS + 1); i > 0 && session.isAlive && !ctx.isStopping(); i--) {
    const read = yield* range(ctx, newRangeRequest({ key: counter }));
    if (read === undefined || !session.isAlive) return;
    const pair = read.kvs[0];
    const count = Number(pair === undefined ? 0 : payloadOf(pair.value));
    const conditions = [ifCreated(key, token)];
    if (random.chance(0.5)) conditions.push(ifModified(counter, pair?.modRevision ?? 0));
    const put = putOp(counter, ctx.inputs.values.next(`${count + 1}`));
    const response = yield* txn(ctx, ifThenElse(conditions, [put], [rangeOp({ key: counter })]));
    if (response?.succeeded !== true) return;
  }
}

export function* leave(ctx: ClientContext, random: Prng, hold: Hold): Script {
  const { key, session } = hold;
  const dice = ctx.isStopping() ? Number.POSITIVE_INFINITY : random.below(100);
  // A crash: the lease expires.
  if (dice < 3) return session.stop(FINISHED);
  if (dice < 7) yield* holdWhileCutOff(ctx, random, hold);
  // The holder must notice that its key is gone, or the run does not end.
  else if (dice < 12 && (yield* evict(ctx, key))) yield* attempt(session.ended);
  yield* session.close(FINISHED);
}

/** Renewals are confirmed late, and then not at all. The session must end before its lease can. */
export function* holdWhileCutOff(ctx: ClientContext, random: Prng, { session }: Claim | Hold): Script {
  const { link, host } = ctx.client;
  const ttlMs = session.ttl * 1_000;
  link.lagMs = random.below(ttlMs / 5);
  yield* sleep(ctx, (2 * ttlMs) / 3);
  link.lagMs = 0;
  link.stalledUntilMs = host.now() + 1.5 * ttlMs;
  yield* attempt(race(session.ended, delay(host, 2 * ttlMs)));
}

/** Deletes the key of a holder or a waiter, as an operator might. */
export function* evictOne(ctx: ClientContext, random: Prng, lock: string): Script {
  const queue = yield* range(ctx, newRangeRequest(prefixed(`${lock}/`)));
  if (queue !== undefined && queue.kvs.length > 0) yield* evict(ctx, random.pick(queue.kvs).key);
}

function* evict(ctx: ClientContext, key: Uint8Array): Script<boolean> {
  return (yield* ask(ctx, { kind: "deleteRange", request: newDeleteRangeRequest({ key }) })) !== undefined;
}
