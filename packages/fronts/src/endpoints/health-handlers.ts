/**
 * Serves /health for operators and load balancers, and /livez and /readyz for Kubernetes. Each check passes its
 * callback the reason for a failure, or undefined on success. The checks run concurrently, but the response lists them
 * in a fixed order.
 */

import { statusOf } from "@quorate/api";
import type { Logger } from "@quorate/base";
import { getOnly, type Handler, type HandlerResponse, jsonString, plainText, textLine } from "@quorate/http";
import { type EndpointSource, failureText } from "./handled-server.ts";

/** The counters that the handlers raise. */
type Counters = {
  readonly health: {
    successes: number;
    failures: number;
    readonly checks: { count(kind: string, name: string, isGood: boolean): void };
  };
  readonly scrape: { successes: number; failures: number; inFlight: number };
};

export type HealthDeps = { readonly server: EndpointSource; readonly metrics: Counters; readonly logger: Logger };

type Check = {
  readonly name: string;
  readonly run: (server: EndpointSource, done: (reason: string | undefined) => void) => void;
};

const SERIALIZABLE_READ: Check = {
  name: "serializable_read",
  run: (server, done) => server.serializableRead((failure) => done(failure && failureText(failure))),
};
const LINEARIZABLE_READ: Check = asClient({
  name: "linearizable_read",
  run: (server, done) => server.linearizableRead((failure) => done(failure && failureText(failure))),
});
const DATA_CORRUPTION: Check = {
  name: "data_corruption",
  run: (server, done) => {
    const isCorrupt = server.alarms().some(({ alarm }) => alarm === "CORRUPT");
    done(isCorrupt ? "alarm activated: CORRUPT" : undefined);
  },
};
const NON_LEARNER: Check = {
  name: "non_learner",
  run: (server, done) => {
    if (server.isJoining?.() === true) done("this member has not applied its addition to the cluster yet");
    else done(server.isLearner() ? "not supported for learner" : undefined);
  },
};
const AUDIT_REASON = "the audit log cannot be written, so this member refuses changes";
/**
 * Fails if this member cannot write its audit log and some peer still accepts writes. The second condition matters
 * because the members' disks tend to fill up together. If every member became unready, a load balancer would stop
 * sending even reads, which the members can still serve.
 */
const AUDIT_LOG: Check = {
  name: "audit_log",
  run: ({ strictAudit }, done) => {
    if (strictAudit?.isRefusing() !== true) return done(undefined);
    strictAudit.peerAcceptsWrites((accepts) => done(accepts ? AUDIT_REASON : undefined));
  },
};

const LIVEZ: readonly Check[] = [SERIALIZABLE_READ];
const READYZ: readonly Check[] = [DATA_CORRUPTION, asClient(SERIALIZABLE_READ), LINEARIZABLE_READ, NON_LEARNER];

/** Makes a read check fail while the member is catching up, as a client's read would. /livez does not use this. */
function asClient({ name, run }: Check): Check {
  return {
    name,
    run: (server, done) =>
      server.isCatchingUp?.() === true ? done(statusOf("CatchingUp").message) : run(server, done),
  };
}

/** The handlers by path. */
export function healthHandlers(deps: HealthDeps): ReadonlyMap<string, Handler> {
  const handlers = new Map<string, Handler>([["/health", healthHandler(deps)]]);
  for (const [kind, checks] of [
    ["livez", LIVEZ],
    ["readyz", deps.server.strictAudit === undefined ? READYZ : [...READYZ, AUDIT_LOG]],
  ] as const) {
    handlers.set(`/${kind}`, checksHandler(deps, kind, checks));
    for (const check of checks) handlers.set(`/${kind}/${check.name}`, checksHandler(deps, kind, [check]));
  }
  return handlers;
}

function healthHandler({ server, metrics, logger }: HealthDeps): Handler {
  return getOnly((request, respond) => {
    const isSerializable = request.query.get("serializable") === "true";
    const finish = (reason: string): void => {
      const isHealthy = reason === "";
      if (isHealthy) metrics.health.successes++;
      else metrics.health.failures++;
      if (!isHealthy) logger.warn(`serving /health false; reason: ${reason}`);
      respond(healthResponse(reason));
    };
    const alarm = activeAlarm(server, request.query.getAll("exclude"));
    if (alarm !== undefined) return finish(alarm);
    if (server.isRoomShort?.() === true && !request.query.getAll("exclude").includes("NOSPACE"))
      return finish(`NO SPACE LEFT: ${server.shortDisk?.() ?? "on most members"}`);
    const read = ({ run }: Check): void =>
      run(server, (reason) => finish(reason === undefined ? "" : `RANGE ERROR:${reason}`));
    if (isSerializable) return read(SERIALIZABLE_READ);
    // The audit log is not checked for ?serializable=true, which is used as a liveness probe. Failing that probe would
    // restart the member, and lose its queued audit records.
    if (server.strictAudit?.isRefusing() === true && !request.query.getAll("exclude").includes("AUDIT"))
      return finish(`AUDIT: ${AUDIT_REASON}`);
    const readWithLeader = (): void => (server.hasLeader() ? read(LINEARIZABLE_READ) : finish("RAFT NO LEADER"));
    if (server.afterElection === undefined) readWithLeader();
    else server.afterElection(readWithLeader);
  });
}

/**
 * @param reason "" if healthy.
 */
export function healthResponse(reason: string): HandlerResponse {
  const isHealthy = reason === "";
  const body = `{"health":"${isHealthy}","reason":${jsonString(reason)}}`;
  return isHealthy ? plainText(body) : textLine(503, body);
}

/** The first alarm that the caller did not exclude. */
function activeAlarm(server: EndpointSource, excluded: readonly string[]): string | undefined {
  const found = server.alarms().find(({ alarm }) => !excluded.includes(alarm));
  if (found === undefined) return undefined;
  return found.alarm === "NOSPACE" || found.alarm === "CORRUPT" ? `ALARM ${found.alarm}` : "ALARM UNKNOWN";
}

function checksHandler({ server, metrics, logger }: HealthDeps, kind: string, checks: readonly Check[]): Handler {
  return getOnly((request, respond) => {
    const excluded = request.query.getAll("exclude");
    const wanted = checks.filter(({ name }) => !excluded.includes(name));
    const reasons = new Map<string, string | undefined>();
    const finish = (): void => {
      const { response, failures } = describe(wanted, reasons, request.query.has("verbose"));
      if (failures !== "") logger.error(`Health check error; path: ${request.path}; reason: ${failures}`);
      respond(response);
    };
    if (wanted.length === 0) return finish();
    for (const { name, run } of wanted) {
      run(server, (reason) => {
        metrics.health.checks.count(kind, name, reason === undefined);
        reasons.set(name, reason);
        if (reasons.size === wanted.length) finish();
      });
    }
  });
}

function describe(
  checks: readonly Check[],
  reasons: ReadonlyMap<string, string | undefined>,
  isVerbose: boolean,
): { readonly response: HandlerResponse; readonly failures: string } {
  let lines = "";
  const failures: string[] = [];
  for (const { name } of checks) {
    const reason = reasons.get(name);
    if (reason !== undefined) failures.push(`${name}: ${reason}`);
    lines += reason === undefined ? `[+]${name} ok\n` : `[-]${name} failed: ${reason}\n`;
  }
  const isGood = failures.length === 0;
  const response = isGood ? textLine(200, `${isVerbose ? lines : ""}ok`) : textLine(503, lines);
  return { response, failures: failures.join(", ") };
}
