/**
 * The error for a committed entry that this member cannot apply. The member cannot skip the entry, because its data
 * would diverge from the members that do apply it. The member stops instead, as etcd does for an unknown request.
 */
import { CodedError } from "@quorate/base";
import { Reader } from "@quorate/proto";

/** The fields of an InternalRaftRequest that identify the caller rather than the operation. */
const FIELD_ID = 1;
const FIELD_HEADER = 100;

export class UnknownEntryError extends CodedError<{
  readonly code: "UnknownEntry";
  readonly index: number;
  readonly kind: string;
}> {
  override readonly name = "UnknownEntryError";

  /**
   * @param kind Describes the entry. It must complete the sentence "entry 7 of the log holds ...".
   */
  constructor(index: number, kind: string) {
    super(
      `entry ${index} of the log holds ${kind}, which this version does not know; another version wrote it, and other members carry it out: ` +
        "run this member with that version, or remove it from the cluster",
      { code: "UnknownEntry", index, kind },
    );
  }
}

/** Creates the error for a request whose type this version does not know. The message names its protobuf field. */
export function unknownRequest(index: number, data: Uint8Array): UnknownEntryError {
  const reader = new Reader(data);
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    const field = tag >>> 3;
    if (field !== FIELD_ID && field !== FIELD_HEADER)
      return new UnknownEntryError(index, `a request in field ${field}`);
    reader.skip(tag, 0);
  }
  return new UnknownEntryError(index, "a request without a body");
}
