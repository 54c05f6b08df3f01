/** Connects the services to a member, and to the metrics, tracing and dashboard that observe their calls. */
import { randomBytes } from "node:crypto";
import { type AuditLog, LoadCounters, type Passwords } from "@quorate/api";
import { Prng } from "@quorate/base";
import { type CallObserver, type HealthDeps, Services } from "@quorate/fronts";
import type { Router } from "@quorate/grpc";
import type { Traces } from "@quorate/http";
import type { MemberInspector } from "../observe/reports/member-inspector.ts";
import { newSha256, sha1 } from "@quorate/storage";
import {
  type RecentLogs,
  type RecentWarnings,
  type SlowLog,
  type StructuredLogger,
  type Tracer,
  TurnClock,
} from "@quorate/telemetry";
import { auditOwnChanges } from "../audit/node-own-changes.ts";
import { loginLog } from "../observe/logs/login-log.ts";
import { newSecret } from "../auth/node-secret.ts";
import type { Config } from "../config/config.ts";
import { featureMetrics } from "../config/feature-gates.ts";
import { type CallObserverDeps, callObserver } from "../observe/metrics/call-observer.ts";
import { CallTrace } from "../observe/logs/recent-calls.ts";
import { refusalLog } from "../observe/logs/refusal-log.ts";
import { MemberProblems, type ProblemDeps } from "../observe/problems/node-problems.ts";
import { followPolicy } from "../rules/node-follow-policy.ts";
import { MemberLimits } from "../rules/node-open-limits.ts";
import { announceHealth } from "../start/node-announce.ts";
import { TracedCalls } from "../observe/spans/traced-calls.ts";
import { handledMember, promotionCounter } from "./node-endpoints.ts";
import type { MemberServer } from "./node-member-server.ts";
import { type OpenInspectorDeps, openInspector } from "../observe/reports/node-open-inspector.ts";
import { type CertificateDeps, watchCertificates } from "../observe/problems/node-watch-certificates.ts";

const MS = 1_000;
const SEED_BYTES = 16;
const JITTER_STEPS = 1_000;

export type OpenServicesDeps = Omit<OpenInspectorDeps, "find" | "audit" | "certificates" | "problems"> &
  ProblemDeps &
  CertificateDeps & {
    readonly router: Router;
    readonly logger: StructuredLogger;
    readonly slow: SlowLog;
    readonly warnings: RecentWarnings;
    readonly passwords: Passwords;
    readonly audit?: AuditLog | undefined;
    readonly tracer: Tracer | undefined;
    /** The recent log lines that /debug/events shows. They are kept only at log level debug. */
    readonly recentLines: RecentLogs | undefined;
  };

export type OpenedServices = {
  readonly services: Services;
  readonly inspector: MemberInspector;
  readonly problems: MemberProblems;
  readonly health: HealthDeps;
  readonly traces: Traces | undefined;
  /** Stops polling the audit policy file for changes. */
  readonly stopPolicy: (() => void) | undefined;
};

export function openServices(member: MemberServer, config: Config, deps: OpenServicesDeps): OpenedServices {
  const { quotaBackendBytes: quotaBytes, featureGates } = config;
  const { metrics, logger, tracer, passwords, audit } = deps;
  if (audit !== undefined) auditOwnChanges(member, audit);
  const jitter = new Prng(randomBytes(SEED_BYTES).toString("hex"));
  const { observer, traces } = observersOf(deps, () => services.methods);
  const tracing = tracer && new TracedCalls(tracer, observer);
  const certificates = watchCertificates(member, config, deps);
  const monitoring = { member, logger, takesCommonNames: config.auth.takesCommonNames };
  const limiter = config.limits && new MemberLimits(config.limits, monitoring);
  const policy = audit && config.audit?.policy && followPolicy(config.audit.policy, audit, monitoring);
  const problems = new MemberProblems(member, config, { ...deps, limitsFile: limiter, auditPolicy: policy });
  const inspector = openInspector(member, config, {
    ...deps,
    certificates,
    problems,
    find: (path) => services.served.find(path),
  });
  const services: Services = new Services(deps.router, member, {
    // This disables only the member's own Dashboard service. The dashboards of its peers still show the member.
    inspector: config.dashboard === "off" ? undefined : inspector,
    observer: tracing ?? observer,
    tracing,
    limiter,
    load: new LoadCounters(member),
    auditor: audit,
    askLoad: inspector.askLoad,
    ownWarnings: () => deps.warnings.list(),
    askWarnings: inspector.askWarnings,
    onLoginFailed: loginLog(logger, () => performance.now()),
    onCallFailed: refusalLog(logger, () => performance.now()),
    ruleFiles: () => ({ limits: limiter?.fileReport(), auditPolicy: policy?.fileReport() }),
    onPromotion: promotionCounter(metrics),
    isServingWhileDefragmenting: !featureGates.StopGRPCServiceOnDefrag,
    onHealthChanged: (isServing) => announceHealth(logger, isServing),
    sha1,
    newSha256,
    passwords,
    newSecret,
    unixSeconds: () => Math.floor(Date.now() / MS),
    random: () => jitter.below(JITTER_STEPS) / JITTER_STEPS,
  });
  const limits = limiter && (() => limiter.report());
  const features = featureMetrics(featureGates);
  const uncleanStops = (): number => deps.uncleanStops.recent;
  const checks = { uncleanStops, isPolicyValid: policy?.isValid, certificates, problems: () => problems.list() };
  const handled = handledMember(member, services, metrics, { quotaBytes, features, limits, audit, ...checks });
  const strictAudit = audit?.isStrict
    ? { isRefusing: () => audit.state === "refusing", peerAcceptsWrites: inspector.peerAcceptsWrites.bind(inspector) }
    : undefined;
  const inspected = { inspect: inspector.peerHandler, ownState: inspector.ownState.bind(inspector) };
  const health = { server: { ...handled, ...inspected, strictAudit }, metrics, logger };
  return { services, inspector, problems, health, traces, stopPolicy: policy?.stop };
}

/** Counts calls, and records them for /debug/requests if that endpoint is enabled. */
function observersOf(
  { metrics, slow, recentLines }: OpenServicesDeps,
  methods: CallObserverDeps["methods"],
): { readonly observer: CallObserver; readonly traces: Traces | undefined } {
  const clock = new TurnClock(() => performance.now());
  const observer = callObserver(metrics, { clock, slow, methods });
  if (recentLines === undefined) return { observer, traces: undefined };
  const trace = new CallTrace({ nowMs: () => clock.now(), wallMs: Date.now, methods });
  const traces = { requests: () => trace.describe(), events: () => recentLines.describe() };
  return { observer: trace.over(observer), traces };
}
