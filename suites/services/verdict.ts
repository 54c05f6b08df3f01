/** The verdict of the services trial: compares the workers' records with each other and with the final store. */
import {
  COUNTERS,
  type Counter,
  type Failure,
  type Hold,
  type Memory,
  type Outcome,
  type Report,
  SEMAPHORE_LIMIT,
  TASK_ATTEMPTS,
} from "./protocol.ts";

export type WorkerTotals = {
  readonly name: string;
  readonly calls: number;
  readonly logins: number;
  /** An early and a late sample. */
  readonly memory: readonly Memory[];
};

export type Attempt = { readonly id: string; readonly attempt: number };

export type Observations = {
  readonly reports: readonly Report[];
  readonly workers: readonly WorkerTotals[];
  /** The jobs with which a consumer was killed. */
  readonly abandoned: readonly string[];
  /** From each change of the password until all workers had continued. */
  readonly rotations: readonly Pick<Hold, "fromMs" | "toMs">[];
  readonly maxLeases: number;
  readonly store: {
    readonly counters: Readonly<Record<Counter, number>>;
    readonly processed: readonly string[];
    readonly processedCount: number;
  };
  readonly tasks: {
    readonly ordered: readonly string[];
    readonly effects: readonly (Attempt & { readonly times: number })[];
    readonly failed: readonly { readonly id: string; readonly attempts: number; readonly error: string | undefined }[];
    /** The attempts during which a worker was killed. */
    readonly crashed: readonly Attempt[];
    readonly keysLeft: readonly string[];
  };
  readonly goals: { readonly calls: number; readonly logins: number };
};

/** A line of the summary, and what is wrong with its subject. */
export type Finding = { readonly figures: string; readonly problems: readonly string[] };

/** The workers need about 25. One for each put with a TTL would be over 150. */
const MAX_LEASES = 100;
/** In ten minutes that is less than 10 bytes for each call. */
const MAX_HEAP_GROWTH = 3e6;
const MAX_BUFFER_GROWTH = 8e6;
const OUTAGE: readonly string[] = ["Unavailable", "Timeout", "Overloaded"];
const LOST_LEASE: readonly string[] = ["GuardFailed", "LockLost", "LeaseNotFound"];

export function findingsOf(observations: Observations): Finding[] {
  const { reports, workers, maxLeases, goals } = observations;
  const calls = sum(workers.map((worker) => worker.calls));
  return [
    finding(`calls: ${calls} succeeded`, calls < goals.calls && `only ${calls} of ${goals.calls} calls succeeded`),
    jobFinding(observations),
    taskFinding(observations.tasks),
    ...COUNTERS.map((counter) => counterFinding(counter, observations)),
    holderFinding(all(reports, "held").map(({ hold }) => hold)),
    resultFinding(reports),
    finding(`leases: at most ${maxLeases}`, maxLeases > MAX_LEASES && `leases have piled up: ${maxLeases}`),
    errorFinding(observations),
    ...workers.map((worker) => workerFinding(worker, goals.logins)),
  ];
}

/** What can be said about a run that did not end. */
export function reportedProblems(reports: readonly Report[]): string[] {
  return [resultFinding(reports), errorFinding({ reports, rotations: [] })].flatMap(({ problems }) => problems);
}

function resultFinding(reports: readonly Report[]): Finding {
  const wrong = all(reports, "wrong").map(({ problem }) => problem);
  return finding(`wrong results of reads, views, watches and guards: ${wrong.length}`, ...new Set(wrong));
}

function jobFinding({ reports, abandoned, store }: Observations): Finding {
  const pushes = new Map(all(reports, "pushed").map(({ job, outcome }) => [job, outcome]));
  const having = (wanted: Outcome): string[] => [...pushes.keys()].filter((job) => pushes.get(job) === wanted);
  const deliveries = all(reports, "processed").map(({ job }) => job);
  const [processed, stored] = [new Set(deliveries), new Set(store.processed)];
  const lost = [...having("acknowledged"), ...abandoned].filter((job) => !processed.has(job) || !stored.has(job));
  const invented = [...new Set([...processed, ...stored])].filter(
    (job) => (pushes.get(job) ?? "refused") === "refused",
  );
  return finding(
    `jobs: ${having("acknowledged").length} pushes acknowledged, ${having("unknown").length} unknown; ` +
      `${processed.size} processed in ${deliveries.length} deliveries, ${abandoned.length} after their consumer's ` +
      `death; counted ${store.processedCount}`,
    lost.length > 0 && `${lost.length} jobs were lost, such as ${lost[0]}`,
    invented.length > 0 && `${invented.length} jobs were processed whose push had failed, such as ${invented[0]}`,
    store.processedCount !== processed.size && `${processed.size} jobs were counted as ${store.processedCount}`,
  );
}

