/** `lease`, `lock` and `elect` as etcdctl prints them. */

import { MAX_TIMER_MS } from "@quorate/base";
import type { Client, Lock } from "@quorate/client";
import {
  encodeUtf8,
  KVService,
  type LeaseGrantResponse,
  type LeaseKeepAliveResponse,
  type LeaseLeasesResponse,
  LeaseService,
  type LeaseTimeToLiveResponse,
  newRangeRequest,
} from "@quorate/proto";
import type { Context } from "../command.ts";
import { holdUntilInterrupted } from "../data/hold.ts";
import { hasCode } from "../failure.ts";
import { type Flag, leaseId, seconds } from "../values.ts";
import { ETCDCTL_EXIT, Exit, exitWith } from "./exit.ts";
import { goMessage, percentQ } from "./go-format.ts";
import { RANGE } from "./keys.ts";
import { headerFor, keyValueOf } from "./node-watch.ts";
import {
  confirmation,
  type Forms,
  fieldLines,
  headerFields,
  keyText,
  printerOf,
  type Runner,
  type Runners,
} from "./print.ts";

type Optional = Flag<number | undefined>;

/** A lease is renewed after this fraction of its TTL. */
const RENEW_PART = 1 / 3;
const RETRY_MS = 200;

const GRANT: Forms<LeaseGrantResponse> = {
  simple: ({ ID, TTL }) => [`lease ${idText(ID)} granted with TTL(${TTL}s)`],
  json: ({ header, ID, TTL, error }) => ({ ...goMessage(header), ID, TTL, Error: error }),
  fields: termFields,
};

const KEEP_ALIVE: Forms<LeaseKeepAliveResponse> = {
  simple: ({ ID, TTL }) => [`lease ${idText(ID)} keepalived with TTL(${TTL})`],
  json: ({ header, ID, TTL }) => ({ ...goMessage(header), ID, TTL }),
  fields: termFields,
};

const LIST: Forms<LeaseLeasesResponse> = {
  simple: ({ leases }) => [`found ${leases.length} leases`, ...leases.map(({ ID }) => idText(ID))],
  json: ({ header, leases }) => ({ ...goMessage(header), leases: leases.map(({ ID }) => ({ id: ID })) }),
  fields: (response) => [...headerFields(response), ...response.leases.flatMap(({ ID }) => fieldLines({ ID }))],
};

function timeToLiveForms(hasKeys: boolean): Forms<LeaseTimeToLiveResponse> {
  return {
    simple({ ID, TTL, grantedTTL, keys }) {
      if (TTL === -1 && grantedTTL === 0) return [`lease ${idText(ID)} already expired`];
      const attached = hasKeys ? `, attached keys([${keys.map(keyText).join(" ")}])` : "";
      return [`lease ${idText(ID)} granted with TTL(${grantedTTL}s), remaining(${TTL}s)${attached}`];
    },
    json: ({ header, ID, TTL, grantedTTL, keys }) => ({
      ...goMessage(header),
      id: ID,
      ttl: TTL,
      "granted-ttl": grantedTTL,
      keys: keys.length === 0 ? null : keys,
    }),
    fields: (response) => [
      ...termFields(response),
      ...fieldLines({ GrantedTTL: response.grantedTTL }),
      ...response.keys.flatMap((key) => fieldLines({ Key: percentQ(key) })),
    ],
  };
}

const grant: Runner = async ({ connect, out }, [given = ""]) => {
  // etcdctl accepts a TTL of 0, which the cluster raises to its minimum TTL.
  const TTL = given === "0" ? 0 : seconds(given, "the TTL");
  const print = printerOf(out, GRANT);
  const failed = exitWith(ETCDCTL_EXIT.error, (reason) => `failed to grant lease (${reason})`);
  print(await (await connect()).call(LeaseService.leaseGrant, { ID: 0n, TTL }).catch(failed));
};

const revoke: Runner = async ({ connect, out }, [id = ""]) => {
  const ID = leaseId(id, "the lease");
  const print = printerOf(out, confirmation(`lease ${idText(ID)} revoked`));
  const failed = exitWith(ETCDCTL_EXIT.error, (reason) => `failed to revoke lease (${reason})`);
  print(await (await connect()).call(LeaseService.leaseRevoke, { ID }).catch(failed));
};

const timeToLive: Runner<{ keys: Flag<boolean> }> = async ({ connect, out }, [id = ""], { keys }) => {
  const request = { ID: leaseId(id, "the lease"), keys };
  const print = printerOf(out, timeToLiveForms(keys));
  const asked = connect().then((db) => db.call(LeaseService.leaseTimeToLive, request));
  print(await asked.catch(exitWith(ETCDCTL_EXIT.badConnection)));
};

