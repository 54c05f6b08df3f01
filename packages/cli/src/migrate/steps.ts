/** Generates the shell commands that migrate a cluster in place, one member at a time, to Quorate or back to etcd. */
import { idToHex } from "@quorate/base";
import { isCredentialFlag, shellWord } from "@quorate/flags";
import { flagNamed, parseCommandLine } from "@quorate/server";
import { type ClusterView, leaderOf, type ReachableMember, reachableIn } from "./cluster-view.ts";
import { MAX_COPIED_BYTES } from "./costs.ts";
import { nameOf, sanitize } from "./finding.ts";

export type Direction = "to-quorate" | "to-etcd";

export type Step = {
  /** A single line, which is printed as a shell comment above the commands. */
  readonly title: string;
  readonly commands: readonly string[];
};

/** The placeholder for a data directory that the flags do not name. */
const UNKNOWN_DIR = "DATA-DIR";

/** Migrates back to etcd if --back was given or all members already run Quorate, and otherwise to Quorate. */
export function directionOf(cluster: ClusterView, isBack: boolean): Direction {
  return isBack || reachableIn(cluster).every(({ http }) => http.isQuorate === true) ? "to-etcd" : "to-quorate";
}

/** The members still to migrate. The leader is last, so that leadership moves only once. */
function membersToChange(cluster: ClusterView, direction: Direction): ReachableMember[] {
  const leader = leaderOf(cluster);
  const rest = reachableIn(cluster).filter(({ http }) => (http.isQuorate === true) === (direction === "to-etcd"));
  return rest.sort((a, b) => Number(a.member.ID === leader) - Number(b.member.ID === leader));
}

/** `variables` are etcdctl's environment variables, other than the endpoints. */
export function stepsFor(
  cluster: ClusterView,
  direction: Direction,
  variables: ReadonlyMap<string, string>,
): readonly Step[] {
  const members = membersToChange(cluster, direction);
  const [first] = members;
  if (first === undefined) return [];
  const endpoints = reachableIn(cluster).map(({ url }) => url);
  const settings = [["ETCDCTL_ENDPOINTS", endpoints.join(",")] as const, ...variables];
  const begin = {
    title: "Here: take a backup",
    commands: [
      `export ${settings.map(([name, value]) => `${name}=${shellWord(value)}`).join(" ")}`,
      `${at(first)} etcdctl snapshot save before-the-change.db`,
    ],
  };
  return [begin, ...members.flatMap((member) => stepsOf(member, cluster, direction))];
}

function stepsOf(member: ReachableMember, cluster: ClusterView, direction: Direction): Step[] {
  const name = nameOf(member.member);
  const where = sanitize(member.url);
  const next = successorOf(member, cluster);
  const transfer =
    next === undefined
      ? []
      : [
          {
            title: `Here: transfer leadership away from ${name}`,
            commands: [`etcdctl move-leader ${idToHex(next)}`],
          },
        ];
  const how =
    direction === "to-quorate"
      ? { title: "replace etcd with Quorate", commands: toQuorate(member) }
      : { title: `replace Quorate with etcd ${sanitize(member.status.version)}`, commands: toEtcd(member) };
  return [
    ...transfer,
    {
      title: `On the machine of ${name} (${where}): ${how.title}`,
      commands: how.commands,
    },
    {
      title: `Here: wait until ${name} is healthy`,
      commands: [`until ${at(member)} etcdctl endpoint health; do sleep 1; done`],
    },
  ];
}

/** The member to transfer leadership to; undefined if this one is not the leader, or there is no other voter. */
function successorOf({ member }: ReachableMember, cluster: ClusterView): bigint | undefined {
  if (member.ID !== leaderOf(cluster)) return undefined;
  return reachableIn(cluster).find((other) => other.member.ID !== member.ID && !other.member.isLearner)?.member.ID;
}

function at({ url }: ReachableMember): string {
  return `ETCDCTL_ENDPOINTS=${shellWord(url)}`;
}

function toQuorate({ http: { flags = [] } }: ReachableMember): string[] {
  return [`df -h ${dirsOf(flags).map(shellWord).join(" ")}`, "systemctl stop etcd", commandOf("quorate", flags)];
}

/**
 * Returns the commands that switch a member back to etcd. A stopping member leaves a copy in etcd's format only if its
 * database is small, so a large database needs `quorate export`.
 */
function toEtcd({ http: { flags = [] }, status }: ReachableMember): string[] {
  const stop = "systemctl stop quorate";
  const own = without(flags, (name) => flagNamed(name)?.group === "Quorate");
  if ((status.dbSizeInUse || status.dbSize) <= MAX_COPIED_BYTES) return [stop, commandOf("etcd", own)];
  const [dataDir = UNKNOWN_DIR, walDir] = dirsOf(flags);
  const exported = `${dataDir}.exported`;
  const from = walDir === undefined ? ["--data-dir", dataDir] : ["--data-dir", dataDir, "--wal-dir", walDir];
  const others = without(own, (name) => name === "data-dir" || name === "wal-dir");
  return [
    stop,
    commandOf("quorate export", ["--to", exported, ...from]),
    commandOf("etcd", [...others, "--data-dir", exported]),
  ];
}

/** Formats a shell command. It omits discovery credentials, which a member does not need once it has data. */
function commandOf(program: string, flags: readonly string[]): string {
  return [program, ...without(flags, isCredentialFlag).map(shellWord)].join(" ");
}

/** The data directory, and the WAL directory if it is separate. */
function dirsOf(flags: readonly string[]): string[] {
  const line = parseCommandLine(flags);
  if (line.kind !== "flags") return [UNKNOWN_DIR];
  const [dataDir, walDir] = [line.values.text("data-dir") || UNKNOWN_DIR, line.values.text("wal-dir")];
  return walDir === "" ? [dataDir] : [dataDir, walDir];
}

/** A command line without some flags and their values. */
function without(flags: readonly string[], isUnwanted: (name: string) => boolean): string[] {
  const kept: string[] = [];
  for (let i = 0; i < flags.length; i++) {
    const word = flags[i] ?? "";
    const [, name = "", inline] = /^--?([^=]+)(=.*)?$/s.exec(word) ?? [];
    if (!isUnwanted(name)) kept.push(word);
    else if (inline === undefined && flagNamed(name)?.form !== "switch") i++;
  }
  return kept;
}
