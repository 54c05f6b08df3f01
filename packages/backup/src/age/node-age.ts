/** The age format, from its library. This module is a bundle of its own, which is loaded on first use. */
import { Decrypter, Encrypter, type Stanza } from "age-encryption";
import type { Chunks } from "../store/store.ts";

/** Turns one whole file into another. An error of the input is thrown as it is. */
export type Cipher = (input: Chunks | readonly Uint8Array[]) => AsyncGenerator<Uint8Array, void>;

/** @throws Error if a recipient is invalid. */
export function encryptTo(recipients: readonly string[]): Cipher {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  return (input) => through(input, (stream) => encrypter.encrypt(stream));
}

/** @throws Error if an identity is invalid. */
export function decryptWith(identities: readonly string[]): Cipher {
  const decrypter = new Decrypter();
  decrypter.addIdentity({ unwrapFileKey: checkStanzas });
  for (const identity of identities) decrypter.addIdentity(identity);
  return (input) => through(input, (stream) => decrypter.decrypt(stream));
}

/** Applies the two rules of the specification for a whole header that the library leaves out. Unwraps no key. */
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
