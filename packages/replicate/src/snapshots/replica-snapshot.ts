/**
 * Encodes the data of a replica's snapshot. Each part except the last is preceded by its length (u32, big endian).
 *
 *   | members, JSON | header, JSON | lists of command ids, JSON ... | the machine's state, unless stored separately |
 *
 * The header has three formats:
 *
 * - Format 2 is only the list of sessions, which deduplicate log entries. It is written whenever that suffices.
 * - Format 4 is the `Header` object below.
 * - Format 5 adds a restore id, and is written only by a restored or recovered cluster. The new format number makes
 *   release 0.3.0 refuse the snapshot. That release would otherwise silently drop the id.
 *
 * Release 0.5.0 added two optional fields, which earlier releases ignore: `commandVersion` in the header, and
 * `writerVersion` beside the members. The latter is not in the header, because format 2 has no place for it there.
 */
import { concatBytes } from "@quorate/base";
import { fromJson, toJson } from "../json.ts";
import { splitLength, withLength } from "./snapshot-data.ts";

export type ReplicaSnapshot = {
  readonly members: Uint8Array;
  readonly sessions: unknown[];
  /** The lowest version of the state machine that may restore this snapshot. */
  readonly version: number;
  /** The highest version that any applied command has required. It is at most `version`. */
  readonly commandVersion: number;
  /** The version of the machine that wrote the state, if it is known. */
  readonly writerVersion: number | undefined;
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
  readonly commandVersion?: number;
  readonly idLists: number;
  readonly hasState: boolean;
};

const FORMAT = 4;
const RESTORED_FORMAT = 5;

export function encodeReplicaSnapshot(snapshot: ReplicaSnapshot): Uint8Array {
  const { sessions, version, commandVersion, writerVersion, restoreId, idLists, state } = snapshot;
  const members = toJson({ ...(fromJson(snapshot.members) as object), writerVersion });
  const format = restoreId === undefined ? FORMAT : RESTORED_FORMAT;
  const hasState = state !== undefined;
  const header: Header = { format, restoreId, sessions, version, commandVersion, idLists: idLists.length, hasState };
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
  const { writerVersion } = fromJson(members) as { readonly writerVersion?: number };
  const header = fromJson(next()) as Header | unknown[];
  if (Array.isArray(header))
    return { members, sessions: header, version: 0, commandVersion: 0, writerVersion, idLists: [], state: rest };
  if (header.format !== FORMAT && header.format !== RESTORED_FORMAT)
    throw new RangeError("the snapshot was written by a newer release of quorate");
  const idLists = Array.from({ length: header.idLists }, next);
  return {
    members,
    sessions: header.sessions,
    version: header.version,
    commandVersion: header.commandVersion ?? header.version,
    writerVersion,
    restoreId: header.restoreId,
    idLists,
    state: header.hasState ? rest : undefined,
  };
}
