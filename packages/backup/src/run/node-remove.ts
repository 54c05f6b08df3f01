/** Removes backup files, or a whole series of them, in an order that leaves a valid backup after an interruption. */
import { rmdir } from "node:fs/promises";
import { IDENTITY_NAME, parseName } from "../folder/names.ts";
import { listFiles, readIdentity } from "../folder/node-catalog.ts";
import type { HistoryFolder } from "../folder/node-histories.ts";
import { summaryName } from "../folder/summary.ts";
import type { Store } from "../store/store.ts";

/** Removes the files in the given order, including the summary of each snapshot. */
export async function removeFiles(store: Store, names: readonly string[], signal: AbortSignal): Promise<void> {
  for (const name of names) {
    signal.throwIfAborted();
    if (parseName(name, 0)?.kind === "snapshot") await store.remove(summaryName(name));
    await store.remove(name);
  }
}

/**
 * Removes one series, which is all backup files of a cluster from one start or restore to the next. Other files stay.
 * Resolves to the name of the series, or to undefined if it was already gone.
 */
export async function removeHistory(
  { number, store }: HistoryFolder,
  signal: AbortSignal,
): Promise<string | undefined> {
  const identity = await readIdentity(store);
  if (identity === undefined) return undefined;
  const { snapshots, segments, gaps, open } = await listFiles({ store }, identity);
  const names = [...snapshots, ...segments, ...gaps, ...open].map(({ name }) => name);
  await removeFiles(store, [...names, IDENTITY_NAME], signal);
  if (store.kind === "folder" && number > 1) await rmdir(store.location).catch(() => {});
  return identity.history;
}
