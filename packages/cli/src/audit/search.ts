/**
 * Decides which audit records match a query. Revoking a lease deletes its keys, but the record of the revocation may
 * not list them all. So the search tracks the leases of the queried keys. For that to work, the caller must pass every
 * record, in chronological order.
 */
import { type AuditKey, type AuditRecord, keyFromText } from "@quorate/api";
import type { KeyRange } from "@quorate/mvcc";
import { type Touch, touchOf } from "./touch.ts";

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

export type Period = Pick<Query, "since" | "until">;

/** `keys` are the record's keys that match the query. If the match is uncertain, `maybe` gives the reason. */
export type Match = { readonly keys: readonly AuditKey[]; readonly maybe?: string | undefined };

/** These methods can change any key without naming it. */
const REWINDS: ReadonlyMap<string, string> = new Map([
  ["Member.Restore", "a restore undoes all changes after its backup"],
  ["Member.ForceNewCluster", "a forced start undoes the changes that this member lacked"],
]);
const INCOMPLETE = "its keys are not recorded in full";
const REVOCATIONS: readonly string[] = ["Lease.LeaseRevoke", "Member.ExpireLease"];

export class Search {
  /**
   * Counts the lease revocations that may or may not have deleted a queried key. The record of such a revocation has an
   * incomplete list of keys, and no earlier put shows which lease the queried key had.
   */
  undecidedRevocations = 0;
  readonly #query: Query;
  /** The leases to which queried keys were attached. A lease is removed when it is revoked. */
  readonly #leases = new Set<string>();
  #hasSeenPut = false;

  constructor(query: Query) {
    this.#query = query;
  }

  /** Returns undefined if the record does not match. */
  match(record: AuditRecord): Match | undefined {
    const isInTime = isInPeriod(this.#query, record.since ?? record.time, record.time);
    // This record reports missing records. Show it for any query, because the missing records may have matched.
    if (record.dropped !== undefined || record.gap !== undefined) return isInTime ? { keys: [] } : undefined;
    const touched = (record.keys ?? []).filter((key) => this.#touchOf(key) !== "no");
    const match = isInTime && this.#isSelected(record) ? this.#matchKeys(record, touched) : undefined;
    if (this.#query.keys !== undefined && hasEffect(record)) this.#followLeases(record, touched);
    const lacksUser = this.#query.user !== undefined && isOfManyUsers(record);
    return match && lacksUser ? { ...match, maybe: "its users are not recorded" } : match;
  }

  #touchOf(key: AuditKey): Touch {
    return this.#query.keys === undefined ? "yes" : touchOf(key, this.#query.keys);
  }

  #isSelected(record: AuditRecord): boolean {
    const { user = "", method, outcome = "ok" } = record;
    const { user: wanted, methods, outcomes, isDeletions } = this.#query;
    if (wanted !== undefined && keyFromText(user) !== wanted && !isOfManyUsers(record)) return false;
    return (methods?.has(method) ?? true) && (outcomes?.has(outcome) ?? true) && (!isDeletions || hasEffect(record));
  }

  #matchKeys(record: AuditRecord, touched: readonly AuditKey[]): Match | undefined {
    const { keys: wanted, isDeletions } = this.#query;
    if (wanted === undefined && !isDeletions) return { keys: touched };
    const keys = isDeletions ? touched.filter(({ op, deleted }) => op === "delete" && deleted !== 0) : touched;
    if (keys.length === 0) {
      const maybe = REWINDS.get(record.method) ?? this.#unlistedKeys(record);
      return maybe === undefined ? undefined : { keys, maybe };
    }
    if (record.outcome === "unknown") return { keys, maybe: "its result is not known" };
    return keys.some((key) => this.#touchOf(key) === "yes") ? { keys } : { keys, maybe: INCOMPLETE };
  }

  /** Returns the reason why a record may affect a queried key without listing it, or undefined if it cannot. */
  #unlistedKeys(record: AuditRecord): string | undefined {
    const isCut = record.omittedKeys !== undefined;
    if (!REVOCATIONS.includes(record.method)) {
      // A transaction's record lists writes before reads. So if a truncated list still has a read, it has all writes.
      const hasAllChanges = record.keys?.some(({ op }) => op === "get" || op === "compare");
      return isCut && !(this.#query.isDeletions && hasAllChanges) ? INCOMPLETE : undefined;
    }
    if (!isCut && record.outcome !== "unknown") return undefined;
    if (this.#query.keys === undefined) return INCOMPLETE;
    if (this.#leases.has(leaseOf(record))) return "the key was once put with this lease";
    if (!this.#hasSeenPut) this.undecidedRevocations++;
    return undefined;
  }

  #followLeases(record: AuditRecord, touched: readonly AuditKey[]): void {
    if (record.outcome === "ok" && REVOCATIONS.includes(record.method)) this.#leases.delete(leaseOf(record));
    for (const key of touched) {
      const { op, lease } = key;
      if (op === "put") this.#hasSeenPut = true;
      // Forget the key's earlier leases only after a deletion, or after a put with a lease. A put without a lease may
      // have used ignore_lease, which keeps the old lease.
      const endsLease = (op === "delete" || lease !== undefined) && this.#touchOf(key) === "yes";
      if (endsLease && this.#query.keys?.single && record.outcome === "ok") this.#leases.clear();
      if (lease !== undefined) this.#leases.add(lease);
    }
  }
}

export function isInPeriod({ since, until }: Period, first: string, last: string): boolean {
  return (since === undefined || last >= since) && (until === undefined || first < until);
}

function isOfManyUsers({ repeated, user }: AuditRecord): boolean {
  return repeated !== undefined && user === undefined;
}

function hasEffect({ outcome }: AuditRecord): boolean {
  return outcome === "ok" || outcome === "unknown";
}

function leaseOf({ details }: AuditRecord): string {
  return String(details?.["lease"]);
}
