/**
 * Adds up the members' load reports, for `quorate top` and the dashboard. Each member counts only the requests that it
 * has received. The reports cover different time spans, so the counts are converted to rates per second before they are
 * added.
 */
import { idToHex, latin1FromBytes } from "@quorate/base";
import type { Holder, LaggingWatcher, LoadCounts, LoadMember, LoadName, MemberLoad, SlowRequest } from "@quorate/proto";

export const LOAD_MEASURES = ["calls", "rowsScanned", "bytesRead", "bytesWritten", "bytesWatched"] as const;
export const LOAD_DIMENSIONS = ["users", "addresses", "prefixes", "keys"] as const;
export type LoadMeasure = (typeof LOAD_MEASURES)[number];
export type LoadDimension = (typeof LOAD_DIMENSIONS)[number];
/** The rate of each measure, per second. */
export type LoadRates = Readonly<Record<LoadMeasure, number>>;

/** The load of one user, address, prefix or key. The true rates may exceed `rates` by up to `error`. */
export type RankedLoad = { readonly name: LoadName; readonly rates: LoadRates; readonly error: LoadRates };

export type LoadSummary = Readonly<Record<LoadDimension, readonly RankedLoad[]>> & {
  /** The load of each member. A member that sent no report has an `error` instead of `rates`. */
  readonly members: readonly {
    readonly id: bigint;
    readonly name: string;
    readonly rates: LoadRates | undefined;
    readonly error: string | undefined;
  }[];
  readonly total: LoadRates;
  /** The longest time span that any member's report covers. */
  readonly windowMs: number;
  readonly isSampled: boolean;
  readonly slow: readonly (SlowRequest & { readonly member: string })[];
  readonly watchers: readonly (LaggingWatcher & { readonly member: string })[];
  /** The clients that hold the most memory at a member, largest first. */
  readonly holders: readonly (Holder & { readonly member: string })[];
};

export type LoadOrder = {
  /**
   * The measure to sort by. By default, a row's share of the total is computed for every measure, and the largest share
   * determines its rank. So the heaviest reader and the heaviest writer, for example, both rank high.
   */
  readonly sort?: LoadMeasure | undefined;
  readonly limit: number;
};

const MS = 1_000;
const NO_NAME: LoadName = { text: new Uint8Array(0), isRange: false, isCut: false };

export function summarizeLoad(members: readonly LoadMember[], { sort, limit }: LoadOrder): LoadSummary {
  const nameOf = ({ name, ID }: LoadMember): string => name || idToHex(ID);
  const loads = members.flatMap((one) => (one.load === undefined ? [] : [{ ...one.load, member: nameOf(one) }]));
  const total = sum(loads.map((load) => ratesOf(load.total, load)));
  const scoreOf = ({ rates }: RankedLoad): number =>
    sort === undefined ? Math.max(...LOAD_MEASURES.map((m) => rates[m] / total[m] || 0)) : rates[sort];
  const ranked = (dimension: LoadDimension): RankedLoad[] =>
    merged(loads, dimension)
      .filter((row) => scoreOf(row) > 0)
      .sort((a, b) => scoreOf(b) - scoreOf(a) || b.rates.calls - a.rates.calls)
      .slice(0, limit);
  const slow = loads.flatMap((load) => load.slow.map((request) => ({ member: load.member, ...request })));
  const watchers = loads.flatMap((load) => load.watchers.map((watcher) => ({ member: load.member, ...watcher })));
  const holders = loads.flatMap((load) => load.holders.map((holder) => ({ member: load.member, ...holder })));
  return {
    members: members.map((member) => {
      const { ID: id, load, error } = member;
      return { id, name: nameOf(member), rates: load && ratesOf(load.total, load), error: load ? undefined : error };
    }),
    total,
    windowMs: Math.max(0, ...loads.map(({ windowMs }) => windowMs)),
    isSampled: loads.some(({ isSampled }) => isSampled),
    users: ranked("users"),
    addresses: ranked("addresses"),
    prefixes: ranked("prefixes"),
    keys: ranked("keys"),
    slow: slow.sort((a, b) => b.durationMs - a.durationMs).slice(0, limit),
    watchers: watchers.sort((a, b) => b.revisionsBehind - a.revisionsBehind).slice(0, limit),
    holders: holders.sort((a, b) => b.bytes - a.bytes).slice(0, limit),
  };
}

/** Returns the largest error margin among these rows for each measure, or undefined if all rows are exact. */
export function largestLoadError(rows: readonly RankedLoad[]): LoadRates | undefined {
  const largest = eachMeasure((m) => Math.max(0, ...rows.map(({ error }) => error[m])));
  return LOAD_MEASURES.some((m) => largest[m] > 0) ? largest : undefined;
}

/**
 * Sums the members' rows for each user, address, prefix or key. A member lists only its busiest names, and reports an
 * upper bound for the load of any other name. If a member omits a name, that bound is added to the error margin.
 */
function merged(loads: readonly MemberLoad[], dimension: LoadDimension): RankedLoad[] {
  const tables = loads.map((load) => new Map(load[dimension]?.rows.map((row) => [idOf(row.name ?? NO_NAME), row])));
  const names = new Map(tables.flatMap((table) => [...table].map(([id, { name }]) => [id, name ?? NO_NAME] as const)));
  return [...names].map(([id, name]) => {
    const rows = tables.map((table) => table.get(id));
    return {
      name,
      rates: sum(loads.map((load, i) => ratesOf(rows[i]?.counts, load))),
      error: sum(loads.map((load, i) => ratesOf(rows[i] ? rows[i].error : load[dimension]?.unlisted, load))),
    };
  });
}

function idOf({ text, isRange, isCut }: LoadName): string {
  return `${isRange} ${isCut} ${latin1FromBytes(text)}`;
}

/** Converts counts to rates per second. It divides by at least 1 s, to avoid huge rates just after a member starts. */
function ratesOf(counts: LoadCounts | undefined, { windowMs }: MemberLoad): LoadRates {
  return eachMeasure((m) => ((counts?.[m] ?? 0) * MS) / Math.max(MS, windowMs));
}

function sum(all: readonly LoadRates[]): LoadRates {
  return eachMeasure((m) => all.reduce((total, rates) => total + rates[m], 0));
}

function eachMeasure(rateOf: (measure: LoadMeasure) => number): LoadRates {
  return Object.fromEntries(LOAD_MEASURES.map((m) => [m, rateOf(m)])) as LoadRates;
}
