/** Asks one endpoint for its state, and tests whether it serves reads and commits entries. It writes nothing. */
import { setTimeout as delay } from "node:timers/promises";
import { type MemberUrl, parseMemberUrl } from "@quorate/base";
import { type Client, type HttpReply, httpGet, type Identity, type MemberStatus } from "@quorate/client";
import { STATE_PATH } from "@quorate/control";
import {
  type Identified,
  type MemberState,
  type ObservedCertificate,
  reportedCertificatesOf,
  reportedStateOf,
  silentBetween,
  stateOf,
  uncommittedAfter,
} from "@quorate/diagnosis";
import { decodeReportedMember, type ReportedMember } from "@quorate/proto";
import { type Direct, direct, statusOf } from "../admin/members.ts";
import { hasCode } from "../failure.ts";
import { certificatesAt, type Dialing } from "./node-certificates.ts";

export type Reported = Identified & {
  readonly certificates: readonly ObservedCertificate[];
  /** The index of the last entry that the member has stored in its raft log. */
  readonly storedIndex: number;
};

/** What one endpoint has reported. `resample` updates the mutable fields. */
export type Probe = {
  readonly url: string;
  readonly connection: Direct;
  /** Sends an HTTP GET to the endpoint. Resolves to undefined unless the response has status 200. */
  readonly get: (path: string) => Promise<HttpReply | undefined>;
  readonly servesGrpc: boolean;
  readonly isDiskLow: true | undefined;
  /** The member's cluster ID and history ID (which changes at each restore). Unlike `status`, they need no login. */
  readonly identity: Identity;
  readonly certificates: readonly ObservedCertificate[];
  readonly error: unknown;
  readonly tested: MemberState["tested"];
  status: MemberStatus | undefined;
  /** The state that the member reports about itself over HTTP. Undefined for etcd. */
  reported: Reported | undefined;
  metrics: string;
  /** When the metrics first arrived. */
  readonly scrapedMs: number;
  /**
   * The followers that have sent nothing to this leader since `scrapedMs`. Silence is how we detect a frozen follower,
   * because etcd still reports it as connected.
   */
  silent?: readonly bigint[];
};

/** Caps the duration of the read and commit tests, even if the user has set a longer timeout. */
const MAX_TEST_MS = 10_000;
/** A follower counts as silent only after this time, in which it should have answered several heartbeats. */
const MIN_SILENCE_MS = 1_000;
const COMMIT_POLL_MS = 100;

export async function probe(db: Client, url: string, dialing: Dialing): Promise<Probe> {
  const connection = direct(db, url);
  const [address] = parsed(connection.client.endpoints.map((endpoint) => endpoint.url));
  const get: Probe["get"] = (path) =>
    httpGet(address!, path, dialing).then((reply) => (reply?.status === 200 ? reply : undefined));
  const [answer, reported, metrics, version, certificates] = await Promise.all([
    statusOf(connection).then(
      (status) => ({ status, error: undefined }),
      (error: unknown) => ({ status: undefined, error }),
    ),
    get(STATE_PATH).then(reportIn),
    get("/metrics"),
    get("/version"),
    certificatesAt(address!, "server", dialing),
  ]);
  const asked: Probe = {
    ...{ url, connection, get, ...answer, reported, certificates, metrics: metrics?.text ?? "", tested: undefined },
    scrapedMs: metrics?.receivedMs ?? 0,
    servesGrpc: isConnected(connection.client),
    isDiskLow: version?.text.includes('"disk":"low"') || undefined,
    identity: connection.client.history,
  };
  if (identify(asked) === undefined) return { ...asked, metrics: "" };
  return { ...asked, tested: await test(asked, Math.min(dialing.timeoutMs, MAX_TEST_MS)) };
}

export function identify(one: Probe): Identified | undefined {
  const { status, metrics, reported, isDiskLow, servesGrpc, tested, silent } = one;
  // Behind a load balancer, the report and the status may come from different members.
  const isOwn = reported !== undefined && reported.id === (status?.memberId ?? reported.id);
  const found = isOwn ? reported : stateOf(status, metrics);
  if (found === undefined) return undefined;
  const isAway = (isDiskLow && !servesGrpc && !found.state.isCatchingUp) || undefined;
  const connected = found.state.connected?.filter((id) => !silent?.includes(id));
  const state = { isDiskLow, isAway, ...found.state, tested, connected };
  // A member that serves HTTP but not gRPC counts as unreachable, unless it reports the reason: a repair, catching up,
  // or a full disk.
  const saysWhy = state.repair?.isInProgress || state.isCatchingUp || state.isAway;
  return servesGrpc || saysWhy ? { ...found, state } : undefined;
}

