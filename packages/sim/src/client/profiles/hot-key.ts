/** Profile "hotKey": all clients count up one key, each with a condition on what it read; now and then it is deleted. */
import type { Prng } from "@quorate/base";
import { type Compare, encodeUtf8, type KeyValue, newRangeRequest, type RequestOp } from "@quorate/proto";
import { deleteOp, ifCreated, ifModified, ifThenElse, ifValue, ifVersion, putOp, rangeOp } from "../requests/build.ts";
import { payloadOf } from "../requests/values.ts";
import { range } from "../script.ts";
import { aside, type Me, swap, type Turn } from "./me.ts";

export const HOT_KEY = "hot/key";

const ASIDE_CHANCE = 0.15;
const HOT = encodeUtf8(HOT_KEY);

export function hotKeyTurn(me: Me): Turn {
  return function* (random) {
    if (random.chance(ASIDE_CHANCE)) return yield* aside(me, random);
    const read = yield* range(me, newRangeRequest({ key: HOT, serializable: random.chance(0.2) }));
    if (read === undefined || random.chance(0.1)) return;
    yield* swap(me, read.kvs, ([pair]) =>
      ifThenElse([conditionOn(random, pair)], [changeOf(me, random, pair)], [rangeOp({ key: HOT })]),
    );
  };
}

function changeOf(me: Me, random: Prng, pair: KeyValue | undefined): RequestOp {
  if (pair !== undefined && random.chance(0.06)) return deleteOp({ key: HOT, rangeEnd: undefined }, random.chance(0.5));
  const count = Number(pair === undefined ? 0 : payloadOf(pair.value));
  return putOp(HOT, me.alphabet.values.next(`${count + 1}`), { prevKv: random.chance(0.3) });
}

function conditionOn(random: Prng, pair: KeyValue | undefined): Compare {
  if (pair === undefined) return ifCreated(HOT, 0);
  const dice = random.below(10);
  if (dice === 0) return ifValue(HOT, pair.value);
  // A version begins anew with each creation, so alone it would not tell two lives of the key apart; values still do.
  if (dice === 1) return ifVersion(HOT, pair.version);
  return ifModified(HOT, pair.modRevision);
}
