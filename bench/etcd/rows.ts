/** The rows of the benchmark: their names, units and goals, and their groups. methods.ts says how each is measured. */
import type { Scale } from "./scale.ts";

type ScaleRowName = `${"many" | "big"}-${"fill" | "anon" | "restart" | "loop"}`;
/** "slow-" marks the rows with slow syncs. */
export type EverydayPrefix = "" | "slow-";
type EverydayRowName = `${EverydayPrefix}${`load-${"cpu" | "disk" | "anon" | "p99"}` | `quiet-${"cpu" | "disk"}`}`;

/** These rows are the mean time of one kind of call. */
export const SMALL_CALLS = [
  "compact-small",
  "defrag-small",
  "defrag-twice",
  "snapshot-small",
  "hashkv-small",
  "lease-ttl",
] as const;
export const LARGE_CALLS = ["range-sorted", "txn-compare", "list-events", "list-several", "hashkv-large"] as const;
export type TimedCall = (typeof SMALL_CALLS | typeof LARGE_CALLS)[number];

export type RowName =
  | TimedCall
  | `compact-${"longest" | "busy" | "p99"}`
  | "restore-small"
  | EverydayRowName
  | `lease-${"cpu" | "p99"}`
  | `resume-${"cpu" | "time"}`
  | `list-${"cpu" | "time" | "keys" | "p99" | "rate"}`
  | "recompact"
  | "recompact-p99"
  | "recompact-scale"
  | `endure-${"p99" | "compact"}`
  | "fill"
  | "anon"
  | "restart"
  | "crash"
  | "compact"
  | "dbsize"
  | "put3"
  | "cpu3"
  | "kube"
  | "kubecpu"
  | "put10k"
  | "lone3"
  | "lat3"
  | "get3"
  | `${"put" | "get"}3-go${"" | "-gen"}`
  | "join"
  | `steady-${"rate" | "p99" | "dbsize" | "anon"}`
  | ScaleRowName
  | `fair-${"list" | "put"}`
  | "cold3"
  | "first"
  | "idle"
  | `rest-${"first" | "settled"}`
  | "failover"
  | "silent"
  | "sget3"
  | "p99"
  | "put1m"
  | "far"
  | "far1m"
  | "tput"
  | "uput"
  | "uget"
  | "loop"
  | "put1"
  | "watch"
  | "range"
  | "range1k"
  | "rss100k"
  | "rss"
  | "keys3"
  | "start";

/**
 * `must` and `aim` bound the ratio of our figure to the baseline's: from below if more is better, otherwise from above.
 */
export type Row = {
  readonly name: RowName;
  readonly work: string;
  readonly unit: string;
  readonly isMoreBetter: boolean;
  /** A row is compared with etcd, unless this names Quorate with a tenth of the data, or nothing. */
  readonly against?: "tenth" | "nothing";
  readonly must?: number;
  readonly aim?: number;
  /** An upper bound on our own figure, in `unit`. */
  readonly mustBe?: number;
  /** The size that "#" stands for in `work`. */
  readonly size?: keyof Scale;
};

/** One group of the results. `--rows` accepts its name. */
export type Group = {
  readonly name: string;
  readonly title: string;
  readonly rows: readonly Row[];
  /** Runs only if `--rows` names it. */
  readonly isOptional?: boolean;
};

const RATE = { unit: "/s", isMoreBetter: true };
const SHARE = { unit: "%", isMoreBetter: true };
const CORE_SHARE = { unit: "%", isMoreBetter: false };
const CPU_RATE = { unit: "ms/s", isMoreBetter: false };
const MICROS = { unit: "us", isMoreBetter: false };
const MILLIS = { unit: "ms", isMoreBetter: false };
const SECONDS = { unit: "s", isMoreBetter: false };
const BYTES = { unit: "B", isMoreBetter: false };
const MEMORY = { unit: "MiB", isMoreBetter: false };

function everydayRows(prefix: EverydayPrefix, remark: string): Row[] {
  const rows: Row[] = [
    {
      name: `${prefix}load-cpu`,
      work: "CPU in # s at 150 writes/s",
      size: "loadSeconds",
      ...SECONDS,
      must: 1,
      aim: 0.6,
    },
    { name: `${prefix}load-disk`, work: "written to the device under that load", ...MEMORY, must: 1, aim: 0.5 },
    { name: `${prefix}load-anon`, work: "anonymous memory under that load", ...MEMORY, must: 1.5, aim: 0.9 },
    { name: `${prefix}load-p99`, work: "p99 of a write at 150 writes/s", ...MILLIS, must: 1.2, aim: 0.7 },
    {
      name: `${prefix}quiet-cpu`,
      work: "CPU in # quiet seconds",
      size: "quietSeconds",
      ...SECONDS,
      must: 1.5,
      aim: 0.8,
    },
    { name: `${prefix}quiet-disk`, work: "written to the device in those seconds", ...MEMORY, must: 2, aim: 1 },
  ];
  return rows.map((row) => ({ ...row, work: row.work + remark }));
}

