/**
 * Writes new keys to the cluster that the `ETCDCTL_` variables name, and prints "writing" after the first one. On
 * SIGTERM it waits until the cluster accepts writes, and then fails unless every acknowledged write is there.
 */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, ClientError, createClient } from "@quorate/client";
import { WriteLoad, type Writer } from "@quorate/testkit";

const { ETCDCTL_ENDPOINTS = "", ETCDCTL_CACERT, ETCDCTL_CERT = "", ETCDCTL_KEY = "" } = process.env;
const [prefix = "", pauseMs] = process.argv.slice(2);
const readTls = (ca: string) => ({
  ca: readFileSync(ca),
  cert: readFileSync(ETCDCTL_CERT),
  key: readFileSync(ETCDCTL_KEY),
});
const tls = ETCDCTL_CACERT === undefined ? undefined : () => readTls(ETCDCTL_CACERT);
const db = createClient({ endpoints: ETCDCTL_ENDPOINTS.split(","), tls, sync: false, timeoutMs: 30_000 });

async function put(key: string, value: number): ReturnType<Writer["put"]> {
  const startMs = performance.now();
  try {
    await db.put(key, `${value}`);
    return undefined;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    console.log(`${new Date().toISOString()} ${key} has failed: ${error.message}`);
    return { outcome: error.code === "OutcomeUnknown" ? "unknown" : "refused", reason: error.message };
  } finally {
    const waitedMs = Math.round(performance.now() - startMs);
    if (waitedMs > 2_000) console.log(`${new Date().toISOString()} ${key} has waited for ${waitedMs} ms`);
  }
}

async function readAll(client: Client): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  for await (const entry of client.list({ prefix })) found.set(entry.key, Number(entry.text()));
  return found;
}

async function nextAcknowledgement(): Promise<void> {
  for (const before = load.acknowledged; load.acknowledged === before;) await sleep(50);
}

const writers = [{ keyOf: (value: number) => `${prefix}${value}`, put }];
const load = new WriteLoad({ writers, pauseMs: Number(pauseMs), readAll });
const stopped = once(process, "SIGTERM");
await nextAcknowledgement();
console.log("writing");
await stopped;
await nextAcknowledgement();
await load.stop();
const lost = await load.lostWrites(db);
for (const problem of lost) console.log(problem);
const pause = `longest pause ${(load.longestGapMs / 1_000).toFixed(1)} s`;
console.log(`${load.acknowledged} writes, ${load.failures.length} failed, ${pause}, ${lost.length} lost`);
process.exit(lost.length === 0 ? 0 : 1);
