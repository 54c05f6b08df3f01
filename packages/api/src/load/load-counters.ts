/**
 * Counts the requests that this member has received in the last minute, by user, address, prefix and key. The counters
 * are always enabled, so they must use bounded memory and do no work while the member is idle. The minute is divided
 * into periods. An expired period is cleared when a new request needs its slot, so expiry needs no timer.
 */
import type { KeyRange } from "@quorate/mvcc";
import type { LoadName, LoadTable, MemberLoad } from "@quorate/proto";
import { type Status, statusOf } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";
import { OK } from "../call-record/accounted-call.ts";
import type { LoadMeter } from "../call-record/ports.ts";
import { addCounts, CALLS, countsMessage, newCounts, READ, ROWS, WATCHED, WRITTEN } from "./counts.ts";
import { cut, keyMessage, keyName, prefixName, textMessage } from "./names.ts";
import { Period } from "./period.ts";
import { type LoadClock, type SampleRate, Sampler } from "./sampler.ts";
import { type Share, sharesOf } from "./shares.ts";
import { TopTable } from "./top-table.ts";

const PERIOD_MS = 10_000;
/** The number of periods, including the current partial period, so the window is between 50 and 60 seconds long. */
const PERIODS = 6;
/** Watch responses up to this size are sampled. Larger responses are always counted. */
const SMALL_RESPONSE_BYTES = 16 * 1024;
/**
 * Transactions with many operations are sampled at this lower rate. Counting all their keys would take a sixth of a
 * busy member's time.
 */
const BATCH_RATE: SampleRate = { samplesPerMs: 0.05, adjustMs: 500 };
const SLOW_MS = 100;
const LACK_OF_SPACE = (["NoSpace", "NoMemory", "TooManyLeases"] as const).map((code) => statusOf(code).message);
/** A new lease counts as a write of this size, as in the quota. */
const LEASE_BYTES = 64;
/** The client-streaming methods. Their responses without events are only acknowledgements, and are not counted. */
const CLIENT_STREAMS: ReadonlySet<string> = new Set(["Watch.Watch", "Lease.LeaseKeepAlive"]);
/**
 * Methods that are never listed as slow. They last as long as their client wants, or wait for another client.
 * `Load.Report` is here so that a report does not list itself.
 */
const NEVER_SLOW: ReadonlySet<string> = new Set([
  ...CLIENT_STREAMS,
  ...["KV.RangeStream", "Maintenance.Snapshot", "Health.Watch", "Election.Observe", "Election.Campaign", "Lock.Lock"],
  "Load.Report",
]);

export class LoadCounters implements LoadMeter {
  readonly #clock: LoadClock;
  readonly #startedMs: number;
  readonly #requests: Sampler;
  readonly #batches: Sampler;
  readonly #events: Sampler;
  /** A ring of periods, indexed by the period's number modulo `PERIODS`. Each is allocated on first use. */
  readonly #periods: (Period | undefined)[] = Array.from({ length: PERIODS });
  /** Scratch space for the counts that are being added to the tables. */
  readonly #counts = newCounts();

  constructor(clock: LoadClock) {
    this.#clock = clock;
    this.#startedMs = clock.now();
    this.#requests = new Sampler(clock);
    this.#batches = new Sampler(clock, BATCH_RATE);
    this.#events = new Sampler(clock);
  }

  sample(): number {
    return this.#requests.next();
  }

  sampleBatch(): number {
    return this.#batches.next();
  }

  sent(account: CallRecord, bytes: number, watched: KeyRange | undefined): void {
    if (watched !== undefined) {
      const weight = bytes > SMALL_RESPONSE_BYTES ? 1 : this.#events.next();
      if (weight > 0) this.#addBytes(account, watched, WATCHED, bytes, weight);
      return;
    }
    // Skip a KV response (it has an `outcome`), because `ended` counts its bytes key by key.
    if (account.weight === 0 || account.outcome !== undefined || CLIENT_STREAMS.has(account.method)) return;
    const { op } = account.action;
    const range = op?.op === "txn" ? undefined : op?.range;
    account.bytesSent += bytes;
    this.#addBytes(account, range, op?.op === "watch" ? WATCHED : READ, bytes, account.weight);
  }

  ended(account: CallRecord, status: Status): void {
    const { weight } = account;
    if (weight === 0) return;
    const nowMs = this.#clock.now();
    const period = this.#periodAt(nowMs);
    const lacksSpace = LACK_OF_SPACE.includes(status.message);
    const shares = sharesOf(account, lacksSpace);
    this.#setCounts(shares, weight);
    if (account.method === "Lease.LeaseGrant" && (lacksSpace || status === OK))
      this.#counts[WRITTEN] = LEASE_BYTES * weight;
    this.#addToClient(period, account, weight);
    if (shares.length === 1) this.#addToKey(period, shares[0]!.range);
    else if (shares.length > 1) {
      this.#addGrouped(period.keys, shares, keyName, weight);
      this.#addGrouped(period.prefixes, shares, prefixName, weight);
    }
    if (nowMs - account.startedMs >= SLOW_MS) noteSlow(period, account, { shares, status, nowMs });
  }

