/**
 * One worker of the counter trial. It is copied into the folder where the package is installed, so it imports only
 * types from the workspaces. It increments the counter under a lock, watches it, and reports both to its parent.
 */
import type * as Library from "@quorate/client";
import { installed } from "../common/installed-client.ts";
import type { Attempt, Change } from "./counter-check.ts";

export type WorkerReport =
  { readonly attempt: Attempt } | { readonly change: Change } | { readonly step: "writing" | "done" };

const { ClientError, connect, op } = installed;
const [name, endpoints, mode] = process.argv.slice(2);
const report = (message: WorkerReport): void => void process.send?.(message);
const db = await connect({ endpoints, connectTimeoutMs: 60_000 });
const stop = new AbortController();
process.once("message", () => stop.abort());
process.once("disconnect", () => process.exit(0));

/** It does not compare the counter: only the lock keeps an update from being lost. */
async function increment(id: string, guard: readonly Library.Comparison[]): Promise<Attempt> {
  try {
    const count = ((await db.get("counter"))?.json<Change>().count ?? 0) + 1;
    const put = op.put("counter", JSON.stringify({ id, count }));
    report({ step: "writing" });
    const { succeeded, revision } = await db.txn({ compare: guard, success: [put] });
    return succeeded ? { id, outcome: "acknowledged", revision } : { id, outcome: "refused" };
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return { id, outcome: error.code === "OutcomeUnknown" ? "unknown" : "refused" };
  }
}

async function count(): Promise<void> {
  for (let n = 0; !stop.signal.aborted; n++) {
    const lock = mode === "without-lock" ? undefined : await db.lock("lock");
    report({ attempt: await increment(`${name}#${n}`, lock === undefined ? [] : [lock.guard]) });
    // From here on the guard fails, so a write with an unknown outcome cannot be applied later.
    await lock?.release();
  }
  report({ step: "done" });
}

async function watch(): Promise<void> {
  for await (const event of db.watch({ key: "counter", fromRevision: 1 }))
    report({ change: { ...event.json<Change>(), version: event.version, revision: event.modRevision } });
}

await Promise.all([count(), watch()]);
