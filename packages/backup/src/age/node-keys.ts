/**
 * Validates the age public keys (recipients) and reads the private keys (identities) that a user gives. No error
 * message quotes a private key.
 */
import { readFile } from "node:fs/promises";
import { decodeUtf8, messageOf } from "@quorate/base";
import { BackupError } from "../errors.ts";
import type { Cipher, decryptWith, encryptTo } from "./node-age.ts";

export type { Cipher };

type Age = { readonly encryptTo: typeof encryptTo; readonly decryptWith: typeof decryptWith };
/** The sorted age recipients, and the cipher that encrypts to them. */
export type Encryption = { readonly recipients: readonly string[]; readonly encrypt: Cipher };

/** This module must stay a separate bundle. With a literal path in `import()`, the bundler would inline it. */
const AGE_MODULE = "./node-age.ts";
const PRIVATE_KEY = /AGE-SECRET-KEY-/i;
const POST_QUANTUM_RECIPIENT = /^age1(tag)?pq1/;
const HARDWARE_RECIPIENT = /^age1tag(pq)?1/;

/**
 * Validates the recipients and returns the encryption for them, or undefined if there are none.
 * @throws BackupError `BadKey`
 */
export async function encryptionFor(
  given: readonly string[],
  warn?: (line: string) => void,
): Promise<Encryption | undefined> {
  if (given.length === 0) return undefined;
  const age = (await import(AGE_MODULE)) as Age;
  const recipients = [...new Set(given)].sort();
  if (recipients.some((recipient) => PRIVATE_KEY.test(recipient)))
    throw new BackupError("BadKey", "a recipient is a private key: `age-keygen -y FILE` prints its public key");
  for (const recipient of recipients) {
    try {
      for await (const _ of age.encryptTo([recipient])([]));
    } catch {
      throw new BackupError(
        "BadKey",
        `${JSON.stringify(recipient)} is not an age recipient (age1...); SSH keys and plugins are not supported`,
      );
    }
  }
  for (const line of warningsAbout(recipients)) warn?.(`Warning: ${line}`);
  return { recipients, encrypt: age.encryptTo(recipients) };
}

/**
 * Yields warnings about risky sets of recipients. They are not errors, so that a backup that already uses such a set
 * keeps running after an upgrade.
 */
function* warningsAbout(recipients: readonly string[]): Generator<string> {
  if (recipients.every((recipient) => HARDWARE_RECIPIENT.test(recipient)))
    yield "Quorate cannot restore this backup: all recipients are hardware keys. Add one from age-keygen";
  if (new Set(recipients.map((recipient) => POST_QUANTUM_RECIPIENT.test(recipient))).size > 1)
    yield "the backup is not post-quantum secure, because only some of its recipients are";
}

/**
 * Reads a file as `age-keygen` writes it: a key on each line, and comments.
 * @throws BackupError `BadKey`
 */
export async function readIdentityFile(path: string): Promise<Cipher> {
  if (PRIVATE_KEY.test(path)) throw new BackupError("BadKey", "the identity must be the name of a file, not the key");
  const bytes = await readFile(path).catch((error: unknown) => {
    throw new BackupError("BadKey", `cannot read the identity file: ${messageOf(error)}`);
  });
  const age = (await import(AGE_MODULE)) as Age;
  const lines = decodeUtf8(bytes)?.split(/\r\n?|\n/);
  if (lines === undefined) throw new BackupError("BadKey", `${path} is not in UTF-8; save the file as UTF-8`);
  const keys = lines.map((line) => line.trim()).map((line) => (line.startsWith("#") ? "" : line));
  for (const [index, key] of keys.entries()) {
    try {
      if (key !== "") age.decryptWith([key]);
    } catch {
      const problem =
        "is not an age identity (AGE-SECRET-KEY-1...); SSH keys, plugins and passphrases are not supported";
      throw new BackupError("BadKey", `line ${index + 1} of ${path} ${problem}`);
    }
  }
  const identities = keys.filter((key) => key !== "");
  if (identities.length === 0) throw new BackupError("BadKey", `${path} has no age identity`);
  return age.decryptWith(identities);
}

/** Converts a decryption failure into a `BadKey` or `Damaged` error. */
export function decryptionError(path: string, error: unknown): BackupError {
  if (!messageOf(error).includes("no identity matched"))
    return new BackupError("Damaged", `${path} is damaged: it cannot be decrypted: ${messageOf(error)}`);
  return new BackupError("BadKey", `the identity does not fit ${path}: backup.json beside it lists the recipients`);
}
