/** Reads and updates the files of a deployment. A file whose content would stay the same is never rewritten. */
import { readdirSync, readFileSync, realpathSync } from "node:fs";
import { hasCode, messageOf } from "@quorate/base";
import { replaceFile } from "@quorate/files";
import { type KeyPair, type RevokedSerials, readKeyPair, revokedSerials } from "@quorate/tls";
import { Failure } from "../ctl/failure.ts";
import type { Output } from "../ctl/output.ts";
import type { Merge } from "./merge.ts";

export const PRIVATE = 0o600;
export const PUBLIC = 0o644;

/** Returns undefined if the file is missing. An editor's byte order mark and CRLF line ends are removed. */
export function readText(path: string): string | undefined {
  return unlessMissing(() => readFileSync(path, "utf8").replaceAll(/^\ufeff|\r(?=\n)/g, ""));
}

export function requireText(path: string): string {
  const text = readText(path);
  if (text === undefined) throw new Failure(`${path} is missing`);
  return text;
}

export function namesIn(dir: string): string[] {
  return unlessMissing(() => readdirSync(dir).sort()) ?? [];
}

/** Reads `STEM.crt` and `STEM.key`, and checks that they belong together. */
export function requirePair(stem: string): KeyPair {
  const paths = { cert: `${stem}.crt`, key: `${stem}.key` };
  const pair = readKeyPair(requireText(paths.cert), requireText(paths.key));
  if ("fault" in pair) throw new Failure(`${paths[pair.in]} ${pair.fault}`);
  return pair;
}

/** Reads the serial numbers in a certificate revocation list. Returns an empty set if the file is missing. */
export function readRevoked(path: string): RevokedSerials {
  const text = unlessMissing(() => readFileSync(path, "latin1"));
  try {
    return text === undefined ? new Set() : revokedSerials(text);
  } catch (error) {
    throw new Failure(`${path} ${messageOf(error)}`);
  }
}

/** If the operator has replaced the file with a symbolic link, this writes to the link's target. */
export async function write(path: string, content: string | Uint8Array, mode: number): Promise<void> {
  const existing = unlessMissing(() => readFileSync(path));
  if (existing?.equals(Buffer.from(content))) return;
  await replaceFile(existing === undefined ? path : realpathSync(path), content, mode);
}

export type EditableFile = {
  readonly path: string;
  /** The last generated text is kept here, so that the operator's edits can be recognized. */
  readonly basePath: string;
  readonly mode: number;
  readonly merge: Merge;
};

/**
 * Merges newly generated text into a file. `basePath` is written last. If the update is interrupted, the next run
 * therefore sees the same changes and applies them.
 */
export async function update({ path, basePath, mode, merge }: EditableFile, next: string, out: Output): Promise<void> {
  const current = readText(path);
  const { text, conflicts } =
    current === undefined ? { text: next, conflicts: [] } : merge({ base: readText(basePath), current, next });
  if (text !== current) await write(path, text, mode);
  if (conflicts.length > 0) {
    await write(`${path}.new`, next, mode);
    out.note(`Warning: you have edited ${conflicts.join(", ")} in ${path}, so your version was kept.`);
    out.note(`Compare it with ${path}.new, and copy the changes that you need.`);
  }
  await write(basePath, next, PRIVATE);
}

function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, "ENOENT") || hasCode(error, "ENOTDIR")) return undefined;
    throw error;
  }
}
