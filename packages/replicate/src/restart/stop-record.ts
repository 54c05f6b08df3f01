/**
 * What a clean stop saves for the next start, format 2: all that the library knows at the last applied index, except
 * for the machine's state.
 *
 *   | length u32, big endian | header, JSON | a snapshot's data without the state (../snapshots/replica-snapshot.ts) |
 *
 * Release 0.7.0 wrote format 1, which lacks the digest. Such a record cannot be resumed, but can still prove a loss.
 */
import { concatBytes } from "@quorate/base";
import { fromJson, toJson } from "../json.ts";
import type { Evidence } from "../peers/divergence/divergences.ts";
import { splitLength, withLength } from "../snapshots/snapshot-data.ts";

const FORMAT = 2;

type Header = {
  /** The machine has set its files aside under this token. */
  readonly token: string;
  readonly storageId: string;
  /** The last applied entry. */
  readonly index: number;
  readonly term: number;
  /** Raft's configuration at that entry, as decimal ids. */
  readonly voters: readonly string[];
  readonly learners: readonly string[];
  readonly version: number;
  /** The checksum of the machine's digest at that entry, if it has one. */
  readonly digest: number | undefined;
  /** The size of the state in the newest snapshot. */
  readonly stateBytes: number;
  readonly evidence: Evidence;
};

export type StopRecord = Header & { readonly data: Uint8Array };

export function encodeStopRecord({ data, ...header }: StopRecord): Uint8Array {
  return concatBytes([withLength(toJson({ format: FORMAT, ...header })), data]);
}

export function decodeStopRecord(bytes: Uint8Array): StopRecord {
  const [head, data] = splitLength(bytes);
  const { format, ...header } = fromJson(head) as Header & { readonly format: number };
  if (format !== FORMAT && format !== 1) throw new RangeError("it was written by a newer release of quorate");
  return { ...header, data };
}
