/** Encrypts and decrypts with the age library. This module is a separate bundle, which is loaded on first use. */
import { Decrypter, Encrypter, type Stanza } from "age-encryption";
import type { Chunks } from "../store/store.ts";

/** Encrypts or decrypts a whole file. Errors from reading `input` are rethrown unchanged. */
export type Cipher = (input: Chunks | readonly Uint8Array[]) => AsyncGenerator<Uint8Array, void>;

/**
 * @throws Error if a recipient is invalid.
 */
export function encryptTo(recipients: readonly string[]): Cipher {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  return (input) => through(input, (stream) => encrypter.encrypt(stream));
}

/**
 * @throws Error if an identity is invalid.
 */
export function decryptWith(identities: readonly string[]): Cipher {
  const decrypter = new Decrypter();
  decrypter.addIdentity({ unwrapFileKey: checkStanzas });
  for (const identity of identities) decrypter.addIdentity(identity);
  return (input) => through(input, (stream) => decrypter.decrypt(stream));
}

/**
 * Enforces two header rules of the age specification that the library does not check. The library passes the header's
 * stanzas to each identity, so this function is registered as an identity. It never returns a key.
 */
function checkStanzas(stanzas: readonly Stanza[]): null {
  if (stanzas.length === 0) throw new Error("the header has no recipient");
  if (stanzas.length > 1 && stanzas.some(({ args }) => args[0] === "scrypt"))
    throw new Error("the header has an scrypt stanza beside another");
  return null;
}

type Stream = ReadableStream<Uint8Array>;

async function* through(
  input: Chunks | readonly Uint8Array[],
  transform: (stream: Stream) => Promise<Stream>,
): AsyncGenerator<Uint8Array, void> {
  const chunks = (async function* () {
    yield* input;
  })();
  const source = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await chunks.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
  });
  try {
    yield* await transform(source);
  } finally {
    await chunks.return();
  }
}