function taskFinding({ ordered, effects, failed, crashed, keysLeft }: Observations["tasks"]): Finding {
  const ends = new Map(ordered.map((id) => [id, 0]));
  for (const { id, times } of [...effects, ...failed.map(({ id }) => ({ id, times: 1 }))])
    ends.set(id, (ends.get(id) ?? Number.NaN) + times);
  const wrong = [...ends].find(([, times]) => times !== 1);
  const early = failed.find(({ attempts, error }) => attempts < TASK_ATTEMPTS || error === undefined);
  const uncounted = crashed.find(({ id, attempt }) => effects.some((one) => one.id === id && one.attempt <= attempt));
  const late = effects.find(({ id, attempt }) => id.startsWith("hangsOnce") && attempt === 1);
  return finding(
    `tasks: ${ordered.length} ordered, ${effects.length} done, ${failed.length} failed, ${crashed.length} crashes`,
    wrong !== undefined && `task ${wrong[0]} ${Number.isNaN(wrong[1]) ? "has no order" : `ended ${wrong[1]} times`}`,
    early !== undefined && `task ${early.id} failed after ${early.attempts} attempts, with ${early.error}`,
    uncounted !== undefined && `the crash of task ${uncounted.id} did not count as an attempt`,
    late !== undefined && `task ${late.id} had its effect in an attempt that was over`,
    keysLeft.length > 0 && `the queues have ${keysLeft.length} keys left, such as ${keysLeft[0]}`,
  );
}

function counterFinding(counter: Counter, { reports, store }: Observations): Finding {
  const own = all(reports, "counted").filter((report) => report.counter === counter);
  const values = Float64Array.from(own.flatMap((report) => report.values)).sort();
  const [final, unknown] = [store.counters[counter], sum(own.map((report) => report.unknown))];
  const repeated = values.find((value, i) => value === values[i - 1]);
  const figures = `counter by ${counter}: ${final}, after ${values.length} acknowledged and ${unknown} unknown`;
  return finding(
    figures,
    (final < values.length || final > values.length + unknown) && `wrong ${figures}`,
    repeated !== undefined && `counter by ${counter}: ${repeated} was returned twice`,
    (values.at(-1) ?? 0) > final && `counter by ${counter}: ${values.at(-1)} was returned, but it ends at ${final}`,
  );
}

function holderFinding(holds: readonly Hold[]): Finding {
  const steps = holds.flatMap(({ name, fromMs, toMs }) => [
    { name, atMs: fromMs, change: 1 },
    { name, atMs: toMs, change: -1 },
  ]);
  const [current, most] = [new Map<string, number>(), new Map<string, number>()];
  for (const { name, change } of steps.sort((a, b) => a.atMs - b.atMs || a.change - b.change)) {
    current.set(name, (current.get(name) ?? 0) + change);
    const kind = name.split(" ")[0]!;
    most.set(kind, Math.max(most.get(kind) ?? 0, current.get(name)!));
  }
  const limits = Object.entries({ semaphore: SEMAPHORE_LIMIT, lock: 1, leadership: 1, job: 1 });
  return finding(
    `most holders at once: ${limits.map(([kind]) => `${kind} ${most.get(kind) ?? 0}`).join(", ")}`,
    ...limits.map(([kind, n]) => most.get(kind) !== n && `${kind}: ${most.get(kind) ?? 0} holders at once, not ${n}`),
  );
}

function errorFinding({ reports, rotations }: Pick<Observations, "reports" | "rotations">): Finding {
  const failures = all(reports, "failed").map(({ failure }) => failure);
  const isExpected = ({ activity, reason, atMs, hasLostLease }: Failure): boolean =>
    OUTAGE.includes(reason) ||
    (hasLostLease && LOST_LEASE.includes(reason)) ||
    // They read at the revision of their copy, which is old after an outage.
    (reason === "Compacted" && (activity === "view" || activity === "watch")) ||
    (reason === "AuthFailed" && rotations.some(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs));
  const codes = [...new Set(failures.map(({ code }) => code))].sort();
  const counts = codes.map((code) => `${failures.filter((failure) => failure.code === code).length} ${code}`);
  const unexpected = failures
    .filter((failure) => !isExpected(failure))
    .map(({ activity, code, message }) => `unexpected ${code} in ${activity}: ${message}`);
  return finding(`failed rounds: ${counts.join(", ") || "none"}`, ...new Set(unexpected));
}

function workerFinding({ name, logins, memory }: WorkerTotals, minLogins: number): Finding {
  const [early, late] = [memory[0]!, memory.at(-1)!];
  const change = (part: keyof Memory): string =>
    `${part} from ${(early[part] / 1e6).toFixed(1)} to ${(late[part] / 1e6).toFixed(1)} MB`;
  return finding(
    `worker ${name}: ${logins} logins; ${change("heap")}, ${change("buffers")}`,
    logins < minLogins && `worker ${name} logged in only ${logins} times: its tokens did not expire`,
    late.heap - early.heap > MAX_HEAP_GROWTH && `worker ${name} leaks: ${change("heap")}`,
    late.buffers - early.buffers > MAX_BUFFER_GROWTH && `worker ${name} leaks: ${change("buffers")}`,
  );
}

function finding(figures: string, ...problems: (string | false)[]): Finding {
  return { figures, problems: problems.filter((problem) => problem !== false) };
}

function all<K extends Report["kind"]>(reports: readonly Report[], kind: K): Extract<Report, { kind: K }>[] {
  return reports.filter((report): report is Extract<Report, { kind: K }> => report.kind === kind);
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, n) => total + n, 0);
}
