/**
 * Encodes the data of a replica's snapshot. Each part except the last is preceded by its length (u32, big endian).
 *
 *   | members, JSON | header, JSON | lists of command ids, JSON ... | the machine's state, unless stored separately |
 *
 * The header has three formats:
 *
 * - Format 2 is only the list of sessions, which deduplicate log entries. This format is written whenever possible,
 *   because release 0.1.1 cannot read the others.
 * - Format 4 is the `Header` object below.
 * - Format 5 adds a restore id, and is written only by a restored or recovered cluster. The new format number makes
 *   release 0.3.0 refuse the snapshot. That release would otherwise silently drop the id.
 */
import { concatBytes } from "@quorate/base";
import { fromJson, toJson } from "./json.ts";
import { splitLength, withLength } from "./snapshot-data.ts";

export type ReplicaSnapshot = {
  readonly members: Uint8Array;
  readonly sessions: unknown[];
  /** The highest version of the state machine that any applied command has required. */
  readonly version: number;
  /** Identifies the restore or recovery with which this cluster began, if any. */
  readonly restoreId?: string | undefined;
  readonly idLists: readonly Uint8Array[];
  /** The machine's state, or undefined if it is stored separately in the storage's `states`. */
  readonly state: Uint8Array | undefined;
};

type Header = {
  readonly format: number;
  readonly restoreId: string | undefined;
  readonly sessions: unknown[];
  readonly version: number;
  readonly idLists: number;
  readonly hasState: boolean;
};

const FORMAT = 4;
const RESTORED_FORMAT = 5;

export function encodeReplicaSnapshot(snapshot: ReplicaSnapshot): Uint8Array {
  const { members, sessions, version, restoreId, idLists, state } = snapshot;
  const format = restoreId === undefined ? FORMAT : RESTORED_FORMAT;
  const hasState = state !== undefined;
  const header: Header = { format, restoreId, sessions, version, idLists: idLists.length, hasState };
  const isPlain = hasState && version === 0 && idLists.length === 0 && restoreId === undefined;
  const parts = [members, toJson(isPlain ? sessions : header), ...idLists].map(withLength);
  return concatBytes(hasState ? [...parts, state] : parts);
}

/** The parts share the memory of `data`. */
export function decodeReplicaSnapshot(data: Uint8Array): ReplicaSnapshot {
  let rest = data;
  const next = (): Uint8Array => {
    const [part, after] = splitLength(rest);
    rest = after;
    return part;
  };
  const members = next();
  const header = fromJson(next()) as Header | unknown[];
  if (Array.isArray(header)) return { members, sessions: header, version: 0, idLists: [], state: rest };
  if (header.format !== FORMAT && header.format !== RESTORED_FORMAT)
    throw new RangeError("the snapshot was written by a newer release of quorate");
  const idLists = Array.from({ length: header.idLists }, next);
  return {
    members,
    sessions: header.sessions,
    version: header.version,
    restoreId: header.restoreId,
    idLists,
    state: header.hasState ? rest : undefined,
  };
}
