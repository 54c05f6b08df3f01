/**
 * Profile "bank": accounts with a constant total. A transfer is a transaction that is conditional on an earlier read.
 * Every read of all accounts, of any kind and at any revision, must add up to the total (bank-check.ts).
 */
import type { Prng } from "@quorate/base";
import { type Compare, encodeUtf8, type KeyValue, newRangeRequest, type RequestOp } from "@quorate/proto";
import type { WorkloadOptions } from "../../plan/plan.ts";
import { ifCreated, ifModified, ifThenElse, ifValue, putOp, rangeOp } from "../requests/build.ts";
import { prefixed } from "../requests/keys.ts";
import { randomRevision } from "../requests/random-ops.ts";
import { payloadOf } from "../requests/values.ts";
import { range, type Script, txn } from "../script.ts";
import { type ClientContext, sideRequest, swap, type Turn } from "./context.ts";

const MIN_ACCOUNTS = 2;
const MAX_ACCOUNTS = 8;
const FIRST_BALANCE = 100;
const SIDE_REQUEST_CHANCE = 0.12;

/** What the checker needs to know. */
export type Bank = {
  readonly prefix: string;
  readonly accounts: number;
  readonly total: number;
};

export function bankOf({ keys }: Pick<WorkloadOptions, "keys">): Bank {
  const accounts = Math.min(MAX_ACCOUNTS, Math.max(MIN_ACCOUNTS, keys));
  return { prefix: "bank/", accounts, total: accounts * FIRST_BALANCE };
}

export function balanceOf(value: Uint8Array): number {
  const payload = payloadOf(value);
  return payload === undefined || payload === "" ? Number.NaN : Number(payload);
}

export function bankTurn(ctx: ClientContext, options: WorkloadOptions): Turn {
  const bank = bankOf(options);
  const all = prefixed(bank.prefix);
  return function* (random) {
    if (random.chance(SIDE_REQUEST_CHANCE)) return yield* sideRequest(ctx, random);
    const isPast = random.chance(0.1);
    const revision = isPast ? randomRevision(random, ctx.inputs) : 0;
    const read = yield* range(ctx, newRangeRequest({ ...all, revision, serializable: random.chance(0.3) }));
    if (read === undefined || isPast || random.chance(0.25)) return;
    if (read.kvs.length === 0) yield* openAccounts(ctx, bank);
    else yield* transfer(ctx, random, rangeOp(all), read.kvs);
  };
}

/** Creates all accounts, unless another client has already done so. */
function* openAccounts(ctx: ClientContext, { prefix, accounts }: Bank): Script {
  const all = rangeOp(prefixed(prefix));
  const keys = Array.from({ length: accounts }, (_, i) => encodeUtf8(`${prefix}${i}`));
  const puts = keys.map((key) => putOp(key, ctx.inputs.values.next(`${FIRST_BALANCE}`)));
  yield* txn(ctx, ifThenElse([ifCreated(keys[0]!, 0)], [...puts, all], [all]));
}

function transfer(ctx: ClientContext, random: Prng, all: RequestOp, found: readonly KeyValue[]): Script {
  return swap(ctx, found, (pairs) => {
    if (pairs.length < 2) return undefined;
    const from = random.below(pairs.length);
    const giver = pairs[from]!;
    const taker = pairs[(from + 1 + random.below(pairs.length - 1)) % pairs.length]!;
    const amount = random.below(balanceOf(giver.value) + 1);
    const puts = [move(ctx, giver, -amount), move(ctx, taker, amount)];
    const conditions = [asRead(random, giver), asRead(random, taker)];
    return ifThenElse(conditions, random.chance(0.5) ? [...puts, all] : [all, ...puts], [all]);
  });
}

function move(ctx: ClientContext, { key, value }: KeyValue, amount: number): RequestOp {
  return putOp(key, ctx.inputs.values.next(`${balanceOf(value) + amount}`));
}

/** The two conditions are equivalent, because no value is written twice. */
function asRead(random: Prng, { key, value, modRevision }: KeyValue): Compare {
  return random.chance(0.3) ? ifValue(key, value) : ifModified(key, modRevision);
}
