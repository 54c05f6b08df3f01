/**
 * Decides how a member starts, from its flags and what its data directory holds. `Way` lists every way to start, and
 * `Force` what --force-new-cluster adds. The decision asks no peer and changes nothing. `findIdentity` in the server's
 * start/node-identity.ts carries it out, and so does the simulator.
 *
 * A way can still fail. The peers may remember a member that has lost its disk, and opening the directory checks its
 * files. That is also when a backend of etcd is imported.
 *
 * A repair (../repair) and --rejoin-token (rejoin-token.ts) are not ways to start. They change the directory, and the
 * next start is then decided here like any other.
 */
import { assert, idToHex, messageOf, REPLACE_MEMBER, StartError } from "@quorate/base";
import { IGNORE_QUORUM_FLAG } from "../force/force-guard.ts";
import type { StoredLog } from "../repair/stored-log.ts";
import { membershipAfter } from "./log-membership.ts";

/** The configuration has already refused discovery together with --join or --restore-from. */
export type StartFlags = {
  /** The flag --initial-cluster-state. */
  readonly clusterState: "new" | "existing";
  /** Whether --initial-cluster lists this member and at least one other. */
  readonly hasInitialPeers: boolean;
  /** Whether DNS or a discovery service replaces --initial-cluster. */
  readonly discovers: boolean;
  /** The role that --join and --replica ask for. It is undefined without --join. */
  readonly joinsAs: "voter" | "replica" | undefined;
  /** Whether --restore-from is set. */
  readonly restores: boolean;
  /** The flags --force-new-cluster and --force-new-cluster-ignore-quorum. */
  readonly force: "off" | "on" | "ignore-quorum";
};

/** The paths appear only in messages. */
export type Directory = { readonly root: string; readonly wal: string } & Contents;

export type Contents =
  | { readonly holds: "nothing" }
  /** There is no data where a member keeps it, but there are traces of some. */
  | { readonly holds: "traces"; readonly traces: Traces }
  | LogContents
  /** There is a backend or a snapshot, but no log. */
  | { readonly holds: "only-backend" | "only-snapshot" }
  /** `quorate snapshot restore` or `quorate export` was interrupted while it wrote this directory. */
  | { readonly holds: "unfinished-restore" | "unfinished-export" }
  | { readonly holds: "etcd-proxy" };

export type Traces = {
  /** The folders of misplaced data, or with `isRemnant` the files that are left of lost data. */
  readonly paths: readonly string[];
  readonly isRemnant?: boolean;
  /** What to move away to start empty here. It is empty if the directory is itself a part of a member's data. */
  readonly movable: readonly string[];
  /** The --data-dir with which the member would find the data, if there is one. */
  readonly meant?: string | undefined;
};

type LogContents = {
  readonly holds: "log";
  /** Whether the log has appeared during this start, normally because --restore-from has installed it. */
  readonly isNew: boolean;
  /** Whether the log comes from a --join that has not finished. */
  readonly isJoining: boolean;
  /** The whole log, or the error of reading it. It is needed only with --force-new-cluster. */
  readonly stored?: OwnLog | { readonly error: unknown } | undefined;
};

/** A log, with the IDs of the member that wrote it. */
export type OwnLog = Pick<StoredLog, "snapshot" | "entries"> & {
  readonly memberId: bigint;
  readonly clusterId: bigint;
};

export type Start = Way & {
  readonly force: Force;
  /**
   * Why the member must not start a new, empty cluster. A `restore` that finds no backup waits with this reason, and so
   * do its peers. The start fails with it if its way still continues as `bootstrap`.
   */
  readonly ifBootstrap?: StartError;
  /** A warning about the traces of data that this start does not use. */
  readonly unusedData?: string;
};

