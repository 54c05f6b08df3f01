/** Reads the text of a file, and decompresses it if its name ends in .gz or .zst. */
import { createReadStream, statSync } from "node:fs";
import { extname } from "node:path";
import { pipeline } from "node:stream";
import { createGunzip, createZstdDecompress } from "node:zlib";

/**
 * @param path "-" is standard input.
 */
export async function* readText(path: string): AsyncGenerator<string> {
  const ending = extname(path);
  if (ending === ".xz" || ending === ".bz2") throw new Error("decompress it first; only .gz and .zst are read");
  const isCompressed = ending === ".gz" || ending === ".zst";
  // Even an empty log has a header once it is compressed. A power cut could leave such a file before release 0.4.0.
  if (isCompressed && statSync(path).size === 0) throw new Error("the file is empty, so its records are lost");
  const bytes = path === "-" ? process.stdin : createReadStream(path);
  if (!isCompressed) return yield* bytes.setEncoding("utf8");
  const plain = ending === ".gz" ? createGunzip() : createZstdDecompress({ rejectGarbageAfterEnd: true });
  // The callback can ignore errors, because an error of either stream also makes the iteration throw.
  yield* pipeline(bytes, plain, () => {}).setEncoding("utf8");
}
