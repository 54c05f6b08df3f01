/**
 * Profile "utilities": the client's smaller recipes. Increments, puts with a TTL, reads of many keys, watches with
 * initial values, views that must reach a revision, and sessions that are opened over a slow link.
 */
import { latin1FromBytes, type Prng } from "@quorate/base";
import {
  attempt,
  Batches,
  DONE,
  delay,
  getMany,
  type Increment,
  ignore,
  incrementStep,
  Mirror,
  type Operation,
  openSession,
  operationOf,
  perform,
  race,
  sendTxn,
  watchFromList,
} from "@quorate/client";
import { EventType, encodeUtf8, type KeyValue, newPutRequest, newWatchCreateRequest } from "@quorate/proto";
import { COUNTER_KEY, EXPIRING_PREFIX } from "../../history/recipe-call.ts";
import { shuffled, weighted } from "../../plan/draw.ts";
import { ifThenElse } from "../requests/build.ts";
import { prefixed } from "../requests/keys.ts";
import { ask, rethrowBug, run, type Script, tolerate } from "../script.ts";
import { type ClientContext, FINISHED, sideRequest, type Turn } from "./context.ts";
import { burst, outlast, randomTtl, recordCall, report, seekToken, until } from "./recipe.ts";

export const UTILITIES_PREFIX = "misc/";
const ALL = prefixed(UTILITIES_PREFIX);
const EXPIRING_KEYS = Array.from({ length: 8 }, (_, i) => `${EXPIRING_PREFIX}${i}`);
/** Two transactions. */
const MANY_KEYS = 132;
const MAX_WATCH_MS = 1_000;
const OPEN_TIMEOUT_MS = 8_000;

export function utilitiesTurn(ctx: ClientContext): Turn {
  return (random) => {
    seekToken(ctx, random);
    ctx.client.calls += 2;
    return weighted<(ctx: ClientContext, random: Prng) => Script>(random, [
      [increment, 35],
      [putExpiring, 25],
      [sideRequest, 20],
      [readMany, 4],
      [watchWithValues, 6],
      [reachRevision, 7],
      [openSlowly, 3],
    ])(ctx, random);
  };
}

function increment(ctx: ClientContext, random: Prng): Script {
  const { core, host } = ctx.client;
  const batches = new Batches<Increment, number>(host);
  const newStep = () => incrementStep(core, encodeUtf8(COUNTER_KEY), (task) => run(task, ctx.world));
  return burst(ctx, random, function* () {
    const [by, called] = [1 + random.below(3), ctx.world.history.now()];
    const result = rethrowBug(
      yield* attempt(batches.submit("", { input: { by }, timeoutMs: core.timeoutMs }, newStep)),
    );
    const count = result.error === undefined ? result.value : undefined;
    recordCall(ctx, called, { kind: "increment", by, count, error: result.error?.code });
  });
}

function* putExpiring(ctx: ClientContext, random: Prng): Script {
  const { world } = ctx;
  const called = world.history.now();
  const keys = shuffled(random, EXPIRING_KEYS).slice(0, random.pick([1, 1, 2, 3]));
  const puts = keys.map((key) => {
    const [value, ttl] = [ctx.inputs.values.next(), random.pick([1, 3, 3])];
    recordCall(ctx, called, { kind: "expiringPut", value: latin1FromBytes(value), ttl });
    // Without `prevKv` the client would remove the previous value from the response that has been recorded.
    const put = { ...newPutRequest({ key: encodeUtf8(key), value, prevKv: true }), ttl };
    return { request: { kind: "requestPut", value: put } } as const;
  });
  rethrowBug(yield* attempt(sendTxn(ctx.client.core, ifThenElse([], puts, []), {}, (task) => run(task, world))));
}

function* readMany(ctx: ClientContext, random: Prng): Script {
  const keys = Array.from({ length: MANY_KEYS }, () => random.pick([COUNTER_KEY, ...EXPIRING_KEYS]));
  const called = ctx.world.history.now();
  const options = { revision: 0, serializable: false, timeoutMs: undefined };
  const rows = yield* tolerate(
    getMany(
      ctx.client.core,
      keys.map((key) => encodeUtf8(key)),
      options,
    ),
  );
  if (rows !== undefined) recordCall(ctx, called, { kind: "getMany", keys, rows });
}

function* watchWithValues(ctx: ClientContext, random: Prng): Script {
  const { client, world } = ctx;
  const copy = new Map<string, KeyValue>();
  const watched: Operation<undefined> = (done) => {
    const watch = watchFromList(client.core, newWatchCreateRequest(ALL), {
      onEvents: (events, revision) => {
        for (const { type, kv } of events) {
          if (type === EventType.DELETE) copy.delete(latin1FromBytes(kv!.key));
          else copy.set(latin1FromBytes(kv!.key), kv!);
        }
        const rows = [...copy.keys()].sort().map((key) => copy.get(key)!);
        world.history.listing({
          client: client.clientId,
          source: "changes",
          ...ALL,
          revision,
          rows,
          at: world.history.now(),
        });
      },
      onError: (error) => done(error.code === "Compacted" ? DONE : { error }),
    });
    return () => watch.close();
  };
  yield* outlast(ctx, perform(watched), delay(client.host, random.below(MAX_WATCH_MS)));
}

/** The write is outside the view, so no event need come. */
function* reachRevision(ctx: ClientContext): Script {
  const { client, world } = ctx;
  const mirror = new Mirror(client.core, ALL);
  if ((yield* tolerate(mirror.load())) === undefined) return;
  function* writeAndWait(): Script<undefined> {
    const request = newPutRequest({ key: encodeUtf8("elsewhere"), value: ctx.inputs.values.next() });
    const answer = yield* ask(ctx, { kind: "put", request });
    const wanted = answer?.response.header?.revision ?? 0;
    yield* mirror.reach(wanted);
    const { revision } = mirror;
    if (revision < wanted) report(ctx, "view behind", `waited for revision ${wanted}, and got ${revision}`);
    const at = world.history.now();
    world.history.listing({ client: client.clientId, source: "view", ...ALL, revision, rows: mirror.rows(), at });
    yield* until(ctx, () => mirror.isCurrent);
  }
  yield* outlast(ctx, perform(race(operationOf(mirror.follow(ignore)), operationOf(writeAndWait()))));
}

function* openSlowly(ctx: ClientContext, random: Prng): Script {
  const { core, link, host } = ctx.client;
  const ttl = randomTtl(random);
  link.stalledUntilMs = host.now() + random.below(1_500 * ttl);
  const session = yield* tolerate(openSession(core, ttl, OPEN_TIMEOUT_MS));
  if (session === undefined) return;
  if (!session.isAlive) report(ctx, "dead session", "opened a session that had already ended");
  yield* session.close(FINISHED);
}
