/**
 * Profile "kubernetes": what an API server asks of etcd. Objects are created, updated and deleted by transactions on their mod revision,
 * listed in pages at one revision, and watched (watchers.ts); events hang on leases that several share; one client compacts every few
 * seconds, at what was the present the last time.
 */
import type { Prng } from "@quorate/base";
import { Pages } from "@quorate/client";
import { encodeUtf8, type KeyValue, newCompactionRequest, newRangeRequest } from "@quorate/proto";
import type { WorkloadOptions } from "../../run/plan.ts";
import { deleteOp, ifModified, ifThenElse, ifVersion, putOp, rangeOp } from "../requests/build.ts";
import { prefixed } from "../requests/keys.ts";
import { randomValue } from "../requests/random-ops.ts";
import { ask, range, type Script, tolerate, txn } from "../script.ts";
import { aside, type Me, perform, swap, type Turn } from "./me.ts";

export const REGISTRY = "registry/";

const NAMESPACES = 2;
const COMPACT_KEY = encodeUtf8("compact_rev_key");
const COMPACT_INTERVAL_MS = 2_000;
const EVENT_TTL_SECONDS = 5;
/** A lease takes events for this long, and lives longer than they do. */
const EVENT_LEASE_REUSE_MS = 2_000;
const EVENTS = 20;
const ASIDE_CHANCE = 0.08;

export function kubernetesTurn(me: Me, { keys }: WorkloadOptions): Turn {
  const compactor = me.client.home === 1 ? new Compactor(me) : undefined;
  const events = new EventWriter(me);
  return function* (random) {
    if (compactor?.isDue) return yield* compactor.compact();
    if (random.chance(ASIDE_CHANCE)) return yield* aside(me, random);
    const dice = random.below(100);
    if (dice < 20) yield* tolerate(list(me, random));
    else if (dice < 32) yield* events.write(random);
    else yield* changeObject(me, random, objectKey(random, keys));
  };
}

function objectKey(random: Prng, keys: number): Uint8Array {
  const n = random.below(Math.max(1, keys));
  return encodeUtf8(`${REGISTRY}pods/ns${n % NAMESPACES}/p${n}`);
}

/** Gets an object and changes it if nobody has done so since, or tries again with what is there now. */
function* changeObject(me: Me, random: Prng, key: Uint8Array): Script {
  const read = yield* range(me, newRangeRequest({ key, serializable: random.chance(0.2) }));
  if (read === undefined) return;
  yield* swap(me, read.kvs, ([pair]) => {
    const isDelete = pair !== undefined && random.chance(0.2);
    const change = isDelete
      ? deleteOp({ key, rangeEnd: undefined })
      : putOp(key, randomValue(random, me.alphabet.values));
    return ifThenElse([ifModified(key, pair?.modRevision ?? 0)], [change], [rangeOp({ key })]);
  });
}

/** A list in pages: all of them at the revision of the first. */
function* list({ client, world }: Me, random: Prng): Script {
  const whole = prefixed(random.chance(0.5) ? `${REGISTRY}pods/` : `${REGISTRY}pods/ns${random.below(NAMESPACES)}/`);
  const pageSize = random.chance(0.3) ? undefined : 1 + random.below(4);
  const pages = new Pages(client.core, newRangeRequest({ ...whole, serializable: random.chance(0.3) }), { pageSize });
  const rows: KeyValue[] = [];
  while (!pages.isDone) {
    client.calls++;
    rows.push(...(yield* pages.next()));
  }
  const { history } = world;
  history.listing({
    client: client.home,
    source: "pages",
    ...whole,
    revision: pages.revision,
    rows,
    at: history.now(),
  });
}

class EventWriter {
  readonly #me: Me;
  #lease: { readonly id: bigint; readonly untilMs: number } | undefined;

  constructor(me: Me) {
    this.#me = me;
  }

  *write(random: Prng): Script {
    const id = yield* this.#leaseId();
    if (id === undefined) return;
    const key = encodeUtf8(`${REGISTRY}events/e${random.below(EVENTS)}`);
    const put = putOp(key, this.#me.alphabet.values.next("event"), { lease: id });
    const response = yield* txn(this.#me, ifThenElse([ifModified(key, 0)], [put], [rangeOp({ key })]));
    // It may have ended while its answer was on the way.
    if (response === undefined) this.#lease = undefined;
  }

  *#leaseId(): Script<bigint | undefined> {
    const { world, alphabet } = this.#me;
    if (this.#lease !== undefined && this.#lease.untilMs > world.nowMs) return this.#lease.id;
    const request = { ID: alphabet.leases.nextId(), TTL: EVENT_TTL_SECONDS };
    const answer = yield* perform(this.#me, { kind: "leaseGrant", request });
    if (answer?.kind !== "leaseGrant") return undefined;
    this.#lease = { id: answer.response.ID, untilMs: world.nowMs + EVENT_LEASE_REUSE_MS };
    return this.#lease.id;
  }
}

/** As the API server's: servers agree by a key on who compacts, and to where. */
class Compactor {
  readonly #me: Me;
  #dueMs = COMPACT_INTERVAL_MS;
  #version = 0;
  #revision = 0;

  constructor(me: Me) {
    this.#me = me;
  }

  get isDue(): boolean {
    return this.#me.world.nowMs >= this.#dueMs;
  }

  *compact(): Script {
    const { world, alphabet } = this.#me;
    this.#dueMs = world.nowMs + COMPACT_INTERVAL_MS;
    const put = putOp(COMPACT_KEY, alphabet.values.next(`${this.#revision}`));
    const condition = ifVersion(COMPACT_KEY, this.#version);
    const response = yield* txn(this.#me, ifThenElse([condition], [put], [rangeOp({ key: COMPACT_KEY })]));
    if (response === undefined) return;
    const found = response.responses[0]?.response;
    const revision = this.#revision;
    this.#revision = response.header?.revision ?? 0;
    if (!response.succeeded) {
      this.#version = found?.kind === "responseRange" ? (found.value.kvs[0]?.version ?? 0) : 0;
      return;
    }
    this.#version++;
    if (revision > 0) yield* ask(this.#me, { kind: "compact", request: newCompactionRequest({ revision }) });
  }
}
