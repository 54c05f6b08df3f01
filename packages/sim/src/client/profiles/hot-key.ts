/** Profile "hotKey": all clients increment one key by compare-and-swap, and occasionally delete it. */
import type { Prng } from "@quorate/base";
import { type Compare, encodeUtf8, type KeyValue, newRangeRequest, type RequestOp } from "@quorate/proto";
import { deleteOp, ifCreated, ifModified, ifThenElse, ifValue, ifVersion, putOp, rangeOp } from "../requests/build.ts";
import { payloadOf } from "../requests/values.ts";
import { range } from "../script.ts";
import { type ClientContext, sideRequest, swap, type Turn } from "./context.ts";

export const HOT_KEY = "hot/key";

const SIDE_REQUEST_CHANCE = 0.15;
const HOT = encodeUtf8(HOT_KEY);

export function hotKeyTurn(ctx: ClientContext): Turn {
  return function* (random) {
    if (random.chance(SIDE_REQUEST_CHANCE)) return yield* sideRequest(ctx, random);
    const read = yield* range(ctx, newRangeRequest({ key: HOT, serializable: random.chance(0.2) }));
    if (read === undefined || random.chance(0.1)) return;
    yield* swap(ctx, read.kvs, ([pair]) =>
      ifThenElse([conditionOn(random, pair)], [changeOf(ctx, random, pair)], [rangeOp({ key: HOT })]),
    );
  };
}

function changeOf(ctx: ClientContext, random: Prng, pair: KeyValue | undefined): RequestOp {
  if (pair !== undefined && random.chance(0.06)) return deleteOp({ key: HOT, rangeEnd: undefined }, random.chance(0.5));
  const count = Number(pair === undefined ? 0 : payloadOf(pair.value));
  return putOp(HOT, ctx.inputs.values.next(`${count + 1}`), { prevKv: random.chance(0.3) });
}

function conditionOn(random: Prng, pair: KeyValue | undefined): Compare {
  if (pair === undefined) return ifCreated(HOT, 0);
  const dice = random.below(10);
  if (dice === 0) return ifValue(HOT, pair.value);
  // The version restarts when the key is recreated, so this condition can match a later generation. Values stay unique.
  if (dice === 1) return ifVersion(HOT, pair.version);
  return ifModified(HOT, pair.modRevision);
}