const DEPLOYED: readonly Row[] = [
  { name: "lease-cpu", work: "# leases renewed every 5 s: CPU", size: "leases", ...CORE_SHARE, must: 0.8, aim: 0.4 },
  { name: "lease-p99", work: "the same: p99 of renewals", ...MILLIS, must: 2, aim: 1 },
  { name: "resume-cpu", work: "# watchers resume from old revisions: CPU", size: "watchers", ...CORE_SHARE, aim: 0.8 },
  { name: "resume-time", work: "the same: until all have caught up", ...MILLIS },
  { name: "list-time", work: "list of # keys of 4 KB, in pages of 500", size: "listedKeys", ...MILLIS },
  { name: "list-keys", work: "the same, keys only, in one response", ...MILLIS, must: 1.3, aim: 0.6 },
  { name: "list-p99", work: "p99 of a small get beside these lists", ...MILLIS, must: 1.2, aim: 0.6 },
  { name: "list-cpu", work: "CPU during these lists", ...CORE_SHARE },
];

const RECOMPACT = { work: "compaction of 1,000 old versions in # GB", size: "compactedGb", ...MILLIS } as const;
const COMPACTION: readonly Row[] = [
  { name: "recompact", ...RECOMPACT, must: 0.3, aim: 0.05 },
  { name: "recompact-p99", work: "p99 of a write during that compaction", ...MILLIS },
  { name: "recompact-scale", ...RECOMPACT, against: "tenth", must: 2 },
];

const ENDURANCE: readonly Row[] = [
  { name: "endure-p99", work: "# GB at 150 writes/s: p99", size: "enduranceGb", ...MILLIS, against: "nothing" },
  { name: "endure-compact", work: "longest compaction in # minutes", size: "minutes", ...MILLIS, against: "nothing" },
];

const STORE: readonly Row[] = [
  { name: "fill", work: "write # keys twice", size: "largeKeys", ...SECONDS, must: 0.5, aim: 0.3 },
  { name: "anon", work: "anonymous memory with # keys", size: "largeKeys", ...MEMORY, must: 0.35, aim: 0.2 },
  { name: "restart", work: "restart after SIGTERM, until the first read", ...SECONDS, must: 0.25, aim: 0.05 },
  { name: "crash", work: "restart after SIGKILL, until the first read", ...SECONDS, against: "nothing" },
  { name: "compact", work: "physical compaction", ...SECONDS, must: 0.5, aim: 0.25 },
  { name: "dbsize", work: "dbSize right after the compaction", ...MEMORY, must: 1, aim: 0.6 },
];

const CLUSTER: readonly Row[] = [
  { name: "put3", work: "put, 1,000 at a time", ...RATE, must: 4, aim: 5.5 },
  { name: "cpu3", work: "the same: CPU per put, all members", ...MICROS, must: 0.4, aim: 0.25 },
  { name: "kube", work: "Kubernetes write of 2 KB, 200 at a time", ...RATE, must: 2.5, aim: 4 },
  { name: "kubecpu", work: "the same: CPU per write, all members", ...MICROS },
  { name: "put10k", work: "put of 10 KB, 100 at a time", ...RATE, must: 1.5, aim: 1.8 },
  { name: "lone3", work: "put, one at a time", ...RATE, must: 1, aim: 1.5 },
  { name: "lat3", work: "the same: p50", ...MICROS, must: 1, aim: 0.8 },
  { name: "get3", work: "linearizable get, 1,000 at a time", ...RATE, must: 4, aim: 6 },
  { name: "join", work: "a fourth member catches up with # keys", size: "startKeys", ...MILLIS, must: 0.6, aim: 0.3 },
];

const STEADY: readonly Row[] = [
  { name: "steady-rate", work: "# objects of 2 to 20 KB: updates at full speed", size: "steadyObjects", ...RATE },
  { name: "steady-p99", work: "at 500 updates/s: p99", ...MILLIS },
  { name: "steady-dbsize", work: "at 500 updates/s: dbSize", ...MEMORY },
  { name: "steady-anon", work: "at 500 updates/s: anonymous memory of the leader", ...MEMORY },
];

