/** Refuses a folder whose other files show that its log is missing or old. Whatever a crash can leave is accepted. */
import { hasCode } from "@quorate/base";
import { confChangeOfEntry } from "@quorate/raft";
import {
  type DataDir,
  decodeSnapshotFile,
  type Restored,
  StorageError,
  snapFileName,
  snapshotsBeyond,
} from "@quorate/storage";
import { applyChange, changeProblem, newMembers, votersOf } from "../members.ts";
import type { Identity } from "../ports.ts";
import { type FileSystem, readWhole } from "./file-system.ts";
import { REPLACE_REPLICA } from "./intact-storage.ts";

/** Returns false for a new folder. The log is created first, so a folder that has only other files is not new. */
export async function hasLog(files: FileSystem, { root, wal, snap }: DataDir): Promise<boolean> {
  const others = await files.list(snap);
  if ((await files.list(wal)).some((name) => name.endsWith(".wal"))) return true;
  if (!others.some((name) => /^peers$|\.snap$|\.state$/.test(name))) return false;
  const problem = `${root} is damaged: its log is missing, and with it all commands since its last snapshot`;
  throw new StorageError("Corrupt", `${problem}; put ${wal} back, or ${REPLACE_REPLICA}`, { path: root });
}

/**
 * Looks for snapshots beyond the end of the log. A follower leaves one if it crashes while it saves the leader's
 * snapshot, and then gets it again. The only voter has no other leader, so its log must have lost its end.
 */
export async function checkLogEnd(
  files: FileSystem,
  dir: DataDir,
  restored: Restored,
  { id, logger }: Identity,
): Promise<void> {
  const end = (restored.entries.at(-1) ?? restored.snapshot?.metadata)?.index ?? 0;
  for (const { term, index } of snapshotsBeyond(restored, await files.list(dir.snap)).reverse()) {
    const problem = `the log in ${dir.root} ends at index ${end}, before its snapshot at index ${index}`;
    const voters = await votersIn(files, `${dir.snap}/${snapFileName(term, index)}`);
    if (voters.length === 1 && voters[0] === id) {
      const advice =
        "put the newest log back, or continue from that snapshot with recoverReplica, which loses any later commands";
      throw new StorageError("Corrupt", `${problem}; ${advice}`, { path: dir.root });
    }
    // On this log the replica would elect itself, beside the voters that were added later.
    if (isOnlyVoter(id, restored, restored.hardState.commit) && isOnlyVoter(id, restored, end))
      throw new StorageError("Corrupt", `${problem}; put the newest log back, or ${REPLACE_REPLICA}`, {
        path: dir.root,
      });
    logger.warn(
      `${problem}, which is ignored; unless a crash interrupted the saving of that snapshot, the log has lost its end`,
    );
  }
}

/** Returns true if the log up to `index` leaves this replica as the only voter. */
function isOnlyVoter(id: bigint, { snapshot, entries }: Restored, index: number): boolean {
  const members = newMembers();
  const { voters = [], learners = [] } = snapshot?.metadata.confState ?? {};
  for (const member of [...voters, ...learners]) members.urls.set(member, `${member}`);
  for (const learner of learners) members.learners.add(learner);
  for (const entry of entries) {
    const any = entry.index <= index ? confChangeOfEntry(entry) : undefined;
    if (any?.kind === "v1" && changeProblem(members, any.change) === undefined) applyChange(members, any.change);
  }
  return votersOf(members).join() === `${id}`;
}

/** Returns no voters if the file is damaged. */
async function votersIn(files: FileSystem, path: string): Promise<readonly bigint[]> {
  const bytes = await readWhole(files, path);
  try {
    return decodeSnapshotFile(path, bytes).metadata.confState.voters;
  } catch (error) {
    if (hasCode(error, "Corrupt")) return [];
    throw error;
  }
}
