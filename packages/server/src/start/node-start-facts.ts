/** Gathers the flags and the facts of the data directory from which `decideStart` decides. It changes nothing. */
import type { Contents, Directory, OwnLog, StartFlags } from "@quorate/control";
import { pathExists } from "@quorate/files";
import { decodeWalMetadata } from "@quorate/proto";
import { createNodeDisk, type DataDir, findBackend, hasWal, readStoredLog } from "@quorate/storage";
import type { Config } from "../config/config.ts";
import { hasSnapshots, UNFINISHED_EXPORT, UNFINISHED_RESTORE } from "../data-dir/node-data-checks.ts";
import { type EtcdBackend, findEtcdBackend } from "../data-dir/node-etcd-data.ts";
import { hasJoinRecord } from "../data-dir/node-join-record.ts";
import { findTraces } from "../data-dir/node-misplaced-data.ts";

export type FoundData = {
  readonly directory: Directory;
  /** etcd's backend, if the start must import it. */
  readonly etcd: EtcdBackend | undefined;
};

export function startFlagsOf(config: Config): StartFlags {
  const { name, initialCluster, join } = config;
  const force = config.forceNewClusterIgnoreQuorum ? "ignore-quorum" : "on";
  return {
    clusterState: config.initialClusterState,
    hasInitialPeers: initialCluster.has(name) && initialCluster.size > 1,
    discovers: config.discovery !== undefined,
    joinsAs: join && (join.isReplica === true ? "replica" : "voter"),
    restores: config.restore !== undefined,
    force: config.forceNewCluster ? force : "off",
  };
}

/**
 * @param name the member's name.
 * @param hadLog whether the directory had a WAL when this start began.
 * @throws StartError `BadData` if etcd's backend is damaged; StorageError.
 */
export function inspectDataDir(dir: DataDir, name: string, { force }: StartFlags, hadLog: boolean): FoundData {
  const found = (contents: Contents, etcd?: EtcdBackend): FoundData => ({
    directory: { root: dir.root, wal: dir.wal, ...contents },
    etcd,
  });
  const foreign = foreignContentsOf(dir);
  if (foreign !== undefined) return found(foreign);
  const etcd = findEtcdBackend(dir);
  if (hasLogIn(dir)) {
    const stored = force === "off" ? undefined : readOwnLog(dir);
    return found({ holds: "log", isNew: !hadLog, isJoining: hasJoinRecord(dir), stored }, etcd);
  }
  if (etcd !== undefined || findBackend(dir) !== undefined) return found({ holds: "only-backend" });
  if (hasSnapshots(dir)) return found({ holds: "only-snapshot" });
  const traces = findTraces(dir, name);
  return found(traces === undefined ? { holds: "nothing" } : { holds: "traces", traces });
}

export function hasLogIn(dir: DataDir): boolean {
  return hasWal(createNodeDisk(), dir);
}

/** Returns what another program has left in the directory, if that is not a member's data. */
function foreignContentsOf({ root }: DataDir): Contents | undefined {
  if (pathExists(`${root}/proxy`)) return { holds: "etcd-proxy" };
  if (pathExists(`${root}/member`)) return undefined;
  if (pathExists(`${root}/${UNFINISHED_RESTORE}`)) return { holds: "unfinished-restore" };
  return pathExists(`${root}/${UNFINISHED_EXPORT}`) ? { holds: "unfinished-export" } : undefined;
}

/** Reads the whole WAL, including old segments that a normal start skips. */
function readOwnLog(dir: DataDir): OwnLog | { readonly error: unknown } {
  try {
    const { metadata, snapshot, entries } = readStoredLog(dir);
    const { nodeId: memberId, clusterId } = decodeWalMetadata(metadata);
    return { memberId, clusterId, snapshot, entries };
  } catch (error) {
    return { error };
  }
}
