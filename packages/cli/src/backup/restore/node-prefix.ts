/**
 * Restores the keys of a prefix into a running cluster. It previews the differences, asks for confirmation, and writes
 * exactly the previewed changes.
 *
 * A writer can combine restored keys with others, and so leave values that never belonged together. The transactions
 * notice only changes of their own keys. So all keys are compared again before the first write, and after the last.
 */
import { bytesFromLatin1 } from "@quorate/base";
import { type Client, RestoredLeases, type SavedLease } from "@quorate/client";
import { quote } from "@quorate/flags";
import { encodeUtf8 } from "@quorate/proto";
import type { Context } from "../../ctl/command.ts";
import { describeLostLeases, describeUnknownTtls } from "../../ctl/data/lease-notes.ts";
import { EXIT, Failure, failureOf, usageError } from "../../ctl/failure.ts";
import type { Output } from "../../ctl/output.ts";
import { counted, shown } from "../../ctl/text.ts";
import { tempDirs } from "../../offline/node-temp-file.ts";
import { KeyWriter, type Outcome } from "./node-key-writer.ts";
import { type Action, currentKeys, firstChangedKey, isWrite, type Policy, type Step, stepsOf } from "./node-plan.ts";
import { SavedPrefix } from "./node-saved-prefix.ts";
import type { Source } from "./node-source.ts";
import { appendRecord, type KeyRecord, readRecords, Spool } from "./node-spool.ts";

/** Without --dry-run, the preview lists this many keys for each action. */
const LISTED_KEYS = 10;
/** Output is flushed, and progress shown, after this many keys. */
const PAGE_KEYS = 500;

export type PrefixOptions = Policy & {
  readonly prefix: string;
  readonly dryRun: boolean;
  readonly yes: boolean;
  readonly skipChanged: boolean;
  readonly skipHashCheck: boolean;
  readonly unknownTtl: number;
};

type Counts = Record<Action, number>;
type Work = {
  readonly db: Client;
  readonly source: Source;
  readonly revision: number;
  readonly saved: SavedPrefix;
  readonly leases: RestoredLeases;
  readonly writes: Spool;
  readonly options: PrefixOptions;
};

/** Somebody has changed one of the restore's keys since the preview. */
class ChangedKey extends Failure {
  constructor(key: string) {
    super(`the key "${shown(bytesFromLatin1(key))}" has changed since the preview`);
  }
}

/** Resolves to the exit code. */
export async function restorePrefix(context: Context, source: Source, options: PrefixOptions): Promise<number> {
  const { out } = context;
  const db = await context.connect({ follow: true });
  // Query the prefix first, so that a missing permission is reported before the slow read of the backup.
  await db.count({ prefix: options.prefix });
  const dirs = [...tempDirs(), ...source.localDirs];
  await source.fetch({ tempDirs: dirs, skipHashCheck: options.skipHashCheck });
  const saved = new SavedPrefix(encodeUtf8(options.prefix), dirs);
  const leases = new RestoredLeases(db, options);
  const work = { db, source, revision: source.plan.revision, saved, leases, writes: new Spool(dirs), options };
  try {
    await work.saved.read(source).finally(() => source.close());
    const counts = await preview(work, out);
    const total = counts.create + counts.change + counts.delete;
    summarize(work, counts, out);
    if (total > 0) out.note("Written keys get new revisions, and their versions continue from the cluster's.");
    await planLeases(work, out);
    if (options.dryRun || total === 0) return 0;
    if (!options.yes) {
      if (!context.isInteractive) throw usageError("there is no terminal to ask on: add --yes to write these keys");
      await context.confirm(`Write ${counted(total, "key")}?`);
    }
    return await write(work, total, context);
  } finally {
    work.saved.close();
    work.writes.close();
  }
}

/** Lists the keys that differ, and records what is to be written. */
async function preview(work: Work, out: Output): Promise<Counts> {
  const { leases, writes, options } = work;
  const counts = { create: 0, change: 0, delete: 0, keep: 0, unchanged: 0 };
  let [compared, unlisted, moved] = [0, 0, 0];
  for await (const step of compareKeys(work)) {
    const { action, currentLease } = step;
    const lease = savedLease(work, step);
    counts[action]++;
    if (lease !== undefined) leases.notice(lease, currentLease);
    if (action === "unchanged" && lease?.id !== currentLease) moved++;
    if (isWrite(step)) {
      leases.expect(lease);
      appendRecord(writes, step);
    }
    if (action !== "unchanged") {
      if (options.dryRun || counts[action] <= LISTED_KEYS) list(step, out);
      else unlisted++;
    }
    if (++compared % PAGE_KEYS !== 0) continue;
    await out.flush();
    out.progress(`compared ${counted(compared, "key")}`);
  }
  await out.flush();
  if (unlisted > 0) out.note(`... and ${unlisted} more; --dry-run lists all.`);
  if (moved > 0) out.note(`Keeping the lease of ${counted(moved, "unchanged key")}, although the backup has another.`);
  return counts;
}

function compareKeys({ db, saved, options }: Work, revision?: number): AsyncIterable<Step> {
  const current = currentKeys(db, encodeUtf8(options.prefix), revision);
  return stepsOf({ keys: saved.keys(), values: saved.values }, current, options);
}