/**
 * Samples the members again. The leader goes first: if it were sampled after a follower, the writes in between would
 * look like lag. This second round also lets the members report a failed peer that they had not yet noticed in the
 * first round.
 */
export async function resample(probes: readonly Probe[]): Promise<void> {
  const responding = probes.filter(({ servesGrpc, status, reported }) => servesGrpc && (status ?? reported));
  const refresh = async (one: Probe): Promise<void> => {
    const hasWaited = Date.now() - one.scrapedMs >= MIN_SILENCE_MS;
    const needsPeers = one.reported === undefined && one.metrics !== "" && responding.length < probes.length;
    const [status, reported, metrics] = await Promise.all([
      one.status && statusOf(one.connection).catch(() => undefined),
      one.reported && one.get(STATE_PATH).then(reportIn),
      needsPeers ? one.get("/metrics") : undefined,
    ]);
    one.status = status ?? one.status;
    one.reported = reported ?? one.reported;
    if (metrics !== undefined && hasWaited && identify(one)?.state.isLeader)
      one.silent = silentBetween(one.metrics, metrics.text);
    one.metrics = metrics?.text ?? one.metrics;
  };
  const leaders = responding.filter((one) => identify(one)?.state.isLeader);
  await Promise.all(leaders.map(refresh));
  await Promise.all(responding.filter((one) => !leaders.includes(one)).map(refresh));
}

/** Tests reads and commits on a member that looks healthy. Ordinary learners are skipped, as they refuse the read. */
async function test(one: Probe, timeoutMs: number): Promise<Probe["tested"]> {
  const { state, isLearner, isReplica } = identify(one)!;
  if (!one.servesGrpc || !state.hasLeader || state.isCatchingUp) return undefined;
  if (isLearner && !isReplica) return undefined;
  const [read, isStalled] = await Promise.all([
    state.health?.stall ? undefined : one.status && testRead(one.connection, timeoutMs),
    state.isLeader && isCommitStalled(one, timeoutMs),
  ]);
  // If the member reports its own health, trust its stall detection instead of our timeout.
  return isStalled && state.health === undefined ? "commit" : read;
}

/** Tests a linearizable read. It lists the members, because that needs no permission for any key. */
function testRead({ client, down }: Direct, timeoutMs: number): Promise<Probe["tested"]> {
  return client.cluster.members({ timeoutMs, signal: down }).then(
    () => "ok",
    (error: unknown) => (hasCode(error, "Timeout") || hasCode(error, "Unavailable") ? "read" : undefined),
  );
}

/**
 * Returns true if a leader has uncommitted entries and its commit index does not rise within the timeout. Returns false
 * as soon as the leader reports the stall itself.
 */
async function isCommitStalled({ get, reported }: Probe, timeoutMs: number): Promise<boolean> {
  const sample = async (): Promise<number | undefined> =>
    reported === undefined
      ? uncommittedAfter((await get("/debug/vars"))?.text ?? "")
      : waitingAfter(reportIn(await get(STATE_PATH)));
  const first = reported === undefined ? await sample() : waitingAfter(reported);
  if (first === undefined) return false;
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs;) {
    await delay(COMMIT_POLL_MS);
    if ((await sample()) !== first) return false;
  }
  return true;
}

/** Returns the commit index of a leader that has uncommitted entries and has not reported a commit stall. */
function waitingAfter(reported: Reported | undefined): number | undefined {
  if (reported === undefined) return undefined;
  const { isLeader, health, commitIndex } = reported.state;
  return isLeader && health?.stall !== "commit" && reported.storedIndex > commitIndex ? commitIndex : undefined;
}

export function reportedOf(member: ReportedMember): Reported | undefined {
  const { ID: id, isLearner, isReplica } = member;
  const state = reportedStateOf(member);
  const storedIndex = member.report?.raft?.storedIndex ?? 0;
  return state && { id, storedIndex, isLearner, isReplica, state, certificates: reportedCertificatesOf(member) };
}

function reportIn(reply: HttpReply | undefined): Reported | undefined {
  if (reply === undefined) return undefined;
  try {
    return reportedOf(decodeReportedMember(reply.body));
  } catch {
    // The body is not a state report. The endpoint may be another kind of server, which responds to any path.
    return undefined;
  }
}

export function isConnected(db: Client): boolean {
  return db.endpoints.some(({ state }) => state === "ready");
}

export function parsed(urls: readonly string[]): MemberUrl[] {
  return urls.map(parseMemberUrl).flatMap((url) => ("value" in url ? [url.value] : []));
}

export function isRefusal(error: unknown): boolean {
  return hasCode(error, "Unauthenticated") || hasCode(error, "PermissionDenied") || hasCode(error, "AuthFailed");
}
