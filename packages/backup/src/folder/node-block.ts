/**
 * Converts a block of the change log to the bytes that are stored, and back. An encrypted block starts with an
 * unencrypted outline, which is the same block without its events. The outline lets a backup process check and continue
 * the log without the private key.
 */
import { promisify } from "node:util";
import { constants, deflateRaw, inflateRaw } from "node:zlib";
import { concatBytes } from "@quorate/base";
import type { Cipher } from "../age/node-keys.ts";
import { type Block, type BlockHeader, decodePayload, encodePayload, frame } from "./block.ts";

const LENGTH_BYTES = 4;

export async function packBlock(block: Block, encrypt: Cipher | undefined): Promise<Uint8Array> {
  const payload = encodePayload(block);
  const compressed = await compress(payload);
  if (encrypt === undefined || block.changes.length === 0) return frame(compressed, payload.length);
  const changes = block.changes.map((change) => ({ ...change, events: [] }));
  const outline = await compress(encodePayload({ ...block, changes }));
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32LE(outline.length);
  return frame(concatBytes([length, outline, await apply(encrypt, compressed)]), payload.length, true);
}

/**
 * Decodes a stored block. Without `decrypt`, the changes of an encrypted block have no events.
 * @throws Error if the block is malformed.
 */
export async function unpackBlock(header: BlockHeader, stored: Buffer, decrypt: Cipher | undefined): Promise<Block> {
  const decode = async (compressed: Uint8Array): Promise<Block> =>
    decodePayload(await promisify(inflateRaw)(compressed, { maxOutputLength: header.payloadBytes }));
  if (!header.isEncrypted) return decode(stored);
  const end = LENGTH_BYTES + stored.readUInt32LE(0);
  return decode(decrypt ? await apply(decrypt, stored.subarray(end)) : stored.subarray(LENGTH_BYTES, end));
}

function compress(payload: Uint8Array): Promise<Uint8Array> {
  return promisify(deflateRaw)(payload, { level: constants.Z_BEST_SPEED });
}

async function apply(cipher: Cipher, bytes: Uint8Array): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of cipher([bytes])) chunks.push(chunk);
  return concatBytes(chunks);
}
