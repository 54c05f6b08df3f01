/**
 * Describes a log entry by its kind and size. It reads only protobuf tags, so no key, value or name can get into the
 * result.
 */
import { type Entry, type EntrySummary, EntryType, Reader } from "@quorate/proto";

/** The kinds of request, by their field number in InternalRaftRequest. */
const KINDS: Readonly<Record<number, string>> = {
  3: "range",
  4: "put",
  5: "delete",
  6: "txn",
  7: "compact",
  8: "lease grant",
  9: "lease revoke",
  10: "alarm",
  11: "lease checkpoint",
  1300: "cluster version",
  1301: "member attributes",
  1302: "downgrade",
};
const AUTH_FIELDS = { first: 1000, last: 1299 };
/** Only a request of etcd's v2 API has this field. `KINDS` does not apply to the fields of such a request. */
const V2_METHOD = 2;

export function summarize(entry: Entry): EntrySummary {
  const kind = kindOf(entry);
  return { index: entry.index, term: entry.term, kind, size: kind === "auth" ? 0 : (entry.data?.length ?? 0) };
}

function kindOf({ type, data }: Entry): string {
  if (type !== EntryType.EntryNormal) return "membership";
  if (data === undefined || data.length === 0) return "empty";
  try {
    for (const reader = new Reader(data); ;) {
      const tag = reader.tag();
      const field = tag >>> 3;
      if (tag === 0 || field === V2_METHOD) break;
      const kind = field >= AUTH_FIELDS.first && field <= AUTH_FIELDS.last ? "auth" : KINDS[field];
      if (kind !== undefined) return kind;
      reader.skip(tag, 0);
    }
  } catch {
    // A malformed entry is shown as "other". Its error is reported when the entry is applied.
  }
  return "other";
}
