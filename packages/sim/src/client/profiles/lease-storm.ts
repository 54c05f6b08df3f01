/**
 * Profile "leaseStorm": many short leases with attached keys, which are kept alive, revoked, queried or left to expire.
 */
import type { Prng } from "@quorate/base";
import { encodeUtf8, newPutRequest, newRangeRequest, type RequestOp } from "@quorate/proto";
import { ifThenElse, putOp } from "../requests/build.ts";
import { anyKey, prefixed } from "../requests/keys.ts";
import { ask, type Script, sleep, txn } from "../script.ts";
import { type ClientContext, FINISHED, openSession, perform, sideRequest, type Turn } from "./context.ts";

const TTL_SECONDS = { min: 1, max: 5 };
const MAX_ATTACHED = 3;
/** How long a lease is kept alive, in steps. */
const MAX_STEPS = 6;
const STEP_MS = 1_500;

export function leaseStormTurn(ctx: ClientContext): Turn {
  const { leases } = ctx.inputs;
  return function* (random) {
    const dice = random.below(100);
    const ID = leases.pick(random) ?? 1n;
    if (dice < 34) yield* grantAndAttach(ctx, random);
    else if (dice < 36) yield* keepForAWhile(ctx, random);
    else if (dice < 54) yield* perform(ctx, { kind: "leaseKeepAlive", request: { ID } });
    else if (dice < 62) yield* perform(ctx, { kind: "leaseRevoke", request: { ID } });
    else if (dice < 74) yield* perform(ctx, { kind: "leaseTimeToLive", request: { ID, keys: random.chance(0.7) } });
    else if (dice < 86) yield* attach(ctx, random, ID);
    else if (dice < 93) yield* readAll(ctx, random);
    else yield* sideRequest(ctx, random);
  };
}

function* grantAndAttach(ctx: ClientContext, random: Prng): Script {
  const request = ctx.inputs.leases.randomGrant(random, TTL_SECONDS);
  const answer = yield* perform(ctx, { kind: "leaseGrant", request });
  if (answer?.kind === "leaseGrant") yield* attach(ctx, random, answer.response.ID);
}

/** Attaches one key to a lease, or several in a transaction. Some of them move from another lease. */
function* attach(ctx: ClientContext, random: Prng, lease: bigint): Script {
  const { keys, values } = ctx.inputs;
  const names = new Set(Array.from({ length: 1 + random.below(MAX_ATTACHED) }, () => random.pick(keys.keys)));
  if (names.size === 1) {
    const request = newPutRequest({
      key: anyKey(random, keys),
      value: values.next(),
      lease,
      prevKv: random.chance(0.3),
    });
    yield* ask(ctx, { kind: "put", request });
    return;
  }
  const ops: RequestOp[] = [...names].map((name) => putOp(encodeUtf8(name), values.next(), { lease }));
  yield* txn(ctx, ifThenElse([], ops, []));
}

function* keepForAWhile(ctx: ClientContext, random: Prng): Script {
  const session = yield* openSession(ctx, TTL_SECONDS.min + random.below(TTL_SECONDS.max));
  if (session === undefined) return;
  yield* attach(ctx, random, session.id);
  for (let i = random.below(MAX_STEPS) + 1; i > 0 && session.isAlive && !ctx.isStopping(); i--) {
    yield* sleep(ctx, random.below(STEP_MS));
    yield* perform(ctx, { kind: "leaseTimeToLive", request: { ID: session.id, keys: random.chance(0.5) } });
  }
  session.stop(FINISHED);
  if (random.chance(0.4)) yield* perform(ctx, { kind: "leaseRevoke", request: { ID: session.id } });
}

function* readAll(ctx: ClientContext, random: Prng): Script {
  const { prefix } = ctx.inputs.keys;
  const request = newRangeRequest({ ...prefixed(prefix), serializable: random.chance(0.4) });
  yield* ask(ctx, { kind: "range", request });
}
