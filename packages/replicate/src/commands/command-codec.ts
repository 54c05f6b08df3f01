/**
 * A command as the log stores it. All numbers are big endian.
 *
 *   | run id u64 | sequence u64 | sequence minus the oldest pending one, u32 | [conditions] | command |
 *   conditions, if the top bit of the sequence is set: | version u32 | length u16 | id, UTF-8 |
 */
import { bigFromHalves, type Slab } from "@quorate/base";
import type { CommandId } from "./sessions.ts";

export const HEAD_BYTES = 20;
const CONDITIONS_BYTES = 6;
const HAS_CONDITIONS = 2 ** 31;

/** The options of a proposal. `id` is its idempotency key, or "". `version` is the minimum machine version, or 0. */
export type Conditions = { readonly id: string; readonly version: number };

export type LoggedCommand = {
  readonly id: CommandId;
  readonly conditions: Conditions | undefined;
  readonly command: Uint8Array;
};

/** Each head is written here first, which is cheaper than a DataView for each command. */
const headBytes = new Uint8Array(HEAD_BYTES);
const head = new DataView(headBytes.buffer);
const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Encodes a command for the log. The result is allocated from `slab`. */
export function encodeCommand({ id, conditions, command }: LoggedCommand, slab: Slab): Uint8Array {
  const { runId, sequence, oldest } = id;
  const name = conditions && encoder.encode(conditions.id);
  const start = name === undefined ? HEAD_BYTES : HEAD_BYTES + CONDITIONS_BYTES + name.length;
  const data = slab.allocate(start + command.length);
  head.setBigUint64(0, runId);
  head.setUint32(8, Math.floor(sequence / 2 ** 32) + (name === undefined ? 0 : HAS_CONDITIONS));
  head.setUint32(12, sequence);
  head.setUint32(16, sequence - oldest);
  data.set(headBytes);
  if (name !== undefined) {
    const view = new DataView(data.buffer, data.byteOffset, start);
    view.setUint32(HEAD_BYTES, conditions?.version ?? 0);
    view.setUint16(HEAD_BYTES + 4, name.length);
    data.set(name, HEAD_BYTES + CONDITIONS_BYTES);
  }
  data.set(command, start);
  return data;
}

/** Decodes a log entry without copying the command's bytes. Throws RangeError if `data` is too short. */
export function decodeCommand(data: Uint8Array): LoggedCommand {
  if (data.length < HEAD_BYTES) throw new RangeError("the entry is too short for a command");
  const high = uint32At(data, 8);
  const sequence = (high % HAS_CONDITIONS) * 2 ** 32 + uint32At(data, 12);
  const id = { runId: runIdOf(data), sequence, oldest: sequence - uint32At(data, 16) };
  if (high < HAS_CONDITIONS) return { id, conditions: undefined, command: data.subarray(HEAD_BYTES) };
  const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
  const nameStart = HEAD_BYTES + CONDITIONS_BYTES;
  const start = nameStart + view.getUint16(HEAD_BYTES + 4);
  const conditions = { version: view.getUint32(HEAD_BYTES), id: decoder.decode(data.subarray(nameStart, start)) };
  return { id, conditions, command: data.subarray(start) };
}

/** Reads a big-endian u32. This is cheaper than creating a DataView for each command. */
function uint32At(data: Uint8Array, at: number): number {
  return ((data[at]! << 24) | (data[at + 1]! << 16) | (data[at + 2]! << 8) | data[at + 3]!) >>> 0;
}

/** Caches the last decoded run id, because consecutive commands usually have the same proposer. */
let lastRunId = { high: 0, low: 0, value: 0n };

function runIdOf(data: Uint8Array): bigint {
  const high = uint32At(data, 0);
  const low = uint32At(data, 4);
  if (high !== lastRunId.high || low !== lastRunId.low) lastRunId = { high, low, value: bigFromHalves(high, low) };
  return lastRunId.value;
}
