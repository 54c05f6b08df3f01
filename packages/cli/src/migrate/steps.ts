/** The commands that change a cluster's members in place, one after the other, with its names and URLs in them; to Quorate or back to etcd. */
import { idToHex } from "@quorate/base";
import { isCredentialFlag, shellWord } from "@quorate/flags";
import { flagNamed, parseCommandLine } from "@quorate/server";
import { MAX_COPIED_BYTES } from "./costs.ts";
import { type ClusterView, leaderOf, type Present, presentIn } from "./observations.ts";
import { nameOf, shown } from "./words.ts";

export type Direction = "to-quorate" | "to-etcd";

export type Step = {
  /** One line. */
  readonly title: string;
  /** Each a line for a shell. */
  readonly commands: readonly string[];
};

/** Where a member's data is, where its flags do not say it. */
const UNKNOWN_FOLDER = "DATA-DIR";

/** Back, if nothing else is left to do. */
export function directionOf(cluster: ClusterView, isBack: boolean): Direction {
  return isBack || presentIn(cluster).every(({ pages }) => pages.isQuorate === true) ? "to-etcd" : "to-quorate";
}

/** Who is still to be changed, the leader last: so it hands over once only. */
function membersToChange(cluster: ClusterView, direction: Direction): Present[] {
  const leader = leaderOf(cluster);
  const rest = presentIn(cluster).filter(({ pages }) => (pages.isQuorate === true) === (direction === "to-etcd"));
  return rest.sort((a, b) => Number(a.member.ID === leader) - Number(b.member.ID === leader));
}

/** @param variables for etcdctl, besides the endpoints */
export function stepsFor(
  cluster: ClusterView,
  direction: Direction,
  variables: ReadonlyMap<string, string>,
): readonly Step[] {
  const members = membersToChange(cluster, direction);
  const [first] = members;
  if (first === undefined) return [];
  const endpoints = presentIn(cluster).map(({ url }) => url);
  const settings = [["ETCDCTL_ENDPOINTS", endpoints.join(",")] as const, ...variables];
  const begin = {
    title: "Here: a backup",
    commands: [
      `export ${settings.map(([name, value]) => `${name}=${shellWord(value)}`).join(" ")}`,
      `${at(first)} etcdctl snapshot save before-the-change.db`,
    ],
  };
  return [begin, ...members.flatMap((member) => stepsOf(member, cluster, direction))];
}

function stepsOf(member: Present, cluster: ClusterView, direction: Direction): Step[] {
  const name = nameOf(member.member);
  const where = shown(member.url);
  const next = successorOf(member, cluster);
  const handOver =
    next === undefined
      ? []
      : [
          {
            title: `Here: ${name} leads, so let another member lead`,
            commands: [`etcdctl move-leader ${idToHex(next)}`],
          },
        ];
  const how =
    direction === "to-quorate"
      ? { title: "Quorate in the place of etcd", commands: toQuorate(member) }
      : { title: `etcd ${shown(member.status.version)} in the place of Quorate`, commands: toEtcd(member) };
  return [
    ...handOver,
    {
      title: `On the machine of ${name} (${where}): ${how.title}`,
      commands: how.commands,
    },
    {
      title: `Here: go on when ${name} is healthy`,
      commands: [`until ${at(member)} etcdctl endpoint health; do sleep 1; done`],
    },
  ];
}

/** Who can lead in its place; undefined where it does not lead, or nobody can. */
function successorOf({ member }: Present, cluster: ClusterView): bigint | undefined {
  if (member.ID !== leaderOf(cluster)) return undefined;
  return presentIn(cluster).find((other) => other.member.ID !== member.ID && !other.member.isLearner)?.member.ID;
}

function at({ url }: Present): string {
  return `ETCDCTL_ENDPOINTS=${shellWord(url)}`;
}

function toQuorate({ pages: { flags = [] } }: Present): string[] {
  return [`df -h ${foldersOf(flags).map(shellWord).join(" ")}`, "systemctl stop etcd", commandOf("quorate", flags)];
}

/** Above this size there is no copy in etcd's format, so one is written, with the log in it. */
function toEtcd({ pages: { flags = [] }, status }: Present): string[] {
  const stop = "systemctl stop quorate";
  const own = without(flags, (name) => flagNamed(name)?.group === "Quorate");
  if ((status.dbSizeInUse || status.dbSize) <= MAX_COPIED_BYTES) return [stop, commandOf("etcd", own)];
  const [dataDir = UNKNOWN_FOLDER, walDir] = foldersOf(flags);
  const exported = `${dataDir}.exported`;
  const from = walDir === undefined ? ["--data-dir", dataDir] : ["--data-dir", dataDir, "--wal-dir", walDir];
  const others = without(own, (name) => name === "data-dir" || name === "wal-dir");
  return [
    stop,
    commandOf("quorate export", ["--to", exported, ...from]),
    commandOf("etcd", [...others, "--data-dir", exported]),
  ];
}

/** Without the credentials for discovery, which a member with data does not use. */
function commandOf(program: string, flags: readonly string[]): string {
  return [program, ...without(flags, isCredentialFlag).map(shellWord)].join(" ");
}

/** The data directory, and that of the log if it is elsewhere. */
function foldersOf(flags: readonly string[]): string[] {
  const line = parseCommandLine(flags);
  const settings = line.kind === "flags" ? line.settings : [];
  const given = (name: string): string[] =>
    settings.flatMap(({ spec, value }) => (spec.name === name && value !== "" ? [String(value)] : [])).slice(-1);
  const [dataDir = UNKNOWN_FOLDER] = given("data-dir");
  return [dataDir, ...given("wal-dir")];
}

/** The words of a command line but for some flags and their values. */
function without(flags: readonly string[], isUnwanted: (name: string) => boolean): string[] {
  const kept: string[] = [];
  for (let i = 0; i < flags.length; i++) {
    const word = flags[i] ?? "";
    const [, name = "", inline] = /^--?([^=]+)(=.*)?$/s.exec(word) ?? [];
    if (!isUnwanted(name)) kept.push(word);
    else if (inline === undefined) i++;
  }
  return kept;
}
