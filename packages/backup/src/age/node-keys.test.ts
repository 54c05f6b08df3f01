import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { describe, it } from "node:test";
import { Encrypter, generateHybridIdentity, identityToRecipient, Stanza } from "age-encryption";
import { newAgeKey } from "../testing/node-age-key.ts";
import { encryptionFor, readIdentityFile } from "./node-keys.ts";

/** This is the example of the age specification. */
const HARDWARE_RECIPIENT = "age1tag1qt8lw0ual6avlwmwatk888yqnmdamm7xfd0wak53ut6elz5c4swx2yqdj4e";

async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  return Buffer.concat(await Readable.from(chunks).toArray());
}

describe("backup/node-keys", () => {
  it("reads an identity file as editors and shells save it", async () => {
    const [key, other] = [await newAgeKey(), await newAgeKey()];
    const { encrypt } = (await encryptionFor([key.recipient]))!;
    const encrypted = await Readable.from(encrypt([Buffer.from("secret")])).toArray();
    const text = `# created: today\n${other.identity}\n\n  ${key.identity} `;
    const windows = `\ufeff${text.replaceAll("\n", "\r\n")}\r\n`;
    for (const bytes of [Buffer.from(text), Buffer.from(windows)]) {
      writeFileSync(key.identityFile, bytes);
      const decrypt = await readIdentityFile(key.identityFile);
      assert.equal(Buffer.concat(await Readable.from(decrypt(encrypted)).toArray()).toString(), "secret");
    }
    writeFileSync(key.identityFile, windows, "utf16le");
    await assert.rejects(readIdentityFile(key.identityFile), /save the file as UTF-8/);
  });

  it("names what is wrong with a key, and never repeats a private one", async () => {
    const { identity, recipient, identityFile } = await newAgeKey();
    const refuses = (attempt: Promise<unknown>, message: RegExp): Promise<void> =>
      assert.rejects(
        attempt,
        (error: Error) => message.test(error.message) && !error.message.includes(identity.slice(20, 40)),
      );
    await refuses(encryptionFor([identity]), /is a private key/);
    await refuses(encryptionFor([recipient, recipient.slice(0, -1)]), /is not an age recipient/);
    await refuses(readIdentityFile(identity), /the name of a file/);
    await refuses(readIdentityFile(`${identityFile}.none`), /cannot read the identity file/);
    for (const [text, message] of [
      [`#\n${identity.slice(0, -1)}`, /^line 2 of /],
      [recipient, /^line 1 of /],
      ["# nothing", /has no age identity/],
    ] as const) {
      writeFileSync(identityFile, text);
      await refuses(readIdentityFile(identityFile), message);
    }
  });

  it("accepts a post-quantum key, and warns of recipients that defeat their purpose", async () => {
    const [classic, identity] = [await newAgeKey(), await generateHybridIdentity()];
    const hybrid = await identityToRecipient(identity);
    writeFileSync(classic.identityFile, identity);
    const [{ encrypt }, decrypt] = [(await encryptionFor([hybrid]))!, await readIdentityFile(classic.identityFile)];
    assert.equal(String(await bytesOf(decrypt(encrypt([Buffer.from("secret")])))), "secret");
    for (const [recipients, expected] of [
      [[hybrid, classic.recipient], /not post-quantum/],
      [[HARDWARE_RECIPIENT], /cannot restore/],
      [[HARDWARE_RECIPIENT, classic.recipient], /^$/],
      [[hybrid], /^$/],
    ] as const) {
      const warnings: string[] = [];
      await encryptionFor(recipients, (line) => warnings.push(line));
      assert.match(warnings.join(), expected);
    }
  });

  it("ignores an unknown stanza, and rejects the files that the specification forbids", async () => {
    const key = await newAgeKey();
    const decrypt = await readIdentityFile(key.identityFile);
    const withStanza = (type: string): Promise<Uint8Array> => {
      const encrypter = new Encrypter();
      encrypter.addRecipient(key.recipient);
      encrypter.addRecipient({ wrapFileKey: () => [new Stanza([type], new Uint8Array(32))] });
      return encrypter.encrypt(new Uint8Array(65_537));
    };
    const file = await withStanza("unknown");
    assert.equal((await bytesOf(decrypt([file]))).length, 65_537);
    // The final chunk has one byte and a tag of 16.
    await assert.rejects(bytesOf(decrypt([file.subarray(0, -17)])), /invalid tag/);
    await assert.rejects(bytesOf(decrypt([file, new Uint8Array(1)])), /invalid tag/);
    await assert.rejects(bytesOf(decrypt([await withStanza("scrypt")])), /scrypt/);
    await assert.rejects(bytesOf(decrypt([await new Encrypter().encrypt("")])), /no recipient/);
  });
});
