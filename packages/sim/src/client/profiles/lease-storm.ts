/** Profile "leaseStorm": many short leases with keys on them, kept alive, revoked, asked for, or left to end by themselves. */
import type { Prng } from "@quorate/base";
import { encodeUtf8, newPutRequest, newRangeRequest, type RequestOp } from "@quorate/proto";
import { ifThenElse, putOp } from "../requests/build.ts";
import { anyKey, prefixed } from "../requests/keys.ts";
import { ask, type Script, sleep, txn } from "../script.ts";
import { aside, FINISHED, type Me, openSession, perform, type Turn } from "./me.ts";

const TTL_SECONDS = { min: 1, max: 5 };
const MAX_ATTACHED = 3;
/** How long a lease is kept alive, in steps. */
const MAX_STEPS = 6;
const STEP_MS = 1_500;

export function leaseStormTurn(me: Me): Turn {
  const { leases } = me.alphabet;
  return function* (random) {
    const dice = random.below(100);
    const ID = leases.pick(random) ?? 1n;
    if (dice < 34) yield* grantAndAttach(me, random);
    else if (dice < 36) yield* keepForAWhile(me, random);
    else if (dice < 54) yield* perform(me, { kind: "leaseKeepAlive", request: { ID } });
    else if (dice < 62) yield* perform(me, { kind: "leaseRevoke", request: { ID } });
    else if (dice < 74) yield* perform(me, { kind: "leaseTimeToLive", request: { ID, keys: random.chance(0.7) } });
    else if (dice < 86) yield* attach(me, random, ID);
    else if (dice < 93) yield* readAll(me, random);
    else yield* aside(me, random);
  };
}

function* grantAndAttach(me: Me, random: Prng): Script {
  const request = me.alphabet.leases.randomGrant(random, TTL_SECONDS);
  const answer = yield* perform(me, { kind: "leaseGrant", request });
  if (answer?.kind === "leaseGrant") yield* attach(me, random, answer.response.ID);
}

/** Hangs keys on a lease, one by one or in one transaction; some of them leave another lease for it. */
function* attach(me: Me, random: Prng, lease: bigint): Script {
  const { keys, values } = me.alphabet;
  const names = new Set(Array.from({ length: 1 + random.below(MAX_ATTACHED) }, () => random.pick(keys.keys)));
  if (names.size === 1) {
    const request = newPutRequest({
      key: anyKey(random, keys),
      value: values.next(),
      lease,
      prevKv: random.chance(0.3),
    });
    yield* ask(me, { kind: "put", request });
    return;
  }
  const ops: RequestOp[] = [...names].map((name) => putOp(encodeUtf8(name), values.next(), { lease }));
  yield* txn(me, ifThenElse([], ops, []));
}

function* keepForAWhile(me: Me, random: Prng): Script {
  const session = yield* openSession(me, TTL_SECONDS.min + random.below(TTL_SECONDS.max));
  if (session === undefined) return;
  yield* attach(me, random, session.id);
  for (let i = random.below(MAX_STEPS) + 1; i > 0 && session.isAlive && !me.isStopping(); i--) {
    yield* sleep(me, random.below(STEP_MS));
    yield* perform(me, { kind: "leaseTimeToLive", request: { ID: session.id, keys: random.chance(0.5) } });
  }
  session.stop(FINISHED);
  if (random.chance(0.4)) yield* perform(me, { kind: "leaseRevoke", request: { ID: session.id } });
}

function* readAll(me: Me, random: Prng): Script {
  const { prefix } = me.alphabet.keys;
  const request = newRangeRequest({ ...prefixed(prefix), serializable: random.chance(0.4) });
  yield* ask(me, { kind: "range", request });
}