const list: Runner = async ({ connect, out }) => {
  const print = printerOf(out, LIST);
  const asked = connect().then((db) => db.call(LeaseService.leaseLeases, {}));
  print(await asked.catch(exitWith(ETCDCTL_EXIT.badConnection)));
};

const keepAlive: Runner<{ once: Flag<boolean> }> = async ({ connect, out }, [id = ""], { once }) => {
  const ID = leaseId(id, "the lease");
  const print = printerOf(out, KEEP_ALIVE);
  const connected = connect({ follow: !once });
  const first = connected.then((db) => db.call(LeaseService.leaseKeepAlive, { ID }));
  let response = await first.catch(exitWith(ETCDCTL_EXIT.badConnection));
  while (response.TTL > 0) {
    print(response);
    if (once) return;
    await out.flush();
    response = await renewInTime(await connected, response);
  }
  if (once) throw new Exit("etcdserver: requested lease not found", ETCDCTL_EXIT.badConnection);
  if ((out.format ?? "simple") === "simple") out.line(`lease ${idText(ID)} expired or revoked.`);
};

/** Waits until the lease is due for renewal, and renews it. Transient errors are retried until the TTL runs out. */
async function renewInTime(db: Client, { ID, TTL }: LeaseKeepAliveResponse): Promise<LeaseKeepAliveResponse> {
  const endMs = performance.now() + TTL * 1000;
  let timeoutMs = Math.min(MAX_TIMER_MS, TTL * 1000 * RENEW_PART);
  for (let waitMs = timeoutMs; ; waitMs = RETRY_MS) {
    await new Promise((resolve) => setTimeout(resolve, waitMs));
    try {
      return await db.call(LeaseService.leaseKeepAlive, { ID }, { timeoutMs });
    } catch (error) {
      const isTransient = hasCode(error, "Timeout") || hasCode(error, "Unavailable") || hasCode(error, "Overloaded");
      if (!isTransient || performance.now() > endMs) throw error;
      if (hasCode(error, "Timeout")) timeoutMs = Math.min(MAX_TIMER_MS, 2 * timeoutMs);
    }
  }
}

const lock: Runner<{ ttl: Optional }> = async (context, [name = "", ...program], { ttl, ...ownFlags }, runOwn) => {
  if (program.length > 0 || Object.values(ownFlags).some(Boolean)) return runOwn();
  return hold(context, "lock", (db, signal) => db.lock(name, { ttl, signal }));
};

const elect: Runner<{ ttl: Optional; listen: Flag<boolean> }> = async (context, args, { ttl, listen }, runOwn) => {
  const [name = "", proposal] = args;
  if (listen === (proposal !== undefined)) return runOwn();
  if (proposal !== undefined)
    return hold(context, "leadership", (db, signal) => db.election(name).campaign(proposal, { ttl, signal }));
  const print = printerOf(context.out, RANGE);
  const db = await context.connect({ follow: true });
  const header = await headerFor(context, db);
  for await (const leader of db.election(name).observe()) {
    if (leader === undefined) continue;
    print({ header: { ...header, revision: leader.modRevision }, kvs: [keyValueOf(leader)], more: false, count: 0 });
    await context.out.flush();
  }
  return undefined;
};

/** Acquires a lock or a leadership by calling `take`, prints its key, and holds it until Ctrl-C. */
async function hold(
  { connect, out, interruption }: Context,
  what: string,
  take: (db: Client, signal: AbortSignal) => Promise<Pick<Lock, "key" | "signal">>,
): Promise<void> {
  const print = printerOf(out, RANGE);
  const db = await connect({ follow: true });
  const { key, signal } = await take(db, interruption());
  print(await db.call(KVService.range, newRangeRequest({ key: encodeUtf8(key) })));
  await holdUntilInterrupted(what, signal, interruption());
}

export function leaseRunners(): Runners {
  return {
    "lease grant": grant,
    "lease revoke": revoke,
    "lease timetolive": timeToLive,
    "lease list": list,
    "lease keep-alive": keepAlive,
    lock,
    elect,
  };
}

function termFields(response: LeaseKeepAliveResponse): string[] {
  return [...headerFields(response), ...fieldLines({ ID: response.ID, TTL: response.TTL })];
}

function idText(id: bigint): string {
  return BigInt.asUintN(64, id).toString(16).padStart(16, "0");
}
