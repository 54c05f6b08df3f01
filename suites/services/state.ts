/** A worker's part in the shared state: keys that expire, its turns as the leader, and its two copies of the range. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Entry, Leadership, View } from "@quorate/client";
import { installed } from "../common/installed-client.ts";
import { ELECTION, longKey, nowMs, payloadOf, payloadText, STATE, VALUE_TTL } from "./protocol.ts";
import { call, db, expect, hold, name, PAYLOAD, repeat, round } from "./service.ts";

const COMPARE_EVERY_MS = 2_000;

export const seen: { watchRevision: number; observedLeader: string | undefined } = {
  watchRevision: 0,
  observedLeader: undefined,
};

/** Replaces a value with a TTL, in each way in turn. */
export async function expire(n: number): Promise<void> {
  const [key, value, ttl] = [longKey(`${STATE}cache/${name}`), payloadText(`${name}-${n}`), VALUE_TTL];
  const writes = [
    () => db.put(key, value, { ttl }),
    () => db.update(key, () => value, { ttl }),
    () => db.txn({ success: [installed.op.put(key, value, { ttl })] }),
    () => db.transact((tx) => tx.put(key, value, { ttl })),
    async () => db.compareAndSwap(key, await db.get(key), value, { ttl }),
  ];
  await call<unknown>(writes[n % writes.length]!());
}

export async function useSession(n: number): Promise<void> {
  const session = await call(db.session({ ttl: 5 }));
  try {
    const [key, id] = [longKey(`${STATE}sessions/${name}/${n}`), `${name}-${n}`];
    await call(db.json(PAYLOAD).put(key, payloadOf(id), { lease: session }), session);
    // Long enough for a renewal.
    await sleep(2_000);
    const stored = await call(db.json(PAYLOAD).get(key));
    expect(stored?.id === id || session.signal.aborted, "the key of a live session is missing");
  } finally {
    await session.close();
  }
}

export async function lead(signal: AbortSignal): Promise<void> {
  const key = longKey(`${STATE}leader`);
  const tick = async (term: Leadership, n: number): Promise<void> => {
    const guard = [term.guard];
    await call<unknown>(n % 2 === 0 ? db.put(key, payloadText(name), { guard }) : db.delete(key, { guard }), term);
    await sleep(500);
  };
  const work = (term: Leadership): Promise<void> =>
    repeat("lead", { pauseMs: 0, signal: term.signal }, (n) => hold("leadership", term, () => tick(term, n)));
  await db.election(ELECTION).lead(name, work, { signal });
  expect(signal.aborted, "lead() has ended");
}

export async function observe(signal: AbortSignal): Promise<void> {
  for await (const leader of db.election(ELECTION).observe({ signal })) seen.observedLeader = leader?.text();
  expect(signal.aborted, "observe() has ended");
}

/** The view must show this worker's own write, and equal the store. */
export async function checkView(view: View, n: number): Promise<void> {
  const [key, id] = [longKey(`${STATE}notes/${name}/${n % 3}`), `${name}-${n}`];
  const { revision } = await call(db.put(key, payloadText(id)));
  await call(view.waitFor(revision));
  expect((view.get(key)?.modRevision ?? 0) >= revision, `the view lacks revision ${revision} after waitFor`);
  await compareWithStore("view", [...view], view.revision);
}

/** Keeps a copy of the range from a watch, until that fails. */
export async function mirror(signal: AbortSignal): Promise<void> {
  const copy = new Map<string, Entry>();
  let comparedMs: number | undefined;
  for await (const { events, revision } of db.watch({ prefix: STATE, initial: true, signal }).batches()) {
    for (const event of events) {
      const version = copy.get(event.key)?.version ?? 0;
      const isNext = event.type === "delete" ? version > 0 : event.version === version + 1;
      expect(comparedMs === undefined || isNext, `the watch has a gap or a duplicate at ${event.modRevision}`);
      if (event.type === "delete") copy.delete(event.key);
      else copy.set(event.key, event);
    }
    seen.watchRevision = revision;
    if (comparedMs !== undefined && nowMs() - comparedMs < COMPARE_EVERY_MS) continue;
    await round("watch", () => compareWithStore("watch", [...copy.values()], revision));
    comparedMs = nowMs();
  }
  expect(signal.aborted, "the watch has ended");
}

async function compareWithStore(what: string, copy: readonly Entry[], revision: number): Promise<void> {
  const { entries } = await call(db.range({ prefix: STATE, revision }));
  const textOf = (rows: readonly Entry[]): string =>
    rows
      .map((row) => `${row.key} ${row.modRevision} ${row.json(PAYLOAD).id}`)
      .sort()
      .join();
  expect(textOf(copy) === textOf(entries), `the ${what} differs from the store at revision ${revision}`);
}
