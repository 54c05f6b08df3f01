/**
 * The command line of `backup restore`. The command creates a member's data directory. With --prefix, it writes keys to
 * a running cluster instead.
 */
import { formatTime } from "@quorate/backup";
import { UNKNOWN_TTL_SECONDS } from "@quorate/client";
import { type Command, type Context, command } from "../../ctl/command.ts";
import { usageError } from "../../ctl/failure.ts";
import { type Flag, flagName, option, seconds, text, toggle, whole } from "../../ctl/values.ts";
import { chooseBump } from "../../snapshot/bump.ts";
import { RESTORE_FLAGS, type RestoreRequest, readSnapshotCommand } from "../../snapshot/command.ts";
import { highestRevisionIn, highestRevisionSetAside } from "../../snapshot/node-highest-revision.ts";
import { READ_FLAGS, type ReadFlags } from "../flags.ts";
import { sameDataFlags } from "./member-report.ts";
import { restoreMember } from "./node-member.ts";
import { restorePrefix } from "./node-prefix.ts";
import { Source, type Target } from "./node-source.ts";
import { type Moment, parseTime } from "./time.ts";

/** The flags that are shared with `snapshot restore`. Their values are passed to that command's parser. */
const MEMBER_FLAGS: Readonly<Record<string, Flag>> = Object.fromEntries(
  RESTORE_FLAGS.map(({ name, form, initial, help }) => [
    name.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase()),
    form === "switch"
      ? toggle(help)
      : option(form === "number" ? "N" : "TEXT", initial === "" ? help : `${help}; default ${initial}`, text),
  ]),
);

const PREFIX_FLAGS = {
  deleteNew: toggle("with --prefix: delete the keys that the backup does not have"),
  onlyMissing: toggle("with --prefix: only create keys, and change none"),
  skipChanged: toggle("with --prefix: continue beside writers, and skip the keys that they change"),
  dryRun: toggle("with --prefix: only list the differences"),
  yes: toggle("with --prefix: do not ask", { short: "y" }),
};

const HISTORY_FLAGS = {
  keepHistory: toggle("--keep-revisions, and keep the older ones even if they exceed the old quota"),
};

type Own = { readonly keepHistory: boolean; readonly unknownTtl: number };
type Values = Readonly<Record<string, unknown>>;

export const restore: Command = command({
  name: "restore",
  summary: "restore a member, or the keys of a prefix",
  about:
    "Creates the data directory of a new cluster's member, with the keys as they were at --revision or --time; by " +
    "default the newest. The cluster's revision is raised above any that clients have seen, and compacted. For " +
    "several members, the command prints the flags that each of them needs besides --initial-cluster.\n\n" +
    "With --prefix, puts only those keys back into the running cluster at --endpoints, after a preview. It stops if " +
    "one of its keys changes after the preview, so first stop the programs that write them.",
  args: "<location>",
  flags: {
    revision: option("N", "the revision to restore", whole),
    time: option("TIME", 'such as 2026-03-01T14:05:00Z or "10m ago"', moment),
    prefix: option("PREFIX", "put the keys with this prefix back into a running cluster", text),
    unknownTtl: option("TTL", `for a lease whose TTL the backup lacks; default ${UNKNOWN_TTL_SECONDS}`, seconds),
    ...READ_FLAGS,
    ...PREFIX_FLAGS,
    ...HISTORY_FLAGS,
    ...MEMBER_FLAGS,
  },
  examples: [
    "quorate backup restore backups --revision 4711 --data-dir restored",
    'quorate backup restore backups --time "10m ago" --prefix jobs/',
  ],
  async run(context, [dir = ""], flags) {
    const { prefix, unknownTtl = UNKNOWN_TTL_SECONDS } = flags;
    const values: Values = flags;
    if (prefix === undefined) return void (await runForMember(context, dir, { ...flags, unknownTtl }));
    const [misplaced] = givenOf({ ...MEMBER_FLAGS, ...HISTORY_FLAGS }, values).filter((key) => key !== "skipHashCheck");
    if (misplaced !== undefined) throw usageError(`--${flagName(misplaced)} does not go with --prefix`);
    if (flags.deleteNew && flags.onlyMissing) throw usageError("give only one of --delete-new and --only-missing");
    const source = await Source.open(dir, flags, "keys", context.out);
    const skipHashCheck = values["skipHashCheck"] === true;
    return restorePrefix(context, source, { ...flags, prefix, unknownTtl, skipHashCheck });
  },
});

async function runForMember(
  { out, givenFlags }: Context,
  dir: string,
  flags: Target & ReadFlags & Own & Values,
): Promise<void> {
  const [misplaced] = givenOf({ ...PREFIX_FLAGS, endpoints: undefined }, { ...givenFlags, ...flags });
  if (misplaced !== undefined)
    throw usageError(`--${flagName(misplaced)} needs --prefix; without it the command creates a data directory`);
  const request = requestOf(flags);
  if (flags.time?.isRelative === true && request.cluster.initialCluster.size > 1)
    throw usageError(
      "a relative --time is ambiguous for a cluster, because it differs for each member: " +
        `give all of them --time ${formatTime(flags.time.ms)}`,
    );
  const { keepHistory, unknownTtl } = flags;
  const source = await Source.open(dir, flags, "all", out);
  const { revision } = source.plan;
  const { bump, warning } = chooseBump(
    { ...request, keepsRevisions: request.keepsRevisions === true || keepHistory },
    {
      saved: revision,
      base: revision,
      highest: Math.max(await highestRevisionIn(dir), await highestRevisionSetAside(request.dataDir)),
      nowMs: Date.now(),
      sameData: sameDataFlags(source),
    },
  );
  await restoreMember(source, { ...request, bumpRevision: bump, keepHistory, unknownTtl }, out);
  if (warning !== undefined) out.note(warning);
}

function requestOf(values: Values): RestoreRequest {
  const words = givenOf(MEMBER_FLAGS, values).map((key) => `--${flagName(key)}=${String(values[key])}`);
  const read = readSnapshotCommand(["restore", "FILE", ...words]);
  if (read.kind === "restore") return read.request;
  // Keep only the first line, because the rest refers to the help of `snapshot restore`.
  throw usageError(read.kind === "refuse" ? read.problem.split("\n")[0]! : "the flags are invalid");
}

function givenOf(flags: object, values: Values): string[] {
  return Object.keys(flags).filter((key) => values[key] !== undefined && values[key] !== false);
}

function moment(given: string): Moment {
  const parsed = parseTime(given, { nowMs: Date.now(), offsetAt: (ms) => 0 - new Date(ms).getTimezoneOffset() });
  if ("problem" in parsed) throw usageError(parsed.problem);
  return parsed.value;
}
