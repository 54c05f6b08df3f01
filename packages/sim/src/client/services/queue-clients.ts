/**
 * Clients of the Lock and Election services. Each turn has its own lease. A waiter may time out and retry with that
 * lease, or revoke it while its call is open. Most wait without a deadline, so a lost wake-up keeps the run from ending.
 */
import type { Prng } from "@quorate/base";
import { encodeUtf8, type LeaderKey } from "@quorate/proto";
import { QUEUE_PREFIX, type RequestOf, type ResponseOf } from "../../history/service-call.ts";
import { between } from "../../run/draw.ts";
import type { WorkloadOptions } from "../../run/plan.ts";
import type { LeaseSession } from "../lease-session.ts";
import { type Me, openSession, perform, type Turn } from "../profiles/me.ts";
import { type Script, sleep } from "../script.ts";
import { type Patience, ServiceClient } from "./service-client.ts";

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
type Contender = {
  readonly me: Me;
  readonly services: ServiceClient;
  readonly session: LeaseSession;
  readonly random: Prng;
  /** Of the calls that do not wait in the queue. */
  readonly patience: Patience;
};

export function lockerTurn(me: Me, options: WorkloadOptions): Turn {
  return contenderTurn(me, options, function* (contender) {
    const { services, session, random, patience } = contender;
    const request = (): RequestOf<"lock"> => ({ name: LOCK, lease: session.id });
    const held = yield* acquire(contender, "lock", request);
    if (held === undefined) return false;
    yield* sleep(random.below(MAX_HOLD_MS));
    // The holder gets the lock again at once.
    if (random.chance(0.15)) yield* acquire(contender, "lock", request);
    if (random.chance(CRASH_CHANCE)) return true;
    if (random.chance(0.8)) yield* services.unary("unlock", { key: held.key }, patience);
    return false;
  });
}

export function candidateTurn(me: Me, options: WorkloadOptions): Turn {
  return contenderTurn(me, options, function* (contender) {
    const { services, session, random, patience } = contender;
    const value = (): Uint8Array => me.alphabet.values.next();
    let deposed: LeaderKey | undefined;
    do {
      const won = yield* acquire(contender, "campaign", () => ({ name: ELECTION, lease: session.id, value: value() }));
      if (won === undefined) return false;
      const { leader } = won;
      // The key has the same name as in the last term; only its revision differs.
      if (deposed !== undefined) {
        yield* services.unary("proclaim", { leader: deposed, value: value() }, patience);
        yield* services.unary("resign", { leader: deposed }, patience);
      }
      for (let i = between(random, 1, 2); i > 0; i--) {
        yield* sleep(random.below(MAX_HOLD_MS));
        yield* services.unary("proclaim", { leader, value: value() }, patience);
      }
      if (random.chance(CRASH_CHANCE)) return true;
      yield* services.unary("resign", { leader }, patience);
      if (random.chance(0.3)) yield* services.unary("proclaim", { leader, value: value() }, patience);
      deposed = leader;
    } while (random.chance(0.3) && !me.isStopping());
    return false;
  });
}

export function observerTurn(me: Me, { timeoutMs }: WorkloadOptions): Turn {
  const services = new ServiceClient(me.world, me.client);
  return function* (random) {
    yield* services.unary("leader", { name: ELECTION }, { timeoutMs });
    yield* services.stream("observe", { name: ELECTION }, { ms: random.below(MAX_OBSERVE_MS), responses: Infinity });
  };
}

/** `contend` returns true if the client crashes. */
function contenderTurn(me: Me, { timeoutMs }: WorkloadOptions, contend: (one: Contender) => Script<boolean>): Turn {
  const services = new ServiceClient(me.world, me.client);
  return function* (random) {
    const session = yield* openSession(me, between(random, 2, 4));
    if (session === undefined) return;
    const hasCrashed = yield* contend({ me, services, session, random, patience: { timeoutMs } });
    session.close();
    if (!hasCrashed) yield* perform(me, { kind: "leaseRevoke", request: { ID: session.id } });
  };
}

/** Waits in the queue. Returns undefined if the client gave up. */
function* acquire<K extends "lock" | "campaign">(
  contender: Contender,
  kind: K,
  request: () => RequestOf<K>,
): Script<ResponseOf<K> | undefined> {
  const { services, session, random } = contender;
  for (let tries = 0; tries < MAX_TRIES && session.isAlive; tries++) {
    const { responses, failure } = yield* services.unary(kind, request(), randomPatience(contender));
    if (failure === undefined) return responses[0]?.response;
    if (random.chance(0.3)) break;
  }
  return undefined;
}

function randomPatience({ me: { world }, session, random }: Contender): Patience {
  const dice = random.below(100);
  const shortMs = between(random, 1, MAX_HOLD_MS);
  if (dice < 15) return { timeoutMs: shortMs };
  const untilMs = dice < 25 ? world.nowMs + shortMs : Infinity;
  // A member that is no longer offered may be cut off for good, and would never respond.
  const isWanted = (member: bigint): boolean =>
    world.nowMs < untilMs && session.isAlive && world.members().includes(member);
  return { timeoutMs: NO_DEADLINE_MS, isWanted };
}
