/** Reads the text of a file that may be compressed. The format is detected from the first bytes, not the name. */
import { spawn } from "node:child_process";
import { createReadStream } from "node:fs";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";

const MAGIC_BYTES = 4;
const GZIP = "1f8b";
/** Programs for the other formats, by their first bytes. Node's own zstd ignores damage after a whole frame. */
const PROGRAMS = [
  ["28b52ffd", "zstd"],
  ["fd377a58", "xz"],
  ["425a68", "bzip2"],
] as const;

/**
 * @param path "-" is standard input.
 */
export async function* readText(path: string): AsyncGenerator<string> {
  const { magic, bytes } = await peek(path === "-" ? process.stdin : createReadStream(path));
  // Even an empty log has a header once it is compressed. A power cut could leave such a file before release 0.4.0.
  if (magic === "" && /\.(gz|zst|xz|bz2)$/.test(path)) throw new Error("the file is empty, so its records are lost");
  const program = PROGRAMS.find(([start]) => magic.startsWith(start))?.[1];
  if (program !== undefined) yield* decompress(program, bytes);
  // The callback can ignore errors, because an error of either stream also makes the iteration throw.
  else yield* (magic.startsWith(GZIP) ? pipeline(bytes, createGunzip(), () => {}) : bytes).setEncoding("utf8");
}

/** Returns the first bytes of `source` in hexadecimal, and a stream of all its bytes, including the first ones. */
async function peek(source: Readable): Promise<{ readonly magic: string; readonly bytes: Readable }> {
  const chunks = source[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < MAGIC_BYTES) {
    const chunk = await chunks.next();
    if (chunk.done) break;
    head = Buffer.concat([head, chunk.value]);
  }
  async function* all(): AsyncGenerator<Buffer> {
    yield head;
    yield* chunks;
  }
  return { magic: head.toString("hex", 0, MAGIC_BYTES), bytes: Readable.from(all(), { objectMode: false }) };
}

async function* decompress(program: string, bytes: Readable): AsyncGenerator<string> {
  const child = spawn(program, ["-dc"], { stdio: ["pipe", "pipe", "ignore"] });
  const ended = new Promise<string | undefined>((resolve) => {
    child.on("error", ({ message }) => resolve(`it needs the program ${program}: ${message}`));
    child.on("close", (code) => resolve(code === 0 ? undefined : `${program} cannot decompress all of it`));
  });
  // If the input fails, the program gets an incomplete file and reports that.
  pipeline(bytes, child.stdin, () => {});
  yield* child.stdout.setEncoding("utf8");
  const problem = await ended;
  if (problem !== undefined) throw new Error(problem);
}
