/** Creates a backend's file from a bbolt image. The file gets its final name only after it is complete and synced. */
import { dirname } from "node:path";
import type { MessagePort } from "node:worker_threads";
import { BUCKETS, type BucketName, latin1FromBytes } from "@quorate/base";
import { BboltError } from "../../bbolt/errors.ts";
import { checkKeyRow } from "../../bbolt/key-rows.ts";
import { openFileSource } from "../../bbolt/node-file-source.ts";
import { BboltImage } from "../../bbolt/reader.ts";
import type { ImageSource } from "../../bbolt/source.ts";
import { StorageError } from "../../errors.ts";
import { checkRoomFor } from "../../node-disk-room.ts";
import { ChangeLog, type Chunk } from "../buffer/change-log.ts";
import { lmdbFailure, MAX_KEY_BYTES, putInPlace } from "../lmdb/node-lmdb-file.ts";
import { appliedOf } from "../meta-rows.ts";
import { BUCKET_NUMBER } from "../row-layout.ts";
import type { Imported, ImportOptions, ImportProgress, ImportReply, ImportRow } from "./import-protocol.ts";
import { BackendFiller } from "./node-backend-filler.ts";

/** Some etcd versions create this bucket for their own tests. It is not imported. */
const TEST_BUCKET = "test";

/** Runs the import, which blocks the thread, and then closes the port. */
export async function serveImport(port: MessagePort, options: ImportOptions): Promise<void> {
  const reply = (message: ImportReply): void => port.postMessage(message);
  try {
    const source = openFileSource(options.image);
    try {
      const tell = (progress: ImportProgress): void => reply({ kind: "progress", progress });
      reply({ kind: "imported", imported: await importFrom(source, options, tell) });
    } finally {
      source.close();
    }
  } catch (error) {
    const { code, message } = importFailure(options, error);
    reply({ kind: "failed", code, message });
  }
  port.close();
}

async function importFrom(
  source: ImageSource,
  options: ImportOptions,
  tell: (progress: ImportProgress) => void,
): Promise<Imported> {
  const image = new BboltImage(source);
  checkRoomFor(image.byteLength, dirname(options.file));
  const fresh = `${options.file}.tmp`;
  const filler = await BackendFiller.create(fresh, options.mapSizeBytes);
  try {
    const { applied, lastKey } = await copyRows(image, filler, { options, tell });
    const { rows } = filler;
    const writer = await filler.finish();
    writer.commit(changesOf(options.rows ?? []));
    const { sizeBytes } = writer.stats;
    await writer.close();
    putInPlace(fresh, options.file);
    return { applied, rows, lastKey, sizeBytes };
  } catch (error) {
    await filler.discard();
    throw error;
  }
}

/** Encodes rows as the changes of one commit. */
function changesOf(rows: readonly ImportRow[]): Chunk[] {
  const log = new ChangeLog();
  for (const { bucket, key, value } of rows) {
    if (value === undefined) log.remove(BUCKET_NUMBER[bucket], key);
    else log.put(BUCKET_NUMBER[bucket], key, value);
  }
  return log.take();
}

type CopyDeps = { readonly options: ImportOptions; readonly tell: (progress: ImportProgress) => void };

/** Copies the rows. Returns the image's applied position, and the last key of bucket `key`. */
async function copyRows(
  image: BboltImage,
  filler: BackendFiller,
  { options: { image: path, without = [], checksKeyRows = false }, tell }: CopyDeps,
): Promise<Pick<Imported, "applied" | "lastKey">> {
  const meta = new Map<string, Uint8Array>();
  let lastKey: Uint8Array | undefined;
  let readBytes = 0;
  for (const bucket of image.buckets()) {
    const name = latin1FromBytes(bucket.name);
    if (name === TEST_BUCKET) continue;
    // A member that ignored an unknown bucket would diverge from its peers.
    if (!isBucket(name)) throw unfit(path, `it has a bucket "${name}", which this version does not know`);
    const isLeftOut = without.includes(name);
    for (const pair of bucket.pairs()) {
      if (checksKeyRows && name === "key") checkKeyRow(pair);
      if (isLeftOut) continue;
      const { key, value } = pair;
      if (key.length === 0 || key.length > MAX_KEY_BYTES)
        throw unfit(path, `a key of bucket "${name}" has ${key.length} bytes; 1 to ${MAX_KEY_BYTES} are possible`);
      filler.put(name, key, value);
      readBytes += key.length + value.length;
      if (name === "meta") meta.set(latin1FromBytes(key), value.slice());
      if (name === "key") lastKey = key;
      if (!filler.isDue) continue;
      await filler.pace();
      tell({ readBytes, totalBytes: image.byteLength });
    }
  }
  const applied = appliedOf({ get: (_bucket, key) => meta.get(latin1FromBytes(key)) });
  if (applied === undefined) throw unfit(path, "its applied position is not a number");
  return { applied, lastKey: lastKey?.slice() };
}

function isBucket(name: string): name is BucketName {
  return (BUCKETS as readonly string[]).includes(name);
}

function importFailure({ image, file }: ImportOptions, error: unknown): StorageError {
  if (error instanceof BboltError) return unfit(image, error.message, error);
  return lmdbFailure(file, `importing ${image} to`, error);
}

function unfit(image: string, problem: string, cause?: unknown): StorageError {
  return new StorageError(
    "Corrupt",
    `${image} cannot be imported: ${problem}; take another snapshot from a healthy member`,
    { path: image },
    cause,
  );
}
