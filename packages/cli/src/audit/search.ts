/** Decides which records answer a query. It must see all records, in the order of time, because it follows leases. */
import { type AuditKey, type AuditRecord, keyFromText, prefixRange } from "@quorate/api";
import { type KeyRange, OPEN_END } from "@quorate/mvcc";

/** A condition that is undefined matches everything. Keys and the user are latin1 strings. */
export type Query = {
  readonly keys: KeyRange | undefined;
  readonly isDeletions: boolean;
  readonly user: string | undefined;
  readonly methods: ReadonlySet<string> | undefined;
  readonly outcomes: ReadonlySet<string> | undefined;
  readonly since: string | undefined;
  readonly until: string | undefined;
};

const REVOCATIONS: readonly string[] = ["Lease.LeaseRevoke", "Member.ExpireLease"];

export class Search {
  /** Revocations that do not list all their keys, and came before any put of the wanted ones. */
  undecidedRevocations = 0;
  readonly #query: Query;
  /** The leases that the wanted keys were put with, until they are revoked. */
  readonly #leases = new Set<string>();
  #hasSeenPut = false;

  constructor(query: Query) {
    this.#query = query;
  }

  /** Returns the keys of the record that the query asks for; undefined if the record does not match. */
  match(record: AuditRecord): readonly AuditKey[] | undefined {
    const { keys: wanted, isDeletions } = this.#query;
    // Any of the dropped records may have matched.
    if (record.dropped !== undefined)
      return this.#isInPeriod(record.since ?? record.time, record.time) ? [] : undefined;
    const touched = (record.keys ?? []).filter((key) => wanted === undefined || overlaps(rangeOf(key), wanted));
    const isSelected = this.#isSelected(record);
    const mayHaveMore = this.#mayHaveUnlistedKeys(record, isSelected && touched.length === 0);
    if (wanted !== undefined && hasEffect(record)) this.#followLeases(record, touched);
    if (!isSelected || (isDeletions && !hasEffect(record))) return undefined;
    if (wanted === undefined && !isDeletions) return touched;
    const keys = isDeletions ? touched.filter(({ op, deleted }) => op === "delete" && deleted !== 0) : touched;
    return keys.length > 0 || mayHaveMore ? keys : undefined;
  }

  #isSelected({ time, user = "", method, outcome = "ok" }: AuditRecord): boolean {
    const { user: wanted, methods, outcomes } = this.#query;
    if (!this.#isInPeriod(time, time) || (wanted !== undefined && keyFromText(user) !== wanted)) return false;
    return (methods?.has(method) ?? true) && (outcomes?.has(outcome) ?? true);
  }

  #isInPeriod(first: string, last: string): boolean {
    const { since, until } = this.#query;
    return (since === undefined || last >= since) && (until === undefined || first < until);
  }

  /** @param isCounted whether a revocation that cannot be decided is worth a note. */
  #mayHaveUnlistedKeys(record: AuditRecord, isCounted: boolean): boolean {
    const isCut = record.omittedKeys !== undefined;
    if (!REVOCATIONS.includes(record.method)) return isCut;
    if (!isCut && record.outcome !== "unknown") return false;
    if (this.#query.keys === undefined || this.#leases.has(leaseOf(record))) return true;
    if (isCounted && !this.#hasSeenPut) this.undecidedRevocations++;
    return false;
  }

  #followLeases(record: AuditRecord, touched: readonly AuditKey[]): void {
    if (record.outcome === "ok" && REVOCATIONS.includes(record.method)) this.#leases.delete(leaseOf(record));
    for (const { op, lease, cut } of touched) {
      if (op === "put") this.#hasSeenPut = true;
      // A put without a lease may have kept the key's lease.
      const endsLease = op === "delete" || lease !== undefined;
      if (endsLease && this.#query.keys?.single && record.outcome === "ok" && !cut) this.#leases.clear();
      if (lease !== undefined) this.#leases.add(lease);
    }
  }
}

function hasEffect({ outcome }: AuditRecord): boolean {
  return outcome === "ok" || outcome === "unknown";
}

function leaseOf({ details }: AuditRecord): string {
  return String(details?.["lease"]);
}

/** Returns the range that a record names. For a truncated key, the range covers every key that it may have been. */
function rangeOf({ key, end, cut }: AuditKey): KeyRange {
  const from = keyFromText(key);
  if (end === undefined) return cut ? prefixRange(from) : { from, to: `${from}\0`, single: true };
  if (end === "") return { from, to: OPEN_END, single: false };
  return { from, to: cut ? prefixRange(keyFromText(end)).to : keyFromText(end), single: false };
}

function overlaps(a: KeyRange, b: KeyRange): boolean {
  return a.from < a.to && a.from < b.to && b.from < a.to;
}