function scaleRows(prefix: "many" | "big", store: string, size: keyof Scale): Row[] {
  const rows: Row[] = [
    { name: `${prefix}-fill`, work: `${store}: fill time per key`, size, ...MICROS, must: 1.5 },
    { name: `${prefix}-anon`, work: `${store}: anonymous memory per key`, size, ...BYTES, must: 1.5 },
    { name: `${prefix}-restart`, work: `${store}: restart, until the first read`, size, ...SECONDS },
    { name: `${prefix}-loop`, work: `${store}: event-loop delay during the fill, p99.9`, size, ...MILLIS, mustBe: 50 },
  ];
  return rows.map((row) => ({ ...row, against: "tenth" }));
}

const SMALL_STORE: readonly Row[] = [
  { name: "compact-small", work: "a put and a physical Compact", ...MILLIS, must: 1.5, aim: 1 },
  { name: "compact-longest", work: "the longest of 20, beside puts", ...MILLIS, mustBe: 1_000 },
  { name: "defrag-small", work: "a put and Defragment", ...MILLIS, must: 5, aim: 2 },
  { name: "defrag-twice", work: "two calls of Defragment at once", ...MILLIS },
  { name: "snapshot-small", work: "a put and Snapshot", ...MILLIS, must: 5, aim: 2 },
  { name: "restore-small", work: "the command `snapshot restore`", ...MILLIS, must: 8, aim: 5 },
  { name: "hashkv-small", work: "HashKV", ...MILLIS, must: 4, aim: 1.5 },
  { name: "lease-ttl", work: "TimeToLive with all keys", ...MILLIS, must: 2, aim: 1 },
];

const LARGE_STORE: readonly Row[] = [
  { name: "range-sorted", work: "20,000 keys in descending order", ...MILLIS, must: 1.3, aim: 0.9 },
  { name: "txn-compare", work: "a put if all of 400 keys exist", ...MILLIS, must: 1.3, aim: 0.9 },
  { name: "list-events", work: "list of 100,000 keys of 400 bytes", ...MILLIS, must: 1.3, aim: 0.9 },
  { name: "list-several", work: "four lists of 50 MB at once", ...MILLIS, must: 1.3, aim: 0.9 },
  { name: "hashkv-large", work: "HashKV", ...MILLIS, must: 4, aim: 1.5 },
  { name: "compact-busy", work: "compaction of 20,000 old versions, at 100 puts/s", ...MILLIS, must: 1, aim: 0.7 },
  { name: "compact-p99", work: "p99 of those puts", ...MILLIS, must: 1 },
];

const FAIR: readonly Row[] = [
  { name: "fair-list", work: "p99 beside lists of 50 MB on 20 connections", ...MILLIS, must: 0.2, aim: 0.1 },
  { name: "list-rate", work: "the rate of those lists", ...RATE, must: 0.5, aim: 1 },
  { name: "fair-put", work: "p99 beside puts on 100 connections x 10 streams", ...MILLIS, must: 1, aim: 0.5 },
];

const COLD: readonly Row[] = [
  { name: "cold3", work: "put on new members, 100 x 10", ...RATE, must: 3, aim: 4 },
  { name: "first", work: "put, one at a time, in the first second: p50", ...MICROS, must: 1, aim: 0.8 },
  { name: "idle", work: "resident memory of the leader, with no data", ...MEMORY, mustBe: 60 },
  { name: "failover", work: "leader killed, until a write is acknowledged", ...MILLIS, mustBe: 1_000 },
  { name: "silent", work: "leader silent, until a write is acknowledged", ...MILLIS },
];

const TIMEOUTS: readonly Row[] = [
  { name: "put3-go", work: "put with changing timeouts, 1,000 at a time", ...RATE },
  { name: "put3-go-gen", work: "the same: CPU of the generator, of one core", ...CORE_SHARE },
  { name: "get3-go", work: "linearizable get with changing timeouts, 1,000 at a time", ...RATE },
  { name: "get3-go-gen", work: "the same: CPU of the generator, of one core", ...CORE_SHARE },
];

const REST: readonly Row[] = [
  { name: "rest-first", work: "CPU in the first # s after the start", size: "restSeconds", ...CPU_RATE },
  { name: "rest-settled", work: "CPU after # idle seconds", size: "settleSeconds", ...CPU_RATE },
];

