/** Computes the figures of `snapshot status`. For a member's snap/db, it reads the backend and the WAL instead. */

import { pathExists } from "@quorate/files";
import { BboltImage, type DataDir, dataDir } from "@quorate/storage";
import { saveImage } from "../offline/node-member-image.ts";
import { inTempFolder } from "../offline/node-temp-file.ts";
import { findMemberSource, type MemberSource, readMember } from "./node-member-source.ts";
import { commit, NO_POSITION, type Source, withReplayed } from "./node-replay.ts";
import { checkCopy, type Reporter, withFile } from "./node-saved-file.ts";
import { type SnapshotStatus, statusOf } from "./status.ts";

/**
 * @throws BadFileError or StorageError
 */
export async function readStatus(file: string, progress: Reporter): Promise<SnapshotStatus> {
  const member = findMemberSource(file);
  if (member !== undefined) return statusOfMember(member, progress);
  withFile(file, (source) => checkCopy(file, source, progress));
  return statusOfFile(file);
}

async function statusOfMember(member: MemberSource, progress: Reporter): Promise<SnapshotStatus> {
  const { file, backend } = member;
  const data = `the member's data is in ${backend} and its WAL, which these figures and a restore from this path use`;
  const hasCopy = pathExists(file);
  progress.say(hasCopy ? `Warning: ${data}` : `Warning: ${file} does not exist: ${data}`);
  if (hasCopy) withFile(file, (source) => checkCopy(file, source, progress));
  return inTempFolder(member.dir.root, async (folder) => {
    const staging = dataDir(folder);
    return statusOfFile(await imageOf(await readMember(member, staging, progress), staging, progress));
  });
}

/** Returns a bbolt file that includes the replayed changes. */
async function imageOf(source: Source, dir: DataDir, progress: Reporter): Promise<string> {
  if (source.replay === undefined) return source.image;
  return withReplayed(source, { dir, position: NO_POSITION }, progress, async (backend) => {
    await commit(backend);
    return saveImage(await backend.exportImage(), dir);
  });
}

function statusOfFile(file: string): SnapshotStatus {
  return withFile(file, (source) => statusOf(new BboltImage(source)));
}
