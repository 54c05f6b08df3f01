/**
 * Thousands of ordinary calls of grpc-js, none of which may fail. Versions up to 1.9 end even successful calls with
 * RST_STREAM, which a server must not treat as abuse.
 */
import assert from "node:assert/strict";
import { status } from "@grpc/grpc-js";
import { messageOf } from "@quorate/base";
import { bytes } from "./calls.ts";
import type { GrpcJs, Message } from "./client.ts";
import { Reader } from "./streams.ts";

/** Calls of one kind, `atOnce` of them in flight. */
type Load = {
  readonly what: string;
  readonly calls: number;
  readonly atOnce: number;
  readonly call: (client: GrpcJs, i: number, lease: unknown) => Promise<void>;
};

const KEYS = 500;
const LEASE_SECONDS = "600";
const MAX_TOLD = 3;

/** 10,000 in all. */
const LOADS: readonly Load[] = [
  { what: "puts, one after another", calls: 750, atOnce: 1, call: put },
  { what: "reads, one after another", calls: 750, atOnce: 1, call: read },
  { what: "puts, a hundred at once", calls: 1_750, atOnce: 100, call: put },
  { what: "reads, a hundred at once", calls: 2_250, atOnce: 100, call: read },
  { what: "transactions", calls: 1_250, atOnce: 50, call: swap },
  { what: "reads of the future, which are refused", calls: 750, atOnce: 50, call: refused },
  { what: "keep-alives on streams of their own", calls: 1_250, atOnce: 20, call: keepAlive },
  { what: "watches, cancelled at once", calls: 1_250, atOnce: 20, call: watchBriefly },
];

/**
 * Makes the calls while a watch must stay open.
 * @throws if one fails.
 * @returns the observations.
 */
export async function makeManyCalls(client: GrpcJs): Promise<unknown> {
  const { ID: lease } = await client.call("Lease/LeaseGrant", { TTL: LEASE_SECONDS });
  const watch = new Reader(client.bidi("Watch/Watch"));
  watch.write({ create_request: { key: bytes("many/"), range_end: bytes("many0"), filters: ["NOPUT"] } });
  await watch.next();
  const failures: string[] = [];
  for (const load of LOADS) failures.push(...(await run(client, load, lease)));
  await client.call("KV/DeleteRange", { key: bytes("many/0") });
  const { events } = await watch.next();
  watch.cancel();
  await client.call("Lease/LeaseRevoke", { ID: lease });
  assert.deepEqual(failures, []);
  return [(events as Message[]).length, LOADS.reduce((sum, { calls }) => sum + calls, 0)];
}

/**
 * Makes all calls of a load.
 * @returns a line for the failed ones, or none.
 */
async function run(client: GrpcJs, { what, calls, atOnce, call }: Load, lease: unknown): Promise<string[]> {
  const errors: string[] = [];
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < calls) await call(client, next++, lease).catch((error: unknown) => errors.push(messageOf(error)));
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
  const told = [...new Set(errors)].slice(0, MAX_TOLD).join("; ");
  return errors.length === 0 ? [] : [`${what}: ${errors.length} of ${calls} failed: ${told}`];
}

function keyOf(i: number): Buffer {
  return bytes(`many/${i % KEYS}`);
}

async function put(client: GrpcJs, i: number): Promise<void> {
  await client.call("KV/Put", { key: keyOf(i), value: bytes(String(i)) });
}

async function read(client: GrpcJs, i: number): Promise<void> {
  const { count } = await client.call("KV/Range", { key: keyOf(i), serializable: i % 2 === 0 });
  assert.equal(count, "1");
}

async function swap(client: GrpcJs, i: number): Promise<void> {
  const key = keyOf(i);
  const success = [{ request_put: { key, value: bytes("swapped") } }, { request_range: { key } }];
  const { succeeded } = await client.call("KV/Txn", { success });
  assert.equal(succeeded, true);
}

async function refused(client: GrpcJs, i: number): Promise<void> {
  const { details } = await client.fails("KV/Range", { key: keyOf(i), revision: "100000000" });
  assert.equal(details, "etcdserver: mvcc: required revision is a future revision");
}

async function keepAlive(client: GrpcJs, _: number, lease: unknown): Promise<void> {
  const stream = new Reader(client.bidi("Lease/LeaseKeepAlive"));
  stream.write({ ID: lease });
  const { TTL } = await stream.next();
  stream.end();
  assert.deepEqual([TTL, (await stream.ended()).code], [LEASE_SECONDS, status.OK]);
}

async function watchBriefly(client: GrpcJs, i: number): Promise<void> {
  const stream = new Reader(client.bidi("Watch/Watch"));
  stream.write({ create_request: { key: keyOf(i) } });
  const { created } = await stream.next();
  stream.cancel();
  assert.deepEqual([created, (await stream.ended()).code], [true, status.CANCELLED]);
}
