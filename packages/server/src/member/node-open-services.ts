/** Connects the services to a member, and to the metrics, tracing and dashboard that observe their calls. */

import { randomBytes } from "node:crypto";
import { LoadCounters } from "@quorate/api";
import { Prng } from "@quorate/base";
import { type CallObserver, GrpcServices, type HealthDeps } from "@quorate/fronts";
import type { Traces } from "@quorate/http";
import { newSha256, sha1 } from "@quorate/storage";
import { TurnClock } from "@quorate/telemetry";
import { auditOwnChanges } from "../audit/node-own-changes.ts";
import { newSecret } from "../auth/node-secret.ts";
import type { ServerContext } from "../context.ts";
import { loginLog } from "../observe/logs/login-log.ts";
import { CallTrace } from "../observe/logs/recent-calls.ts";
import { refusalLog } from "../observe/logs/refusal-log.ts";
import { type CallObserverDeps, callObserver } from "../observe/metrics/call-observer.ts";
import { scraperOf } from "../observe/metrics/node-sources.ts";
import { MemberProblems } from "../observe/problems/node-problems.ts";
import { watchCertificates } from "../observe/problems/node-watch-certificates.ts";
import type { MemberInspector } from "../observe/reports/member-inspector.ts";
import { openInspector } from "../observe/reports/node-open-inspector.ts";
import { TracedCalls } from "../observe/spans/traced-calls.ts";
import { followPolicy } from "../rules/node-follow-policy.ts";
import { MemberLimits } from "../rules/node-open-limits.ts";
import { announceHealth } from "../start/node-announce.ts";
import { endpointSourceOf, promotionCounter } from "./node-endpoints.ts";
import type { NodeMember } from "./node-member-server.ts";

const MS = 1_000;
const SEED_BYTES = 16;
const JITTER_STEPS = 1_000;

export type OpenedServices = {
  readonly services: GrpcServices;
  readonly inspector: MemberInspector;
  readonly problems: MemberProblems;
  readonly health: HealthDeps;
  readonly traces: Traces | undefined;
  /** Stops polling the audit policy file for changes. */
  readonly stopPolicy: (() => void) | undefined;
};

export function openServices(member: NodeMember, context: ServerContext): OpenedServices {
  const { config, metrics, logger, passwords, router } = context;
  const { audit, warnings } = context.process;
  const { featureGates } = config;
  if (audit !== undefined) auditOwnChanges(member, audit);
  const jitter = new Prng(randomBytes(SEED_BYTES).toString("hex"));
  const { observer, traces } = observersOf(context, () => services.methods);
  const tracing = context.tracing && new TracedCalls(context.tracing.tracer, observer);
  const certificates = watchCertificates(member, context);
  const monitoring = { member, logger, takesCommonNames: config.auth.takesCommonNames };
  const limiter = config.limits && new MemberLimits(config.limits, monitoring);
  const policy = audit && config.audit?.policy && followPolicy(config.audit.policy, audit, monitoring);
  const problems = new MemberProblems(member, context, { limitsFile: limiter, auditPolicy: policy });
  const inspector = openInspector(member, context, {
    certificates,
    problems,
    find: (path) => services.served.find(path),
  });
  const services: GrpcServices = new GrpcServices(router, member, {
    // This disables only the member's own Dashboard service. The dashboards of its peers still show the member.
    inspector: config.dashboard === "off" ? undefined : inspector,
    observer: tracing ?? observer,
    tracing,
    limiter,
    load: new LoadCounters(member),
    auditor: audit,
    askLoad: inspector.askLoad,
    ownWarnings: () => warnings.list(),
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
  const monitors = { limits, isPolicyValid: policy?.isValid, certificates, problems: () => problems.list() };
  const handled = {
    ...endpointSourceOf(member, services, context),
    metricsText: scraperOf(member, services, context, monitors),
  };
  const strictAudit = audit?.isStrict
    ? { isRefusing: () => audit.state === "refusing", peerAcceptsWrites: inspector.peerAcceptsWrites.bind(inspector) }
    : undefined;
  const inspected = { inspect: inspector.peerHandler, ownState: inspector.ownState.bind(inspector) };
  const health = { server: { ...handled, ...inspected, strictAudit }, metrics, logger };
  return { services, inspector, problems, health, traces, stopPolicy: policy?.stop };
}

/** Counts calls, and records them for /debug/requests if that endpoint is enabled. */
function observersOf(
  { metrics, slow, recentLines }: ServerContext,
  methods: CallObserverDeps["methods"],
): { readonly observer: CallObserver; readonly traces: Traces | undefined } {
  const clock = new TurnClock(() => performance.now());
  const observer = callObserver(metrics, { clock, slow, methods });
  if (recentLines === undefined) return { observer, traces: undefined };
  const trace = new CallTrace({ nowMs: () => clock.now(), wallMs: Date.now, methods });
  const traces = { requests: () => trace.describe(), events: () => recentLines.describe() };
  return { observer: trace.over(observer), traces };
}
