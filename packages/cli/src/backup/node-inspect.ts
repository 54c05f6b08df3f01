/** `backup list` and `backup verify`. They only read, and may run beside `backup run`. */

import {
  type Catalog,
  chooseHistory,
  describeDoubt,
  formatTime,
  openBackups,
  type Span,
  unobservedPeriods,
  verifyBackup,
} from "@quorate/backup";
import { formatBytes } from "@quorate/base";
import { currentHistories } from "@quorate/control";
import { type Command, command } from "../ctl/command.ts";
import { EXIT } from "../ctl/failure.ts";
import type { Cell, Output } from "../ctl/output.ts";
import { counted } from "../ctl/text.ts";
import { option, whole } from "../ctl/values.ts";
import { identityFileOf, READ_FLAGS, type ReadFlags } from "./flags.ts";
import { testRestore } from "./node-test-restore.ts";
import { describeChoice } from "./restore/choose-history.ts";
import { Source } from "./restore/node-source.ts";

const NOT_DECRYPTED = "The files are encrypted, so only their checksums were verified; --identity decrypts them.";

export const list: Command = command({
  name: "list",
  summary: "show what can be restored",
  about:
    "Shows the revisions and times that can be restored, the snapshots, gaps and missing files, and when the backup " +
    "did not see the cluster. It goes by the names of the files; `verify` reads them.",
  args: "<location>",
  flags: { history: READ_FLAGS.history },
  async run({ out }, [location = ""], { history }) {
    const histories = await openBackups(location);
    const catalog = chooseHistory(location, histories, history);
    show(out, catalog, histories, {});
    if (catalog.ranges.length === 0) out.note("Nothing can be restored yet: there is no snapshot.");
  },
});

export const verify: Command = command({
  name: "verify",
  summary: "check every file",
  about:
    "Verifies the checksums of all files, names those that are damaged or missing, and shows what can be restored " +
    "without them. Exits with 1 if there are any. With --identity it also decrypts them.",
  args: "<location>",
  flags: { ...READ_FLAGS, revision: option("N", "only test a restore of this revision, and count its keys", whole) },
  async run({ out }, [location = ""], { revision, ...flags }) {
    if (revision !== undefined) return void (await verifyRevision(out, location, { ...flags, revision }));
    const { catalog, problems, histories } = await verifyBackup(location, {
      identityFile: identityFileOf(flags),
      history: flags.history,
      onProgress: (done, total) => out.progress(`verifying: ${formatBytes(done)} of ${formatBytes(total)}`),
    });
    show(out, catalog, histories, { problems });
    if (catalog.recipients !== undefined && catalog.access.decrypt === undefined) out.note(NOT_DECRYPTED);
    const files = catalog.snapshots.length + catalog.segments.length;
    out.note(problems.length === 0 ? `Verified ${counted(files, "file")}.` : problems.join("\n"));
    return problems.length === 0 ? 0 : EXIT.no;
  },
});

async function verifyRevision(out: Output, location: string, flags: ReadFlags & { revision: number }): Promise<void> {
  const { revision } = flags;
  const digest = await testRestore(await Source.open(location, { ...flags, time: undefined }, "keys", out));
  const found = digest === undefined ? NOT_DECRYPTED : `It has ${counted(digest.keys, "key")}.`;
  out.result({ revision, digest }, `Verified the files of revision ${revision}. ${found}`);
}

function show(out: Output, catalog: Catalog, histories: readonly Catalog[], extra: object): void {
  const report = reportOf(catalog);
  const others = histories.filter(({ history }) => history !== catalog.history);
  const current = currentHistories(histories);
  const names = current.map(({ history }) => history);
  if (out.isJson) out.json({ ...report, otherHistories: others.map(reportOf), currentHistories: names, ...extra });
  else out.table(["WHAT", "REVISIONS", "FROM", "TO", "SIZE"], rowsOf(report));
  if (others.length > 0) out.note(describeChoice(catalog, histories));
  if (current.length > 1) out.note(`Warning: ${describeDoubt(current, "a restore must name one")}.`);
  const [foreign] = catalog.foreign;
  if (foreign !== undefined)
    out.note(`Warning: ignoring ${counted(catalog.foreign.length, "file")} of another backup, such as ${foreign}`);
}

type Revisions = { readonly first: number; readonly last: number };
type Times = { readonly from: string; readonly to: string };

/** The output of --json. */
type Report = {
  readonly history: string;
  readonly clusterId: bigint;
  readonly recipients: readonly string[];
  readonly restorable: readonly (Revisions & Times)[];
  readonly snapshots: readonly { file: string; revision: number; time: string; size: number }[];
  readonly changes: { readonly files: number; readonly size: number };
  readonly gaps: readonly Revisions[];
  readonly missing: readonly Revisions[];
  readonly unobserved: readonly Times[];
};

function reportOf(catalog: Catalog): Report {
  const { history, clusterId, recipients = [], ranges, snapshots, segments, gaps, missing } = catalog;
  const revisionsOf = ({ after, last }: Span): Revisions => ({ first: after + 1, last });
  const timesOf = (fromMs: number, toMs: number): Times => ({ from: formatTime(fromMs), to: formatTime(toMs) });
  return {
    history,
    clusterId,
    recipients,
    restorable: ranges.map(({ first, last, fromMs, toMs }) => ({ first, last, ...timesOf(fromMs, toMs) })),
    snapshots: snapshots.map(({ name, revision, timeMs, bytes }) => ({
      file: name,
      revision,
      time: formatTime(timeMs),
      size: bytes,
    })),
    changes: { files: segments.length, size: segments.reduce((sum, { bytes }) => sum + bytes, 0) },
    gaps: gaps.map(revisionsOf),
    missing: missing.map(revisionsOf),
    unobserved: unobservedPeriods(catalog).map(({ fromMs, toMs }) => timesOf(fromMs, toMs)),
  };
}

function rowsOf({ restorable, gaps, missing, unobserved, snapshots, changes }: Report): Cell[][] {
  const span = ({ first, last }: Revisions): string => `${first}-${last}`;
  return [
    ...restorable.map((range) => ["restorable", span(range), range.from, range.to, ""]),
    ...gaps.map((gap) => ["gap", span(gap), "", "", ""]),
    ...missing.map((hole) => ["missing", span(hole), "", "", ""]),
    ...unobserved.map(({ from, to }) => ["unobserved", "", from, to, ""]),
    ...snapshots.map(({ revision, time, size }) => ["snapshot", revision, time, "", formatBytes(size)]),
    ["changes", "", "", "", formatBytes(changes.size)],
  ];
}
