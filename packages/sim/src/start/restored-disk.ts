/** What `snapshot restore` writes, on a simulated disk. */
import { BUCKETS, EMPTY_BYTES, silentLogger } from "@quorate/base";
import { UNMARKED } from "@quorate/control";
import { Cluster } from "@quorate/machine";
import { v2Document } from "@quorate/member";
import { raiseRevision } from "@quorate/mvcc";
import {
  ConfChangeType,
  encodeWalMetadata,
  newConfChange,
  newConfState,
  newHardState,
  newSnapshot,
  newSnapshotMetadata,
  newWalMetadata,
} from "@quorate/proto";
import { encodeBatch, MemberStorage } from "@quorate/storage";
import { SimBackend } from "../member/sim-backend.ts";
import type { DiskCopy, SimMember } from "../member/sim-member.ts";

export type Backup = { readonly rows: SimBackend; readonly revision: number };

const TERM = 1;

/**
 * @param member a founder that has never started.
 * @param bump as `--bump-revision`.
 */
export function restoredDisk(member: SimMember, backup: Backup, bump: number): DiskCopy {
  const { clusterId, bootstrap: founders = [], settings } = member.options;
  const revision = backup.revision + bump;
  const backend = withoutMembers(backup.rows);
  const cluster = new Cluster(backend, 0);
  for (const { id: nodeId, context } of founders)
    cluster.applyConfChange(newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId, context }));
  if (bump > 0) raiseRevision(backend, revision);
  const voters = founders.map(({ id }) => id);
  const confState = newConfState({ voters });
  cluster.saveConfState(confState);
  const position = { index: voters.length, term: TERM };
  backend.commit(position);
  const { disk } = member;
  const metadata = encodeWalMetadata(newWalMetadata({ nodeId: member.id, clusterId }));
  const segmentSizeBytes = member.options.disk.segmentBytes;
  const storage = new MemberStorage(disk.files, { dir: disk.dir, metadata, logger: silentLogger, segmentSizeBytes });
  const snapshot = newSnapshotMetadata({ ...position, confState });
  storage.saveSnapshot(newSnapshot({ data: v2Document(cluster), metadata: snapshot }));
  storage.append(encodeBatch(newHardState({ term: TERM, vote: voters[0]!, commit: position.index }), [], true));
  storage.close();
  const record = { kind: "new", origin: "restore", since: "0", revision } as const;
  return { disk, backend, history: settings.keepsHistory === true ? record : UNMARKED };
}

/** A copy of the rows, including those that are not committed yet. */
export function withoutMembers(from: SimBackend): SimBackend {
  const backend = new SimBackend();
  for (const bucket of BUCKETS.filter((name) => name !== "members" && name !== "members_removed")) {
    from.range(bucket, EMPTY_BYTES, undefined, (key, value) => {
      backend.put(bucket, key, value);
      return true;
    });
  }
  return backend;
}