  /**
   * Returns the load of the last minute.
   * @param limit the length of each ranking, such as the top users by calls. It also limits the list of slow requests.
   */
  report(limit: number): Omit<MemberLoad, "watchers" | "holders" | "limits" | "auditPolicy"> {
    const nowMs = this.#clock.now();
    const first = Math.max(0, this.#indexAt(nowMs) - PERIODS + 1);
    const periods = this.#periods.flatMap((period) => (period !== undefined && period.index >= first ? [period] : []));
    const total = newCounts();
    for (const period of periods) addCounts(total, period.total);
    const slow = periods.flatMap((period) => period.slow).sort((a, b) => b.durationMs - a.durationMs);
    const tableOf = (
      by: "users" | "addresses" | "prefixes" | "keys",
      nameOf: (name: string) => LoadName,
    ): LoadTable => {
      const tables = periods.map((period) => period[by]);
      const top = TopTable.top(tables, limit);
      const rows = top.rows.map(({ name, counts, error }) => ({
        name: nameOf(name),
        counts: countsMessage(counts),
        error: countsMessage(error),
      }));
      return { rows, unlisted: countsMessage(top.unlisted) };
    };
    return {
      windowMs: Math.round(nowMs - this.#startedMs - first * PERIOD_MS),
      total: countsMessage(total),
      users: tableOf("users", textMessage),
      addresses: tableOf("addresses", textMessage),
      prefixes: tableOf("prefixes", keyMessage),
      keys: tableOf("keys", keyMessage),
      isSampled: periods.some(({ isSampled }) => isSampled),
      slow: slow.slice(0, limit).map(({ endedMs, ...rest }) => ({ ...rest, ageMs: Math.round(nowMs - endedMs) })),
    };
  }

  #indexAt(nowMs: number): number {
    return Math.max(0, Math.floor((nowMs - this.#startedMs) / PERIOD_MS));
  }

  #periodAt(nowMs: number): Period {
    const index = this.#indexAt(nowMs);
    this.#periods[index % PERIODS] ??= new Period();
    const period = this.#periods[index % PERIODS]!;
    if (period.index !== index) period.restart(index);
    return period;
  }

  #addBytes(account: CallRecord, range: KeyRange | undefined, measure: number, bytes: number, weight: number): void {
    const period = this.#periodAt(this.#clock.now());
    this.#counts.fill(0)[measure] = bytes * weight;
    this.#addToClient(period, account, weight);
    if (range !== undefined) this.#addToKey(period, range);
  }

  /** Fills `#counts` for one call: the sum of its per-key costs (`shares`), multiplied by its sampling weight. */
  #setCounts(shares: readonly Share[], weight: number): void {
    const counts = this.#counts;
    counts[CALLS] = weight;
    counts[ROWS] = counts[READ] = counts[WRITTEN] = counts[WATCHED] = 0;
    for (let i = 0; i < shares.length; i++) {
      const share = shares[i]!;
      counts[ROWS] += share.rows * weight;
      counts[READ] += share.read * weight;
      counts[WRITTEN] += share.written * weight;
    }
  }

  #addToClient(period: Period, account: CallRecord, weight: number): void {
    if (weight > 1) period.isSampled = true;
    addCounts(period.total, this.#counts);
    period.users.add(cut(account.user), this.#counts);
    period.addresses.add(account.origin.address, this.#counts);
  }

  #addToKey(period: Period, range: KeyRange): void {
    period.keys.add(keyName(range), this.#counts);
    period.prefixes.add(prefixName(range), this.#counts);
  }

  /** A transaction counts as one call for each key or prefix, however many of its operations use that key or prefix. */
  #addGrouped(table: TopTable, shares: readonly Share[], nameOf: (range: KeyRange) => string, weight: number): void {
    const groups = new Map<string, Share[]>();
    for (const share of shares) {
      const name = nameOf(share.range);
      groups.getOrInsert(name, []).push(share);
    }
    for (const [name, group] of groups) {
      this.#setCounts(group, weight);
      table.add(name, this.#counts);
    }
  }
}

function noteSlow(
  period: Period,
  { method, user, origin, startedMs, bytesSent }: CallRecord,
  { shares, status, nowMs }: { readonly shares: readonly Share[]; readonly status: Status; readonly nowMs: number },
): void {
  const durationMs = Math.round(nowMs - startedMs);
  if (NEVER_SLOW.has(method) || !period.isAmongSlowest(durationMs)) return;
  const [costliest] = shares.toSorted((a, b) => b.rows - a.rows || b.written - a.written);
  period.addSlow({
    method,
    user: cut(user),
    address: origin.address,
    key: costliest && keyMessage(keyName(costliest.range)),
    durationMs,
    rowsScanned: shares.reduce((sum, { rows }) => sum + rows, 0),
    bytes: shares.reduce((sum, { read, written }) => sum + read + written, bytesSent),
    error: cut(status.message),
    endedMs: nowMs,
  });
}