const OTHER: readonly Row[] = [
  { name: "sget3", work: "serializable get, 100 x 10", ...RATE, must: 2, aim: 5 },
  { name: "p99", work: "put at half of etcd's peak rate: p99", ...MICROS, must: 1, aim: 0.5 },
  { name: "put1m", work: "put of 1 MB, 8 at a time", ...RATE, must: 1 },
  { name: "far", work: "put, voters 150 ms apart, 100 at a time", ...RATE, must: 0.9 },
  { name: "far1m", work: "put of 1 MB, voters 150 ms apart, 8 at a time", ...RATE, must: 0.9 },
  { name: "tput", work: "put over TLS, 100 x 10", ...RATE, must: 1 },
  { name: "uput", work: "put by a user over TLS, of the rate without both", ...SHARE, must: 1 },
  { name: "uget", work: "the same for linearizable gets", ...SHARE, must: 1 },
  { name: "loop", work: "event-loop delay under the put load: p99.9", ...MILLIS, against: "nothing", mustBe: 50 },
  { name: "put1", work: "put, 1 member, 100 x 10", ...RATE, must: 3, aim: 4 },
  { name: "watch", work: "1,000 watchers on a prefix: events delivered", ...RATE, must: 3, aim: 5 },
  { name: "range", work: "range of 10,000 keys, 100 at a time: keys", ...RATE, must: 1.5, aim: 3 },
  { name: "range1k", work: "the same, 1,000 at a time", ...RATE, must: 1.5, aim: 3 },
  { name: "rss100k", work: "resident memory of the leader after 100,000 puts", ...MEMORY, must: 1.5, aim: 1 },
  { name: "rss", work: "the same after # puts", size: "memoryPuts", ...MEMORY, must: 1.5, aim: 1 },
  { name: "keys3", work: "these puts, over # keys", size: "memoryKeys", ...RATE },
  { name: "start", work: "restart with # keys, until the first read", size: "startKeys", ...MILLIS, must: 2, aim: 0.5 },
];

export const GROUPS: readonly Group[] = [
  { name: "everyday", title: "Three members on an ordinary day", rows: everydayRows("", "") },
  { name: "everyday-slow", title: "The same day with slow syncs", rows: everydayRows("slow-", ", syncs of 2 ms") },
  { name: "deployed", title: "Three members with mutual TLS", rows: DEPLOYED },
  { name: "compaction", title: "A repeated compaction, while clients write 100 keys a second", rows: COMPACTION },
  { name: "store", title: "One member with a large store", rows: STORE },
  { name: "cluster", title: "Three warm members", rows: CLUSTER },
  { name: "timeouts", title: "Three warm members, and calls with deadlines", rows: TIMEOUTS },
  { name: "steady", title: "Steady state", rows: STEADY },
  { name: "many", title: "Scale: many keys", rows: scaleRows("many", "# keys", "scaleKeys"), isOptional: true },
  { name: "big", title: "Scale: many bytes", rows: scaleRows("big", "# GB", "scaleGb"), isOptional: true },
  { name: "endurance", title: "A large store, compacted every minute", rows: ENDURANCE, isOptional: true },
  { name: "small-calls", title: "Single calls on a store of 1,000 keys", rows: SMALL_STORE },
  { name: "large-calls", title: "Single calls on a store of 100 MB", rows: LARGE_STORE },
  { name: "fair", title: "One small call at a time, beside a heavy client", rows: FAIR },
  { name: "cold", title: "Three members that have just started", rows: COLD },
  { name: "rest", title: "Three members without requests", rows: REST },
  { name: "other", title: "Other loads", rows: OTHER },
];

export const ROWS: readonly Row[] = GROUPS.flatMap(({ rows }) => rows);

/**
 * `--rows release` selects these rows, which bench/RESULTS.md publishes. The others serve work on one part of the code.
 */
const RELEASE: readonly RowName[] = [
  ...(["load-cpu", "load-disk", "load-anon", "load-p99", "quiet-cpu", "lease-cpu", "list-time"] as const),
  ...(["rest-first", "rest-settled"] as const),
  ...(["recompact", "recompact-p99", "anon", "restart", "put3", "kube", "lone3", "get3"] as const),
  ...(["slow-load-p99", "join", "steady-rate", "fair-list", "list-rate"] as const),
  ...[...TIMEOUTS, ...SMALL_STORE, ...LARGE_STORE].map(({ name }) => name),
  ...(["many-fill", "many-anon", "many-restart", "big-fill", "big-restart"] as const),
  ...(["first", "idle", "failover", "silent", "far", "watch"] as const),
];

export function rowOf(name: RowName): Row {
  return ROWS.find((row) => row.name === name) as Row;
}

/** The rows of a group, or the one row of that name. Empty for an unknown name. */
export function rowsNamed(name: string): RowName[] {
  if (name === "release") return [...RELEASE];
  const rows = GROUPS.find((group) => group.name === name)?.rows ?? ROWS.filter((row) => row.name === name);
  return rows.map((row) => row.name);
}

/** The row with the size of this run in its description. */
export function withSize(row: Row, scale: Scale): Row {
  return row.size === undefined ? row : { ...row, work: row.work.replace("#", scale[row.size].toLocaleString("en")) };
}