/** The first two ways are for a directory with a log, and the others for an empty one. */
type Way =
  /**
   * Runs as the member that the log names. If the first start stopped right after creating the log, the log is still
   * empty. With `mayBootstrap`, the member then bootstraps the cluster of --initial-cluster.
   */
  | { readonly kind: "restart"; readonly mayBootstrap: boolean }
  /** Restarts, and continues an interrupted --join. The backend may still lack the members and the cluster version. */
  | { readonly kind: "resume-join" }
  /** Starts a new cluster, whose members come from --initial-cluster or from discovery. */
  | { readonly kind: "bootstrap"; readonly discovers: boolean }
  /** Enters a running cluster to which an operator has added this member. Its peers are found as for `bootstrap`. */
  | { readonly kind: "join-added"; readonly discovers: boolean; readonly ignoresRestore: boolean }
  /** Adds itself to the running cluster of --join. */
  | { readonly kind: "join"; readonly ignoresRestore: boolean }
  /**
   * Waits until it has seen that all initial members are empty, and continues as `bootstrap`. If it finds a running
   * cluster before that, or one that does not list it, it continues as `join`.
   */
  | { readonly kind: "bootstrap-or-join" }
  /**
   * Waits until all initial members are empty, installs the backup, and continues as `restart`. It continues as
   * `bootstrap` if there is no backup and none is required, or if running peers still await this member's first start.
   * It continues as `join` if the endpoints of --join serve a cluster (restore-or-join.ts).
   */
  | { readonly kind: "restore" };

/** What --force-new-cluster adds to a way to start. */
export type Force =
  | { readonly kind: "off" }
  /** There is no earlier data, so nobody is removed, as in etcd. A bootstrap is refused beside a forcing peer. */
  | { readonly kind: "ignored" }
  /**
   * Removes all other members, and begins a new history. It is refused if a quorum responds, if a peer is forcing
   * too, or if the flag is left over from the last start and voters have been added since (../force).
   */
  | { readonly kind: "checked"; readonly log: OwnLog }
  /** Removes all other members without asking them. */
  | { readonly kind: "unchecked" }
  /** The start fails with this error, after the early checks of every start, such as that of the free space. */
  | { readonly kind: "refused"; readonly error: StartError };

/** Returns how the member starts, or why it must not start on this directory. */
export function decideStart(flags: StartFlags, directory: Directory): Start | StartError {
  switch (directory.holds) {
    case "log":
      return { ...wayWithLog(flags, directory), force: forceOf(flags, directory) };
    case "nothing":
      return startWithoutData(flags);
    case "traces":
      return startBesideTraces(flags, directory.root, directory.traces);
    case "only-backend":
      return logIsMissing(directory, "backend");
    case "only-snapshot":
      return logIsMissing(directory, "snapshot");
    case "unfinished-restore":
      return unfinished(directory, "a restore", "quorate snapshot restore");
    case "unfinished-export":
      return unfinished(directory, "an export", "quorate export");
    case "etcd-proxy":
      return new StartError("BadData", `${directory.root} holds the data of an old etcd proxy; use another directory`);
  }
}

function wayWithLog({ clusterState, discovers, joinsAs }: StartFlags, { isJoining }: LogContents): Way {
  if (isJoining && joinsAs !== undefined) return { kind: "resume-join" };
  // Discovery is never repeated, so a member that used it no longer knows the initial members.
  return { kind: "restart", mayBootstrap: clusterState === "new" && !discovers };
}

function startWithoutData(flags: StartFlags): Start {
  return { ...wayWithoutData(flags), force: { kind: flags.force === "off" ? "off" : "ignored" } };
}

/** A member that joins or restores gets data, so only a bootstrap would serve an empty store. */
function startBesideTraces(flags: StartFlags, root: string, traces: Traces): Start | StartError {
  const start = { ...startWithoutData(flags), unusedData: describeTraces(root, traces) };
  const ifBootstrap = emptyByMistake(root, traces);
  if (start.kind === "bootstrap") return ifBootstrap;
  // The peers would bootstrap as soon as this member had told them that it is empty.
  if (start.kind === "bootstrap-or-join") return { ...start, kind: "join", ignoresRestore: false };
  return { ...start, ifBootstrap };
}

