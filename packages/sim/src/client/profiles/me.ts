/** What one client of a profile works with. A profile is a function from it to turns: each arrival is one turn, of one or several operations. */
import type { Prng } from "@quorate/base";
import { ClientError, grantLease, LeaseSession } from "@quorate/client";
import type { KeyValue, TxnRequest } from "@quorate/proto";
import type { Call, Success } from "../../history/history.ts";
import type { WorkloadOptions } from "../../run/plan.ts";
import type { ClientWorld } from "../client-world.ts";
import type { EtcdClient } from "../etcd-client.ts";
import type { Alphabet } from "../requests/alphabet.ts";
import { randomCall, SIDE_KINDS } from "../requests/random-call.ts";
import { ask, type Script, tolerate, txn } from "../script.ts";

const MAX_SWAPS = 3;

/** Why a script ends a session. */
export const FINISHED: ClientError = new ClientError("Closed", "the script has finished");

export type Me = {
  readonly world: ClientWorld;
  readonly client: EtcdClient;
  readonly alphabet: Alphabet;
  /** No new work: scripts come to their end soon. */
  readonly isStopping: () => boolean;
};

/** One turn; all its randomness is in `random`. */
export type Turn = (random: Prng) => Script;

/** What one client does in a profile. */
export type CreateTurn = (me: Me, options: WorkloadOptions) => Turn;

/** Asks, and remembers leases that come of it. */
export function* perform(me: Me, call: Call): Script<Success | undefined> {
  const answer = yield* ask(me, call);
  if (answer !== undefined) me.alphabet.leases.learn(answer);
  return answer;
}

/**
 * Changes what was read unless somebody was faster, and tries a few times with what is there then.
 * @param change has a read of the same as the only operation of its else branch; undefined where there is nothing to change.
 */
export function* swap(
  me: Me,
  read: readonly KeyValue[],
  change: (found: readonly KeyValue[]) => TxnRequest | undefined,
): Script {
  let found = read;
  for (let i = 0; i < MAX_SWAPS && !me.isStopping(); i++) {
    const request = change(found);
    const response = request && (yield* txn(me, request));
    if (response === undefined || response.succeeded) return;
    const now = response.responses[0]?.response;
    found = now?.kind === "responseRange" ? now.value.kvs : [];
  }
}

/** A request that has nothing to do with the profile. */
export function* aside(me: Me, random: Prng): Script {
  yield* perform(me, randomCall(random, me.alphabet, SIDE_KINDS));
}

/** A lease that is kept alive until it is closed; undefined where it was not granted for sure. */
export function* openSession({ client, alphabet }: Me, ttlSeconds: number): Script<LeaseSession | undefined> {
  client.calls++;
  const term = yield* tolerate(grantLease(client.core, ttlSeconds));
  if (term === undefined) return undefined;
  alphabet.leases.add(term.id);
  return new LeaseSession(client.core, term);
}
