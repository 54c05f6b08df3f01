import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { Readable } from "node:stream";
import { describe, it } from "node:test";
import { newAgeKey } from "../testing/node-age-key.ts";
import { encryptionFor, readIdentityFile } from "./node-keys.ts";

describe("backup/node-keys", () => {
  it("reads an identity file as editors and shells save it", async () => {
    const [key, other] = [await newAgeKey(), await newAgeKey()];
    const { encrypt } = (await encryptionFor([key.recipient]))!;
    const encrypted = await Readable.from(encrypt([Buffer.from("secret")])).toArray();
    const text = `# created: today\n${other.identity}\n\n  ${key.identity} `;
    const windows = `\ufeff${text.replaceAll("\n", "\r\n")}\r\n`;
    for (const bytes of [Buffer.from(text), Buffer.from(windows), Buffer.from(windows, "utf16le")]) {
      writeFileSync(key.identityFile, bytes);
      const decrypt = await readIdentityFile(key.identityFile);
      assert.equal(Buffer.concat(await Readable.from(decrypt(encrypted)).toArray()).toString(), "secret");
    }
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
});
