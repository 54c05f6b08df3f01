/**
 * Profile "registration": clients register keys, often the same ones, and update them. Keys are deleted, leases
 * revoked, and processes cut off or killed. Each time the client waits until the key is back, or gone.
 */
import { bytesFromLatin1, latin1FromBytes, type Prng } from "@quorate/base";
import { attempt, type KeptKey, operationOf, register } from "@quorate/client";
import { encodeUtf8, type KeyValue, newDeleteRangeRequest } from "@quorate/proto";
import { REGISTRY_PREFIX, registrationOf } from "../../history/recipe-call.ts";
import { ask, type Script, sleep } from "../script.ts";
import { type ClientContext, type CreateTurn, sideRequest } from "./context.ts";
import { outlast, randomDeadline, randomTtl, recordCall, seekToken, untilRead } from "./recipe.ts";

const MAX_ROUNDS = 3;
const MAX_CALM_MS = 600;

type Values = { readonly value: string; readonly latest: string };
type Registered = { readonly key: Uint8Array; readonly ttl: number; readonly kept: KeptKey };

export function registrationTurns(): CreateTurn {
  /** The values of all clients' registrations that are open or being opened. */
  const open = new Set<string>();
  return (ctx, { clients }) =>
    function* (random) {
      seekToken(ctx, random);
      if (random.chance(0.4)) return yield* sideRequest(ctx, random);
      yield* live(ctx, random, encodeUtf8(`${REGISTRY_PREFIX}${random.below(clients)}`), open);
    };
}

function* live(ctx: ClientContext, random: Prng, key: Uint8Array, open: Set<string>): Script {
  const { client, world } = ctx;
  const request = { key, value: ctx.inputs.values.next(), ttl: randomTtl(random) };
  const value = latin1FromBytes(request.value);
  open.add(value);
  client.calls += 4;
  const { value: kept } = yield* outlast(ctx, register(client.core, request), randomDeadline(ctx, random, 0.1));
  let latest = value;
  for (let rounds = 1 + random.below(MAX_ROUNDS); kept !== undefined && rounds > 0; rounds--) {
    if (!ctx.isStopping()) yield* disturb(ctx, random, { ...request, kept });
    if (!ctx.isStopping() && random.chance(0.4)) {
      const next = `${value} update ${rounds}`;
      if ((yield* attempt(operationOf(kept.update(bytesFromLatin1(next))))).error === undefined) latest = next;
    }
    yield* untilRead(ctx, { key }, ({ kvs }) => isRight(kvs[0], { value, latest }, kept, open));
  }
  open.delete(value);
  if (random.chance(0.15)) client.restart();
  else if (kept !== undefined) yield* kept.close();
  recordCall(ctx, world.history.now(), { kind: "unregister", value });
  yield* untilRead(ctx, { key }, ({ kvs: [row] }) => row === undefined || registrationOf(row.value) !== value);
}

/** The key belongs to an open registration, and this one knows whether it is the one, with its latest value. */
function isRight(row: KeyValue | undefined, own: Values, kept: KeptKey, open: ReadonlySet<string>): boolean {
  if (row === undefined) return false;
  const owner = registrationOf(row.value);
  if (owner !== own.value) return open.has(owner) && !kept.isCurrent;
  return kept.isCurrent && row.lease === kept.lease && latin1FromBytes(row.value) === own.latest;
}

function* disturb(ctx: ClientContext, random: Prng, { key, ttl, kept }: Registered): Script {
  const { link, host } = ctx.client;
  yield* sleep(ctx, random.below(MAX_CALM_MS));
  const dice = random.below(100);
  if (dice < 35) yield* ask(ctx, { kind: "deleteRange", request: newDeleteRangeRequest({ key }) });
  else if (dice < 70) yield* ask(ctx, { kind: "leaseRevoke", request: { ID: kept.lease ?? 1n } });
  else if (dice < 80) link.stalledUntilMs = host.now() + random.below(1_500 * ttl);
}
