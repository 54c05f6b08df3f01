/**
 * The `load` command. It reads its input twice: first to check every line, and then to write the keys. A pipe cannot be
 * read twice, so piped input is copied to a temporary file.
 */
import { closeSync, fstatSync, openSync, readSync, writeFileSync } from "node:fs";
import { messageOf } from "@quorate/base";
import { dumpRowsOf, RestoredLeases, UNKNOWN_TTL_SECONDS } from "@quorate/client";
import { encodeUtf8 } from "@quorate/proto";
import { openTempFile } from "../../offline/node-temp-file.ts";
import { type Command, type Context, command } from "../command.ts";
import { EXIT, Failure, failureOf, usageError } from "../failure.ts";
import { counted } from "../text.ts";
import { option, seconds, text, toggle } from "../values.ts";
import { describeLostLeases, describeUnknownTtls } from "./lease-notes.ts";
import { Loader, probe, survey } from "./loader.ts";

const CHUNK_BYTES = 256 * 1024;

/** An input that can be read twice. Read `first` to its end before calling `again`. */
type Input = { readonly first: AsyncIterable<Uint8Array>; readonly again: () => AsyncIterable<Uint8Array> };

export const load: Command = command({
  name: "load",
  summary: "put keys from JSON Lines",
  about:
    "Puts the keys of a file that `dump` wrote, or of standard input. Every line is checked before anything " +
    "changes. Existing keys are overwritten, and others are kept. A long file takes several transactions. A key " +
    "returns to its old lease if that still exists, and otherwise gets a new lease with the same TTL.\n\n" +
    "The input is UTF-8, and may have a byte order mark, any line ending and blank lines. Piped input is copied " +
    "to a temporary file. An interrupted load says how far it got, and is safe to run again.",
  args: "[file]",
  flags: {
    addPrefix: option("PREFIX", "put this in front of every key", text),
    unknownTtl: option("TTL", `for a lease whose TTL the input lacks; default ${UNKNOWN_TTL_SECONDS}`, seconds),
    dryRun: toggle("only check the file"),
  },
  examples: ["quorate load config.jsonl", "quorate dump old/ --strip-prefix | quorate load --add-prefix new/"],
  async run(context, [file = "-"], { addPrefix = "", unknownTtl = UNKNOWN_TTL_SECONDS, dryRun }) {
    const { out } = context;
    const prefix = encodeUtf8(addPrefix);
    const db = dryRun ? undefined : await context.connect({ follow: true });
    const leases = db && new RestoredLeases(db, { unknownTtl });
    const input = openInput(context, file);
    const onChecked = (done: number): void => out.progress(`checked ${counted(done, "key")}`);
    let total = 0;
    try {
      const { count, extremes } = await survey(dumpRowsOf(input.first, prefix), leases, onChecked);
      if (db !== undefined) for (const row of extremes) await probe(db, row);
      total = count;
    } catch (error) {
      const { message, exitCode } = failureOf(error);
      throw new Failure(`${message}\nNothing was changed.`, exitCode);
    }
    if (db === undefined || leases === undefined)
      return out.result({ checked: total }, `Would load ${counted(total, "key")}.`);
    const loader = new Loader(db, leases);
    const signal = context.interruption();
    try {
      await loader.load(dumpRowsOf(input.again(), prefix), () => {
        signal.throwIfAborted();
        out.progress(`loaded ${loader.count} of ${counted(total, "key")}`);
      });
    } catch (error) {
      const { message, exitCode } = failureOf(error);
      const state = `${loader.count} of ${counted(total, "key")} are loaded, up to line ${loader.line}`;
      const advice = `${state}. Loading the file again completes it.`;
      throw new Failure(`${message || "interrupted"}\n${advice}`, exitCode === EXIT.usage ? EXIT.failed : exitCode);
    }
    if (loader.unchanged > 0) out.hint(`Keeping the lease of ${counted(loader.unchanged, "unchanged key")}.`);
    const { unknownTtls } = leases.replacements;
    if (unknownTtls.length > 0) out.note(describeUnknownTtls(unknownTtls, unknownTtl, "input"));
    out.result({ loaded: loader.count }, `Loaded ${counted(loader.count, "key")}.`);
    if (leases.lost > 0) throw new Failure(`${describeLostLeases(leases.lost)} Load the file again.`, EXIT.no);
  },
});

/** The files stay open until the process exits. */
function openInput(context: Context, file: string): Input {
  if (file === "-") {
    if (context.isInteractive) throw usageError("name a file, or pipe one to standard input");
    return copied(context.input());
  }
  let fd: number;
  try {
    fd = openSync(file, "r");
  } catch (error) {
    throw usageError(`cannot read the file: ${messageOf(error)}`);
  }
  const stats = fstatSync(fd);
  if (stats.isDirectory()) throw usageError(`${file} is a directory`);
  if (stats.isFile()) return { first: chunksOf(fd), again: () => chunksOf(fd) };
  return copied(process.getBuiltinModule("node:fs").createReadStream(file, { fd }));
}

function copied(source: AsyncIterable<Uint8Array>): Input {
  const fd = openTempFile();
  async function* first(): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of source) {
      try {
        writeFileSync(fd, chunk);
      } catch (error) {
        closeSync(fd);
        throw new Failure(
          `cannot copy the input to a temporary file: ${messageOf(error)}\nSet TMPDIR, or name a file.`,
        );
      }
      yield chunk;
    }
  }
  return { first: first(), again: () => chunksOf(fd) };
}

async function* chunksOf(fd: number): AsyncGenerator<Uint8Array, void> {
  for (let position = 0; ;) {
    const chunk = new Uint8Array(CHUNK_BYTES);
    const length = readSync(fd, chunk, 0, CHUNK_BYTES, position);
    if (length === 0) return;
    position += length;
    yield chunk.subarray(0, length);
    // Yield to the event loop, so that the connection can answer keepalive pings.
    await new Promise(setImmediate);
  }
}
