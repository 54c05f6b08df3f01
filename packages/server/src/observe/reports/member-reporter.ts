/** Builds this member's report. The only state kept between reports is the recent role changes and the load history. */
import type { AuditState } from "@quorate/api";
import { VERSION } from "@quorate/base";
import { reportState } from "@quorate/control";
import {
  type CertificateReport,
  type DurationHistogram,
  type HealthReport,
  KVService,
  type LoadReport,
  type MemberReport,
  type ProgressReport,
  type RaftReport,
  type RoleChange,
} from "@quorate/proto";
import type { Histogram } from "@quorate/telemetry";
import { type Metrics, Operation } from "../metrics/metrics.ts";
import { summarize } from "./entry-summary.ts";
import { LoadRing, type LoadSources, samplePeriodMs } from "./load-ring.ts";
import type { InspectedMember } from "./ports.ts";

const MAX_ENTRIES = 24;
const MAX_CHANGES = 24;
const MICROS = 1e6;
const READS = [Operation.Range, Operation.ReadonlyTxn];
const WRITES = [Operation.Put, Operation.DeleteRange, Operation.Txn];
const CALLS = [KVService.range, KVService.rangeStream, KVService.put, KVService.deleteRange, KVService.txn];

export type ReporterDeps = {
  readonly metrics: Metrics;
  /** If the dashboard is off, the member keeps no history of its load, but still sends reports to its peers. */
  readonly isDashboardOff: boolean;
  readonly audit?: { readonly state: AuditState; readonly errorCode: string | undefined } | undefined;
  readonly isOutOfFiles: () => boolean;
  readonly problems: { report(): Pick<HealthReport, "problems" | "settings" | "configuredPeerUrls"> };
  readonly tickMs: number;
  /** Lists the member's certificates. It is undefined if the member does not use TLS. */
  readonly certificates: (() => readonly CertificateReport[]) | undefined;
};

export class MemberReporter {
  readonly #server: InspectedMember;
  readonly #deps: ReporterDeps;
  readonly #startedMs: number;
  readonly #ring: LoadRing | undefined;
  readonly #changes: (Omit<RoleChange, "ageMs"> & { readonly atMs: number })[] = [];

  constructor(server: InspectedMember, deps: ReporterDeps) {
    this.#server = server;
    this.#deps = deps;
    this.#startedMs = server.now();
    if (deps.isDashboardOff) return;
    const ring = new LoadRing(sourcesOf(deps.metrics), () => server.now());
    this.#ring = ring;
    // This timer needs no cancelling, because it stops when the member stops ticking.
    server.housekeeping.every(samplePeriodMs(deps.tickMs), () => ring.sample());
  }

  /** Call it when the leader or this member's role has changed. */
  leadChanged(): void {
    const { raftState: role, lead: leader, hardState } = this.#server.raft.status();
    this.#changes.push({ atMs: this.#server.now(), role, leader, term: hardState.term, vote: hardState.vote });
    if (this.#changes.length > MAX_CHANGES) this.#changes.shift();
  }

  /**
   * Returns this member's state and health. This short form of the report has only the data needed for a diagnosis and
   * may be shown without a login.
   */
  state(): ReturnType<typeof reportState> {
    const { totals, ...repairs } = this.#server.repairs;
    const state = reportState(this.#server);
    const { audit, isOutOfFiles, problems } = this.#deps;
    return {
      ...state,
      health: {
        ...state.health,
        ...problems.report(),
        isOutOfFiles: isOutOfFiles(),
        auditError: audit?.errorCode ?? "",
      },
      quorateVersion: VERSION,
      uptimeMs: Math.round(this.#server.now() - this.#startedMs),
      repair: { ...repairs, total: totals.damage + totals.divergence },
      // Leave out the trusted CAs that issued none of this member's certificates. A CA file may list many CAs that
      // nobody uses.
      certificates: this.#deps.certificates?.().filter(({ use }) => use !== "trusted-ca") ?? [],
      auditLog: audit?.state ?? "off",
    };
  }

  report(withHistory = false): MemberReport {
    const state = this.state();
    return {
      ...state,
      raft: { ...state.raft, ...this.#raftDetails() },
      load: loadOf(this.#deps.metrics),
      ...(withHistory && this.#ring !== undefined ? { history: this.#ring.history() } : {}),
      isDashboardOff: this.#deps.isDashboardOff,
    };
  }

  #raftDetails(): Pick<RaftReport, "entries" | "progress" | "changes"> {
    const server = this.#server;
    const nowMs = server.now();
    const peers = [...server.raft.status().progress.values()].filter(({ id }) => id !== server.memberId);
    return {
      entries: server.raft.lastStoredEntries(MAX_ENTRIES).map(summarize),
      progress: peers.map(
        (peer): ProgressReport => ({
          ...{ ID: peer.id, state: peer.state, match: peer.match, next: peer.next },
          inflight: peer.inflights.count,
          isPaused: peer.isPaused(),
          isConnected: server.activeSince(peer.id) !== undefined,
        }),
      ),
      changes: this.#changes.map(({ atMs, ...change }) => ({ ...change, ageMs: Math.round(nowMs - atMs) })),
    };
  }
}

function sourcesOf({ server: { requestSeconds }, disk, grpc }: Metrics): LoadSources {
  const timesOf = (operations: readonly Operation[]): Histogram[] =>
    operations.flatMap((operation) => [requestSeconds.of(operation, true), requestSeconds.of(operation, false)]);
  return {
    reads: timesOf(READS),
    writes: timesOf(WRITES),
    // As in etcd, `requestSeconds` omits a write that is refused at once, and takes any applied one for a success.
    failures: () => sum(CALLS, ({ path }) => grpc.failures(grpc.indexOf(path))),
    walFsyncs: [disk.walFsyncSeconds],
  };
}

function loadOf(metrics: Metrics): LoadReport {
  const { reads, writes, failures, walFsyncs } = sourcesOf(metrics);
  return {
    reads: merged(reads),
    writes: merged(writes),
    failures: failures(),
    walFsyncs: merged(walFsyncs),
    backendCommits: merged([metrics.disk.backendCommitSeconds]),
  };
}

/** Adds up histograms. There must be at least one, and all must have the same bucket bounds. */
function merged(histograms: readonly Histogram[]): DurationHistogram {
  const { bounds, counts } = histograms[0]!;
  return {
    boundsUs: bounds.map((seconds) => Math.round(seconds * MICROS)),
    counts: Array.from(counts, (_, i) => sum(histograms, (histogram) => histogram.counts[i]!)),
    sumUs: Math.round(sum(histograms, (histogram) => histogram.sum) * MICROS),
  };
}

function sum<T>(items: readonly T[], numberOf: (item: T) => number): number {
  return items.reduce((total, item) => total + numberOf(item), 0);
}