function wayWithoutData({ clusterState, hasInitialPeers, discovers, joinsAs, restores }: StartFlags): Way {
  if (joinsAs === undefined) {
    if (clusterState === "existing") return { kind: "join-added", discovers, ignoresRestore: restores };
    return restores ? { kind: "restore" } : { kind: "bootstrap", discovers };
  }
  // With --join, starting a cluster needs other initial members, because they must confirm that none exists yet.
  const mayStartCluster = clusterState === "new" && joinsAs === "voter" && hasInitialPeers;
  if (!mayStartCluster) return { kind: "join", ignoresRestore: restores };
  return { kind: restores ? "restore" : "bootstrap-or-join" };
}

function forceOf({ force }: StartFlags, { isNew, stored }: LogContents): Force {
  if (force === "off") return { kind: "off" };
  if (isNew) return { kind: "ignored" };
  assert(stored !== undefined, "the log is read for --force-new-cluster");
  // A start needs only the end of the log, so it may still succeed if an old segment is damaged.
  if ("error" in stored) return force === "ignore-quorum" ? { kind: "unchecked" } : unreadable(stored.error);
  // An interrupted first start or join leaves an empty log.
  if (stored.snapshot === undefined && stored.entries.length === 0) return { kind: "ignored" };
  const { voters, learners } = membershipAfter(stored.snapshot?.metadata.confState, stored.entries);
  // Removing all other members would then leave no voter.
  if (!voters.has(stored.memberId) && !learners.has(stored.memberId))
    return { kind: "refused", error: notListed(stored.memberId) };
  return force === "ignore-quorum" ? { kind: "unchecked" } : { kind: "checked", log: stored };
}

function logIsMissing({ root, wal }: Directory, what: string): StartError {
  const advice = `if the log is elsewhere, set --wal-dir; if it is lost, ${REPLACE_MEMBER}`;
  return new StartError("BadData", `${root} holds a ${what}, but there is no log in ${wal}; ${advice}`);
}

function describeTraces(root: string, { paths, isRemnant, meant }: Traces): string {
  const found = paths.join(" and ");
  if (isRemnant)
    return `a member has had data here, as ${found} shows; check --data-dir and its volume, restore a backup, or ${REPLACE_MEMBER}`;
  const remedy =
    meant === undefined ? `move it with its other files into ${root}/member` : `you probably meant --data-dir=${meant}`;
  return `a member's data is in ${found}; if it is this member's, ${remedy}`;
}

function emptyByMistake(root: string, traces: Traces): StartError {
  const orMove = traces.movable.length === 0 ? "" : `, or move away ${traces.movable.join(" and ")}`;
  const onPurpose = `to start empty on purpose, use another directory${orMove}`;
  return new StartError("BadData", `${root} would start empty, but ${describeTraces(root, traces)}; ${onPurpose}`);
}

function unfinished({ root }: Directory, what: string, command: string): StartError {
  const advice = `run \`${command}\` again, or move the directory aside to start with nothing`;
  return new StartError("BadData", `${root} holds ${what} that was not finished: ${advice}`);
}

function unreadable(cause: unknown): Force {
  const advice = `--force-new-cluster cannot check that the quorum is lost; ${IGNORE_QUORUM_FLAG} skips the check`;
  return { kind: "refused", error: new StartError("BadData", `${messageOf(cause)}; ${advice}`, cause) };
}

export function notListed(memberId: bigint): StartError {
  const text =
    `--force-new-cluster is refused: the log of member ${idToHex(memberId)} does not list it, because it was removed ` +
    "or has not finished joining. Use another survivor, or give this directory to `quorate snapshot restore`";
  return new StartError("BadCluster", text);
}
