/**
 * Restores the keys of a prefix into a running cluster. It previews the differences, asks for confirmation, and writes
 * exactly the previewed changes.
 */
import { bytesFromLatin1 } from "@quorate/base";
import type { Client } from "@quorate/client";
import { quote } from "@quorate/flags";
import { encodeUtf8 } from "@quorate/proto";
import type { Context } from "../../ctl/command.ts";
import { EXIT, Failure, failureOf, usageError } from "../../ctl/failure.ts";
import type { Output } from "../../ctl/output.ts";
import { counted } from "../../ctl/text.ts";
import { tempDirs } from "../../node-temp-file.ts";
import { KeyWriter, type Outcome } from "./node-key-writer.ts";
import { describeUnknownTtls } from "./node-lease-ttls.ts";
import { type Action, currentKeys, type Policy, type Step, stepsOf } from "./node-plan.ts";
import { PrefixLeases } from "./node-prefix-leases.ts";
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
  readonly skipHashCheck: boolean;
  readonly unknownTtl: number;
};

type Counts = Record<Action, number>;
type Work = {
  readonly db: Client;
  readonly source: Source;
  readonly revision: number;
  readonly saved: SavedPrefix;
  readonly leases: PrefixLeases;
  readonly writes: Spool;
};

/** Resolves to the exit code. */
export async function restorePrefix(context: Context, source: Source, options: PrefixOptions): Promise<number> {
  const { out } = context;
  const db = await context.connect({ follow: true });
  // Query the prefix first, so that a missing permission is reported before the slow read of the backup.
  await db.count({ prefix: options.prefix });
  const dirs = [...tempDirs(), ...source.localDirs];
  await source.fetch({ tempDirs: dirs, skipHashCheck: options.skipHashCheck });
  const saved = new SavedPrefix(encodeUtf8(options.prefix), dirs);
  const leases = new PrefixLeases(db, (lease) => saved.ttlOf(lease) ?? options.unknownTtl);
  const work = { db, source, revision: source.plan.revision, saved, leases, writes: new Spool(dirs) };
  try {
    await work.saved.read(source).finally(() => source.close());
    const counts = await preview(work, options, out);
    const total = counts.create + counts.change + counts.delete;
    summarize(work, counts, options, out);
    if (total > 0) out.note("Written keys get new revisions, and their versions continue from the cluster's.");
    await planLeases(work, options, out);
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
async function preview({ db, saved, leases, writes }: Work, options: PrefixOptions, out: Output): Promise<Counts> {
  const counts = { create: 0, change: 0, delete: 0, keep: 0, unchanged: 0 };
  const current = currentKeys(db, encodeUtf8(options.prefix));
  let [compared, unlisted] = [0, 0];
  for await (const step of stepsOf({ keys: saved.keys(), values: saved.values }, current, options)) {
    const { action } = step;
    counts[action]++;
    leases.add(step);
    if (action !== "keep" && action !== "unchanged") appendRecord(writes, step);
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
  return counts;
}

function list({ action, key: name }: Step, out: Output): void {
  const key = bytesFromLatin1(name);
  if (out.isJson) out.json({ action, key });
  else out.line(action, key);
}

function summarize(
  { source, revision, saved }: Work,
  counts: Counts,
  { prefix, onlyMissing }: PrefixOptions,
  out: Output,
): void {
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

async function planLeases({ saved, leases }: Work, { unknownTtl }: PrefixOptions, out: Output): Promise<void> {
  const ended = await leases.plan();
  const unknown = ended.filter((lease) => saved.ttlOf(lease) === undefined);
  if (leases.movedKeys > 0)
    out.note(`Keeping the lease of ${counted(leases.movedKeys, "unchanged key")}, although the backup has another.`);
  if (ended.length > 0)
    out.note(`Replacing ${counted(ended.length, "ended lease")}: each gets a new ID, and starts its TTL again.`);
  if (unknown.length > 0) out.note(describeUnknownTtls(unknown, unknownTtl));
}

async function write(work: Work, total: number, { out, interruption }: Context): Promise<number> {
  const { db, source, revision, saved, leases, writes } = work;
  let [written, skipped] = [0, 0];
  const onOutcome = (step: KeyRecord, outcome: Outcome): void => {
    leases.done(step);
    if (outcome === "written") return void written++;
    skipped++;
    const key = bytesFromLatin1(step.key);
    if (out.isJson) out.json({ action: "skip", key, reason: outcome });
    else out.line("skip", key, outcome);
  };
  const writer = new KeyWriter(db, { values: saved.values, leases, onOutcome });
  const signal = interruption();
  const state = (): string => `${written} of ${counted(total, "key")}`;
  try {
    await writer.write(readRecords(writes), async () => {
      await out.flush();
      signal.throwIfAborted();
      out.progress(`wrote ${state()}`);
    });
  } catch (error) {
    const { message, exitCode } = failureOf(error);
    const advice = `Wrote ${state()}. Running the command again with --revision ${revision}${source.seriesFlag} completes it.`;
    // Keys may have been written, so never exit with a code that means success or "nothing changed". A closed standard
    // output, for example, would otherwise give code 0.
    throw new Failure(`${message || "interrupted"}\n${advice}`, exitCode <= EXIT.usage ? EXIT.failed : exitCode);
  }
  out.result({ written, skipped }, `Wrote ${state()}.`);
  const again = `For a new preview, run the command again with --revision ${revision}${source.seriesFlag}.`;
  if (skipped > 0) out.note(`Skipped ${counted(skipped, "key")}. ${again}`);
  if (leases.lost > 0) out.note(`${counted(leases.lost, "lease")} ended meanwhile, so keys may be missing. ${again}`);
  return skipped + leases.lost === 0 ? 0 : EXIT.no;
}
