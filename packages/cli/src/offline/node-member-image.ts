/** Reads a member's database as a bbolt file, without replaying its WAL. It never writes to the member's directory. */
import { createReadStream } from "node:fs";
import { pathExists } from "@quorate/files";
import { writeEtcdBackend } from "@quorate/server";
import {
  type DataDir,
  exportClosedBackend,
  findBackend,
  findNativeImage,
  type ImageExport,
  imageFile,
  openFileSource,
} from "@quorate/storage";

type Image = Pick<ImageExport, "byteLength" | "chunks" | "close">;

export type MemberImage = Image & {
  /** The index of the last raft entry that has been applied to the image. */
  readonly index: number;
};

/**
 * Opens the backend, or a received snapshot that is not installed yet. Returns undefined if there is neither. If the
 * directory is damaged, the image's index may be lower than `logStart`.
 * @param logStart the index of the snapshot that the WAL begins with, or 0.
 */
export async function openMemberImage(dir: DataDir, logStart: number): Promise<MemberImage | undefined> {
  const file = findBackend(dir);
  const backend = file === undefined ? undefined : await imageOfBackend(file);
  const received = imageFile(dir, { index: logStart });
  if ((backend !== undefined && backend.index >= logStart) || !pathExists(received)) return backend;
  await backend?.close();
  return received === findNativeImage(dir, logStart) ? imageOfBackend(received) : imageOfBbolt(received, logStart);
}

/** Writes a bbolt image to `snap/db` in the given data directory, closes the image, and returns the file's path. */
export async function saveImage(image: Image, to: DataDir, onWritten?: (bytes: number) => void): Promise<string> {
  try {
    return await writeEtcdBackend(image, to, onWritten);
  } finally {
    await image.close();
  }
}

async function imageOfBackend(file: string): Promise<MemberImage> {
  const image = await exportClosedBackend(file);
  return { index: image.applied.index, byteLength: image.byteLength, chunks: image.chunks, close: () => image.close() };
}

function imageOfBbolt(path: string, index: number): MemberImage {
  const stream = createReadStream(path);
  const source = openFileSource(path);
  const byteLength = source.size;
  source.close();
  return { index, byteLength, chunks: stream, close: async () => void stream.destroy() };
}
