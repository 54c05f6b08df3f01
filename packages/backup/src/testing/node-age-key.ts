/** A key pair for a test of encryption. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { tempFolder } from "@quorate/testkit";
import { generateX25519Identity, identityToRecipient } from "age-encryption";

export type AgeKey = { readonly identity: string; readonly recipient: string; readonly identityFile: string };

export async function newAgeKey(): Promise<AgeKey> {
  const identity = await generateX25519Identity();
  const recipient = await identityToRecipient(identity);
  const identityFile = join(tempFolder(), "key.txt");
  writeFileSync(identityFile, `# public key: ${recipient}\n${identity}\n`);
  return { identity, recipient, identityFile };
}
