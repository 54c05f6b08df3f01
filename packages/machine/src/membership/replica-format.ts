/**
 * Encodes membership changes as log entries, in etcd's format or in Quorate's own "replica format".
 *
 * etcd counts read replicas towards the limit on learners. It would therefore reject some new members that this
 * release accepts. The replica format wraps such an addition in a ConfChangeV2. etcd exits when it meets that entry
 * type, which is safer than continuing with a different membership.
 *
 * All other changes use etcd's format, because they have the same result in all implementations. See docs/adr/0018.
 */
import { EMPTY_BYTES } from "@quorate/base";
import {
  type ConfChange,
  decodeConfChange,
  decodeConfChangeV2,
  type Entry,
  EntryType,
  encodeConfChange,
  encodeConfChangeV2,
  entryTypeName,
  newConfChangeSingle,
  newConfChangeV2,
} from "@quorate/proto";
import { UnknownEntryError } from "../unknown-entry.ts";
import { decodeContext } from "./member.ts";

/**
 * The version of Quorate's format for recording read replicas. It appears in the log, in the backend, and in the status
 * sent to peers.
 */
export const REPLICA_FORMAT = 1;

export function hasReplicaFormat({ context }: ConfChange): boolean {
  return context !== undefined && decodeContext(context)?.replicaFormat === REPLICA_FORMAT;
}

export function encodeMembershipEntry(change: ConfChange): Pick<Entry, "type" | "data"> {
  const data = encodeConfChange(change);
  if (!hasReplicaFormat(change)) return { type: EntryType.EntryConfChange, data };
  const changes = [newConfChangeSingle({ type: change.type, nodeId: change.nodeId })];
  return { type: EntryType.EntryConfChangeV2, data: encodeConfChangeV2(newConfChangeV2({ changes, context: data })) };
}

/**
 * Decodes the membership change in a log entry. Returns undefined for a normal entry, and for a change in an unknown
 * format.
 * @throws ProtoError
 */
export function decodeMembershipEntry({ type, data = EMPTY_BYTES }: Entry): ConfChange | undefined {
  if (type === EntryType.EntryConfChange) return decodeConfChange(data);
  if (type !== EntryType.EntryConfChangeV2) return undefined;
  const change = decodeConfChange(decodeConfChangeV2(data).context ?? EMPTY_BYTES);
  return hasReplicaFormat(change) ? change : undefined;
}

/**
 * Decodes an entry that is not a normal one, in order to apply it. etcd changes one member at a time, and also crashes
 * on any other kind of configuration change.
 * @throws UnknownEntryError, ProtoError
 */
export function membershipChangeOf(entry: Entry): ConfChange {
  const change = decodeMembershipEntry(entry);
  if (change === undefined) throw new UnknownEntryError(entry.index, `data of type ${entryTypeName(entry.type)}`);
  return change;
}