function savedLease({ source, saved }: Work, { lease }: KeyRecord): SavedLease | undefined {
  return lease === 0n ? undefined : { id: lease, ttl: saved.ttlOf(lease), history: source.history };
}

function list({ action, key: name }: Step, out: Output): void {
  const key = bytesFromLatin1(name);
  if (out.isJson) out.json({ action, key });
  else out.line(action, key);
}

function summarize({ source, revision, saved, options }: Work, counts: Counts, out: Output): void {
  const { prefix, onlyMissing } = options;
  const { lastDeletion } = saved;
  const { create, change, keep, unchanged } = counts;
  const keys = prefix === "" ? "All keys" : `Prefix ${quote(prefix)}`;
  if (out.isJson) out.json({ revision, ...counts });
  out.note(
    `${keys} as of revision ${revision}: ` +
      `${create} to create, ${change} to change, ${counts.delete} to delete, ${unchanged} unchanged.`,
  );
  const kept = onlyMissing ? "changed or created since" : "that the backup does not have; --delete-new deletes them";
  if (keep > 0) out.note(`Keeping ${counted(keep, "key")} ${kept}.`);
  if (create === 0 && lastDeletion !== undefined && source.canRestore(lastDeletion - 1)) {
    const flags = `--revision ${lastDeletion - 1}${source.seriesFlag}`;
    out.note(`The last deletion up to then was revision ${lastDeletion}: ${flags} is before it.`);
  }
}

async function planLeases({ leases, options }: Work, out: Output): Promise<void> {
  const { count, unknownTtls } = await leases.plan();
  if (count > 0) out.note(`Replacing ${counted(count, "lease")}: each gets a new ID, and starts its TTL again.`);
  if (unknownTtls.length > 0) out.note(describeUnknownTtls(unknownTtls, options.unknownTtl));
}

async function write(work: Work, total: number, { out, interruption }: Context): Promise<number> {
  const { db, source, revision, saved, leases, writes, options } = work;
  let [written, skipped] = [0, 0];
  /** Unless --skip-changed is given, these are all the writes that are left at the end. */
  const tooLarge: KeyRecord[] = [];
  const onOutcome = (step: KeyRecord, outcome: Outcome): void => {
    if (outcome === "written") return void written++;
    if (outcome === "too large for the cluster") tooLarge.push(step);
    else if (!options.skipChanged) throw new ChangedKey(step.key);
    skipped++;
    const key = bytesFromLatin1(step.key);
    if (out.isJson) out.json({ action: "skip", key, reason: outcome });
    else out.line("skip", key, outcome);
  };
  const { values } = saved;
  const writer = new KeyWriter(db, { values, leases, savedLease: (step) => savedLease(work, step), onOutcome });
  const state = (): string => `${written} of ${counted(total, "key")}`;
  const again = `the command again with --revision ${revision}${source.seriesFlag}`;
  try {
    await checkNoWriters(work, readRecords(writes));
    const signal = interruption();
    await writer.write(readRecords(writes), async () => {
      await out.flush();
      signal.throwIfAborted();
      out.progress(`wrote ${state()}`);
    });
    await checkNoWriters(work, tooLarge.values(), writer.revision);
  } catch (error) {
    const mayHaveWritten = written > 0 || writer.hadUnknownOutcome;
    if (error instanceof ChangedKey) throw stoppedBy(error, mayHaveWritten ? state() : undefined, again);
    const { message, exitCode } = failureOf(error);
    // Keys may have been written, so never exit with a code that means success or "nothing changed". A closed standard
    // output, for example, would otherwise give code 0.
    const advice = `Wrote ${state()}. Running ${again} completes it.`;
    throw new Failure(`${message || "interrupted"}\n${advice}`, exitCode <= EXIT.usage ? EXIT.failed : exitCode);
  }
  out.result({ written, skipped }, `Wrote ${state()}.`);
  if (skipped > 0) out.note(`Skipped ${counted(skipped, "key")}. For a new preview, run ${again}.`);
  if (leases.lost > 0) out.note(`${describeLostLeases(leases.lost)} For a new preview, run ${again}.`);
  return skipped + leases.lost === 0 ? 0 : EXIT.no;
}

/** Throws unless the writes that the cluster needs at `revision` are the `expected` ones. */
async function checkNoWriters(work: Work, expected: Iterator<KeyRecord, void>, revision?: number): Promise<void> {
  if (work.options.skipChanged) return;
  const key = await firstChangedKey(compareKeys(work, revision), expected);
  if (key !== undefined) throw new ChangedKey(key);
}

/** @param written how many keys were written, or undefined if none was. */
function stoppedBy({ message }: ChangedKey, written: string | undefined, again: string): Failure {
  const state = written === undefined ? "Nothing was changed." : `Wrote ${written}, so old and new values are mixed.`;
  return new Failure(
    `${message}\n${state} Stop the programs that write these keys, and run ${again}.\n` +
      "To restore beside them, and skip the keys that they change, add --skip-changed.",
    written === undefined ? EXIT.no : EXIT.failed,
  );
}
