/**
 * Profile "kubernetes": the requests of an API server. Objects are created, updated and deleted by transactions on
 * their mod revision, listed in pages at one revision, and watched (watchers.ts). Events share leases. One client
 * compacts every few seconds, to the revision that it saw the previous time.
 */
import type { Prng } from "@quorate/base";
import { Pages } from "@quorate/client";
import { encodeUtf8, type KeyValue, newCompactionRequest, newRangeRequest } from "@quorate/proto";
import type { WorkloadOptions } from "../../plan/plan.ts";
import { deleteOp, ifModified, ifThenElse, ifVersion, putOp, rangeOp } from "../requests/build.ts";
import { prefixed } from "../requests/keys.ts";
import { randomValue } from "../requests/random-ops.ts";
import { ask, range, type Script, tolerate, txn } from "../script.ts";
import { type ClientContext, perform, sideRequest, swap, type Turn } from "./context.ts";

export const REGISTRY = "registry/";

const NAMESPACES = 2;
const COMPACT_KEY = encodeUtf8("compact_rev_key");
const COMPACT_INTERVAL_MS = 2_000;
const EVENT_TTL_SECONDS = 5;
/** New events reuse a lease for this long, which is less than its TTL. */
const EVENT_LEASE_REUSE_MS = 2_000;
const EVENTS = 20;
const SIDE_REQUEST_CHANCE = 0.08;

export function kubernetesTurn(ctx: ClientContext, { keys }: WorkloadOptions): Turn {
  const compactor = ctx.client.clientId === 1 ? new Compactor(ctx) : undefined;
  const events = new EventWriter(ctx);
  return function* (random) {
    if (compactor?.isDue) return yield* compactor.compact();
    if (random.chance(SIDE_REQUEST_CHANCE)) return yield* sideRequest(ctx, random);
    const dice = random.below(100);
    if (dice < 20) yield* tolerate(list(ctx, random));
    else if (dice < 32) yield* events.write(random);
    else yield* changeObject(ctx, random, objectKey(random, keys));
  };
}

function objectKey(random: Prng, keys: number): Uint8Array {
  const n = random.below(Math.max(1, keys));
  return encodeUtf8(`${REGISTRY}pods/ns${n % NAMESPACES}/p${n}`);
}

/** Reads an object and updates it by compare-and-swap, retrying on a conflict. */
function* changeObject(ctx: ClientContext, random: Prng, key: Uint8Array): Script {
  const read = yield* range(ctx, newRangeRequest({ key, serializable: random.chance(0.2) }));
  if (read === undefined) return;
  yield* swap(ctx, read.kvs, ([pair]) => {
    const isDelete = pair !== undefined && random.chance(0.2);
    const change = isDelete
      ? deleteOp({ key, rangeEnd: undefined })
      : putOp(key, randomValue(random, ctx.inputs.values));
    return ifThenElse([ifModified(key, pair?.modRevision ?? 0)], [change], [rangeOp({ key })]);
  });
}

/** Lists in pages, all at the revision of the first page. */
function* list({ client, world }: ClientContext, random: Prng): Script {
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
    client: client.clientId,
    source: "pages",
    ...whole,
    revision: pages.revision,
    rows,
    at: history.now(),
  });
}

class EventWriter {
  readonly #ctx: ClientContext;
  #lease: { readonly id: bigint; readonly untilMs: number } | undefined;

  constructor(ctx: ClientContext) {
    this.#ctx = ctx;
  }

  *write(random: Prng): Script {
    const id = yield* this.#leaseId();
    if (id === undefined) return;
    const key = encodeUtf8(`${REGISTRY}events/e${random.below(EVENTS)}`);
    const put = putOp(key, this.#ctx.inputs.values.next("event"), { lease: id });
    const response = yield* txn(this.#ctx, ifThenElse([ifModified(key, 0)], [put], [rangeOp({ key })]));
    // The lease may have expired while the grant's response was in flight.
    if (response === undefined) this.#lease = undefined;
  }

  *#leaseId(): Script<bigint | undefined> {
    const { world, inputs } = this.#ctx;
    if (this.#lease !== undefined && this.#lease.untilMs > world.nowMs) return this.#lease.id;
    const request = { ID: inputs.leases.nextId(), TTL: EVENT_TTL_SECONDS };
    const answer = yield* perform(this.#ctx, { kind: "leaseGrant", request });
    if (answer?.kind !== "leaseGrant") return undefined;
    this.#lease = { id: answer.response.ID, untilMs: world.nowMs + EVENT_LEASE_REUSE_MS };
    return this.#lease.id;
  }
}

/** Like the API server's compactor: servers use a key to agree on which of them compacts, and to which revision. */
class Compactor {
  readonly #ctx: ClientContext;
  #dueMs = COMPACT_INTERVAL_MS;
  #version = 0;
  #revision = 0;

  constructor(ctx: ClientContext) {
    this.#ctx = ctx;
  }

  get isDue(): boolean {
    return this.#ctx.world.nowMs >= this.#dueMs;
  }

  *compact(): Script {
    const { world, inputs } = this.#ctx;
    this.#dueMs = world.nowMs + COMPACT_INTERVAL_MS;
    const put = putOp(COMPACT_KEY, inputs.values.next(`${this.#revision}`));
    const condition = ifVersion(COMPACT_KEY, this.#version);
    const response = yield* txn(this.#ctx, ifThenElse([condition], [put], [rangeOp({ key: COMPACT_KEY })]));
    if (response === undefined) return;
    const found = response.responses[0]?.response;
    const revision = this.#revision;
    this.#revision = response.header?.revision ?? 0;
    if (!response.succeeded) {
      this.#version = found?.kind === "responseRange" ? (found.value.kvs[0]?.version ?? 0) : 0;
      return;
    }
    this.#version++;
    if (revision > 0) yield* ask(this.#ctx, { kind: "compact", request: newCompactionRequest({ revision }) });
  }
}
