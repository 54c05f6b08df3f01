/**
 * Derives the names under which load is counted. A long name is truncated and copied, so that the original string can
 * be freed. Two special characters mark a name as a range or as truncated. They cannot occur in a key, because keys are
 * latin1 strings and both characters are outside latin1.
 */
import { bytesFromLatin1, decodeUtf8 } from "@quorate/base";
import type { KeyRange } from "@quorate/mvcc";
import { encodeUtf8, type LoadName } from "@quorate/proto";

export const MAX_NAME_LENGTH = 200;
const CUT = "\u0100";
const RANGE = "\u0101";
const KUBERNETES = "/registry/";
/** A number, a UUID or a hash. */
const ID = /^[a-f-]*\d[\da-f-]*$/i;

/** Returns the name under which a key's load is counted. A range is named by its first key, plus a marker. */
export function keyName({ from, single }: KeyRange): string {
  const name = from.length > MAX_NAME_LENGTH ? cut(from) + CUT : from;
  return single ? name : name + RANGE;
}

/**
 * Returns the prefix under which a key is counted. The prefix is normally the key's first two path segments. There are
 * these exceptions:
 * - If the second segment is an ID, the prefix is only the first segment.
 * - For Kubernetes' services and API groups, the prefix has three segments.
 * - A key without slashes is split at colons. If it has no colons either, the prefix is empty.
 */
export function prefixName({ from }: KeyRange): string {
  const key = cut(from);
  const separator = key.includes("/", 1) ? "/" : ":";
  const first = key.indexOf(separator, 1) + 1;
  const second = first === 0 ? 0 : key.indexOf(separator, first) + 1;
  if (second === 0) return key.slice(0, first);
  const folder = key.slice(first, second - 1);
  if (!key.startsWith(KUBERNETES)) return key.slice(0, ID.test(folder) ? first : second);
  const hasKinds = folder === "services" || folder.includes(".");
  return key.slice(0, (hasKinds && key.indexOf("/", second) + 1) || second);
}

/** The beginning of a long text, as a copy: a slice would keep all of it in memory. */
export function cut(text: string): string {
  return text.length > MAX_NAME_LENGTH ? text.slice(0, MAX_NAME_LENGTH).split("").join("") : text;
}

/** Converts a result of `keyName` or `prefixName` to its protobuf message. */
export function keyMessage(name: string): LoadName {
  const [isRange, isCut] = [name.endsWith(RANGE), name.includes(CUT)];
  const text = bytesFromLatin1(name.slice(0, name.length - Number(isRange) - Number(isCut)));
  return { text: isCut ? toWholeCharacter(text) : text, isRange, isCut };
}

/** Drops a partial UTF-8 character from the end of a truncated key, which would otherwise be shown as binary. */
function toWholeCharacter(bytes: Uint8Array): Uint8Array {
  const ends = [0, 1, 2, 3].map((dropped) => bytes.length - dropped);
  return bytes.subarray(
    0,
    ends.find((end) => decodeUtf8(bytes.subarray(0, end)) !== undefined),
  );
}

/** Converts a user name or an address to its protobuf message. */
export function textMessage(name: string): LoadName {
  return { text: encodeUtf8(name), isRange: false, isCut: false };
}
