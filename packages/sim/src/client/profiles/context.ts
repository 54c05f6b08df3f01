/**
 * The context of one client of a profile, and helpers that profiles share. A profile maps the context to a `Turn`,
 * which makes one or several operations each time that it runs.
 */
import type { Prng } from "@quorate/base";
import { ClientError, grantLease, LeaseSession } from "@quorate/client";
import type { KeyValue, TxnRequest } from "@quorate/proto";
import type { Call, Success } from "../../history/history.ts";
import type { WorkloadOptions } from "../../plan/plan.ts";
import type { ClientWorld } from "../client-world.ts";
import type { EtcdClient } from "../etcd-client.ts";
import type { RequestInputs } from "../requests/inputs.ts";
import { randomCall, SIDE_KINDS } from "../requests/random-call.ts";
import { ask, type Script, tolerate, txn } from "../script.ts";

const MAX_SWAPS = 3;

/** Why a script ends a session. */
export const FINISHED: ClientError = new ClientError("Closed", "the script has finished");

export type ClientContext = {
  readonly world: ClientWorld;
  readonly client: EtcdClient;
  readonly inputs: RequestInputs;
  /** Whether scripts should finish soon, and start no new work. */
  readonly isStopping: () => boolean;
};

/** One turn. It must draw only from `random`. */
export type Turn = (random: Prng) => Script;

/** Creates the turn of one client of a profile. */
export type CreateTurn = (ctx: ClientContext, options: WorkloadOptions) => Turn;

/** Makes a call, and remembers the lease if it grants one. */
export function* perform(ctx: ClientContext, call: Call): Script<Success | undefined> {
  const answer = yield* ask(ctx, call);
  if (answer !== undefined) ctx.inputs.leases.learn(answer);
  return answer;
}

/**
 * Changes what was read by compare-and-swap, with a few retries on a conflict.
 * @param change returns a transaction whose failure branch repeats the read, or undefined if there is nothing to
 * change.
 */
export function* swap(
  ctx: ClientContext,
  read: readonly KeyValue[],
  change: (found: readonly KeyValue[]) => TxnRequest | undefined,
): Script {
  let found = read;
  for (let i = 0; i < MAX_SWAPS && !ctx.isStopping(); i++) {
    const request = change(found);
    const response = request && (yield* txn(ctx, request));
    if (response === undefined || response.succeeded) return;
    const now = response.responses[0]?.response;
    found = now?.kind === "responseRange" ? now.value.kvs : [];
  }
}

/** Makes a random request that is unrelated to the profile. */
export function* sideRequest(ctx: ClientContext, random: Prng): Script {
  yield* perform(ctx, randomCall(random, ctx.inputs, SIDE_KINDS));
}

/** Grants a lease and keeps it alive until it is closed. Returns undefined unless the grant certainly succeeded. */
export function* openSession({ client, inputs }: ClientContext, ttlSeconds: number): Script<LeaseSession | undefined> {
  client.calls++;
  const term = yield* tolerate(grantLease(client.core, ttlSeconds));
  if (term === undefined) return undefined;
  inputs.leases.add(term.id);
  return new LeaseSession(client.core, term);
}
