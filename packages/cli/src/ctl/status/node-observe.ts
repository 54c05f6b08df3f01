/** Collects the data that `status` shows. It works without a quorum, and when some members fail or hang. */
import { idToHex, messageOf } from "@quorate/base";
import {
  type Client,
  type ConnectOptions,
  createClient,
  differ,
  type Member,
  type MemberStatus,
  type TlsOptions,
} from "@quorate/client";
import type { ObservedCertificate, ObservedMember } from "@quorate/diagnosis";
import { alarmsIn, isSupersededIn, type Observed, raftFactsOf, replicaLagIn, restoredIn } from "@quorate/diagnosis";
import { DashboardService, type MemberWarnings } from "@quorate/proto";
import { advertisedUrls, givenUrls } from "../admin/members.ts";
import { hasCode } from "../failure.ts";
import { certificatesAt, clientCertificateOf, type Dialing } from "./node-certificates.ts";
import {
  identify,
  isConnected,
  isRefusal,
  type Probe,
  parsed,
  probe,
  type Reported,
  reportedOf,
  resample,
} from "./node-probe.ts";
import { fetchWarnings } from "./node-warnings.ts";

type Listing = { readonly db: Client; readonly members: readonly Member[] | undefined; readonly error: unknown };

type Survey = {
  readonly members: Listing["members"];
  readonly probes: readonly Probe[];
  /** Endpoints that still have the data from before the cluster was restored. They are not included in `probes`. */
  readonly superseded: readonly Probe[];
};

const DEFAULT_TIMEOUT_MS = 5_000;
/**
 * If the login timed out although the cluster seems healthy, `status` tries again with this longer timeout. A password
 * login takes several round trips, both to the cluster and between members.
 */
const DISTANT_TIMEOUT_MS = 20_000;
/** The machine of a member that has not responded may be off, and `status` has already waited for it once. */
const SILENT_TIMEOUT_MS = 2_000;

export async function observe(options: ConnectOptions): Promise<Observed & { readonly warnings: MemberWarnings[] }> {
  // A request's timeout includes the time to connect, so the default is at least the dial timeout.
  const { timeoutMs = Math.max(DEFAULT_TIMEOUT_MS, options.connectTimeoutMs ?? 0) } = options;
  const first = await listMembers({ ...options, timeoutMs });
  // A password login needs a leader. If the call failed, retry anonymously, which may work without a leader.
  const retriesAnonymously = first.members === undefined && options.user !== undefined && isConnected(first.db);
  const {
    db,
    members: firstMembers,
    error,
  } = retriesAnonymously ? await listMembers({ ...options, timeoutMs, user: undefined, password: undefined }) : first;
  const dialing = { tls: connectionOptionsOf(options.tls as TlsOptions | undefined), timeoutMs };
  const { members, probes, superseded } = await surveyCurrent(db, firstMembers, dialing);
  await resample(probes);
  const relayed = await relayedReports(members ?? [], probes);
  const found = members?.map((member) => listed(member, advertisedUrls(db, member), probes)) ?? probes.map(unlisted);
  const observed = found.map((member) => completed(member, relayed, probes));
  const warnings = await fetchWarnings(observed, probes);
  const clients = [first.db, db, ...[...probes, ...superseded].map(({ connection }) => connection.client)];
  await Promise.all(clients.map((client) => client.close({ force: true })));
  const refusal = [error, ...probes.map((one) => one.error)].find(isRefusal);
  const isOnlySlow = refusal !== undefined && retriesAnonymously && !isRefusal(first.error) && seemToWork(probes);
  if (isOnlySlow && options.timeoutMs === undefined && timeoutMs < DISTANT_TIMEOUT_MS)
    return observe({ ...options, timeoutMs: DISTANT_TIMEOUT_MS });
  const own = probes.filter(({ status }) => members?.some(({ id }) => id === status?.memberId) ?? status !== undefined);
  const statuses = own.map(({ status }) => status!).sort((a, b) => b.raftAppliedIndex - a.raftAppliedIndex);
  const [latest] = statuses;
  const isForeign = ({ status }: Probe): boolean => Boolean(latest && status && areOfTwoClusters(status, latest));
  return {
    nowMs: Date.now(),
    members: await Promise.all(observed.map((member) => withPeerCertificates(member, dialing))),
    warnings,
    ...raftOf(observed, probes),
    hasMemberList: members !== undefined,
    historyId: statuses.find(({ historyId }) => historyId !== undefined)?.historyId,
    alarms: latest && alarmsIn(latest),
    authError: refusal === undefined ? undefined : messageOf(first.error ?? refusal),
    foreignEndpoints: probes.filter(isForeign).flatMap(({ url }) => (givenUrls(db).includes(url) ? [url] : [])),
    strayEndpoints:
      members &&
      straysAmong(
        probes.filter((one) => !isForeign(one)),
        members,
        db,
      ),
    supersededEndpoints: superseded.map(({ url }) => url),
    restored: probes.flatMap((one) => (isForeign(one) ? [] : (restoredIn(one.metrics) ?? [])))[0],
    clientCertificate: clientCertificateOf(dialing.tls),
  };
}

/**
 * Asks one member to relay the state reports of its peers, if some reports could not be fetched directly. A direct
 * fetch fails behind a port mapping, or when a member serves HTTP on a separate port. Relaying needs the root role and
 * the dashboard service. Either may be missing, so a failure is ignored.
 */
async function relayedReports(members: readonly Member[], probes: readonly Probe[]): Promise<Reported[]> {
  const isKnown = ({ id }: Member): boolean =>
    probes.some((one) => identify(one)?.id === id && (one.reported !== undefined || one.metrics !== ""));
  const relays = probes.filter(({ status }) => status?.leader && members.some(({ id }) => id === status.memberId));
  const relay = relays.find(({ status }) => status?.leader === status?.memberId) ?? relays[0];
  if (relay === undefined || members.every(isKnown)) return [];
  const { client, down } = relay.connection;
  const report = await client.call(DashboardService.report, {}, { signal: down }).catch(() => undefined);
  return report?.members.flatMap((member) => reportedOf(member) ?? []) ?? [];
}

/** Adds the state that a peer relayed for this member, and the certificates that the member reports. */
function completed(member: ObservedMember, relayed: readonly Reported[], probes: readonly Probe[]): ObservedMember {
  if (member.id === undefined || member.endpoint === undefined) return member;
  const fromPeer = relayed.find(({ id }) => id === member.id);
  const report = fromPeer ?? probes.find(({ reported }) => reported?.id === member.id)?.reported;
  const unseen = (report?.certificates ?? []).filter((one) => !member.certificates.some((seen) => isSame(seen, one)));
  const state = fromPeer === undefined ? member.state : { ...member.state, ...fromPeer.state };
  return { ...member, state, certificates: [...member.certificates, ...unseen] };
}

/** A renewal keeps the subject, and one port can have the renewed certificate while another has the old one. */
function isSame(a: ObservedCertificate, b: ObservedCertificate): boolean {
  return a.use === b.use && a.subject === b.subject && a.validToMs === b.validToMs;
}

function straysAmong(probes: readonly Probe[], members: readonly Member[], db: Client): Observed["strayEndpoints"] {
  const advertised = members.flatMap((member) => advertisedUrls(db, member));
  return probes.flatMap((one) => {
    const id = identify(one)?.id;
    const isGiven = givenUrls(db).includes(one.url) && !advertised.includes(one.url);
    if (!isGiven || isRefusal(one.error) || members.some((member) => member.id === id)) return [];
    const error = id === undefined ? messageOf(one.error) : `${idToHex(id)} responds, but is not in the member list`;
    return [{ endpoint: one.url, error }];
  });
}

/** Probes the members and the given endpoints, except those in `known`. */
async function survey(
  db: Client,
  members: Survey["members"],
  dialing: Dialing,
  known: readonly Probe[] = [],
): Promise<Survey> {
  const urls = new Set([...(members ?? []).flatMap((member) => advertisedUrls(db, member)), ...givenUrls(db)]);
  for (const { url } of known) urls.delete(url);
  const probes = await Promise.all([...urls].map((url) => probe(db, url, dialing)));
  return { members, probes: [...known, ...probes], superseded: [] };
}

/**
 * Surveys the cluster. After a restore, some members may still run with their old data, and `members` may have come
 * from one of them. If the survey finds such a member, it fetches the member list from a current member that has a
 * leader, and runs again. It does the same if `members` is missing, as when the first request met a short stall.
 */
async function surveyCurrent(db: Client, members: Survey["members"], dialing: Dialing): Promise<Survey> {
  const first = await survey(db, members, dialing);
  const led = first.probes.filter((one) => identify(one)?.state.hasLeader && !isSupersededIn(one.metrics));
  const current = led.find((one) => identify(one)?.isLearner === false);
  if (current === undefined || led.some(({ identity }) => differ(identity, current.identity))) return first;
  // Find the members that still have their data from before a restore. One that has not noticed it yet, and so
  // does not report it in a metric, has the current cluster ID but a different history ID.
  const superseded = first.probes.filter(
    ({ identity, metrics }) =>
      differ(identity, current.identity) &&
      (isSupersededIn(metrics) || identity.clusterId === current.identity.clusterId),
  );
  if (superseded.length === 0 && members !== undefined) return first;
  const list = await current.connection.client.cluster.members({ serializable: true }).catch(() => undefined);
  const second = await survey(db, list?.sort(byName), dialing, first.probes);
  return { ...second, probes: second.probes.filter((one) => !superseded.includes(one)), superseded };
}

function seemToWork(probes: readonly Probe[]): boolean {
  const states = probes.flatMap((one) => identify(one)?.state ?? []);
  const isStalled = states.some(({ health, tested }) => health?.stall === "commit" || tested === "commit");
  return states.some(({ hasLeader }) => hasLeader) && !isStalled;
}

function byName(a: Member, b: Member): number {
  return a.name < b.name ? -1 : 1;
}

function raftOf(members: readonly ObservedMember[], probes: readonly Probe[]): Pick<Observed, "raft" | "isOneHistory"> {
  const responding = probes.flatMap((one) => {
    const id = identify(one)?.id;
    return id !== undefined && members.some((member) => member.id === id) ? [{ id, ...one }] : [];
  });
  // Find the listed members by URL and not by ID, because a member that was restored has a new ID.
  const atListedUrls = probes.filter(({ url }) => members.some(({ endpoint }) => endpoint === url));
  return {
    raft: new Map(responding.map(({ id, status, metrics }) => [id, raftFactsOf(status, metrics)])),
    isOneHistory: !responding.some(
      (a) => isSupersededIn(a.metrics) || atListedUrls.some((b) => differ(a.identity, b.identity)),
    ),
  };
}

async function listMembers(options: ConnectOptions): Promise<Listing> {
  const hopeless = new AbortController();
  const db: Client = createClient({
    ...options,
    onEndpointChange(status) {
      options.onEndpointChange?.(status);
      if (db.endpoints.every(({ state, isLearner }) => state === "down" || isLearner)) hopeless.abort();
    },
  });
  try {
    const members = await membersOf(db, hopeless.signal);
    return { db, members: members.sort(byName), error: undefined };
  } catch (error) {
    return { db, members: undefined, error };
  }
}

/**
 * Lists the members. The call fails if the endpoints belong to different clusters, but `status` must continue and
 * report that problem. So in that case the list comes from the first connected endpoint.
 */
async function membersOf(db: Client, signal: AbortSignal): Promise<Member[]> {
  const options = { serializable: true, signal };
  try {
    return await db.cluster.members(options);
  } catch (error) {
    const first = db.endpoints.find(({ state, isLearner }) => state === "ready" && !isLearner);
    if (!hasCode(error, "ClusterMismatch") || first === undefined) throw error;
    const one = db.at(first.url);
    try {
      return await one.cluster.members(options);
    } finally {
      await one.close({ force: true });
    }
  }
}

function areOfTwoClusters(a: MemberStatus, b: MemberStatus): boolean {
  return a.clusterId !== b.clusterId || (a.historyId ?? b.historyId) !== (b.historyId ?? a.historyId);
}

/** Reads the certificates at a member's peer ports, unless they have arrived in its report. */
async function withPeerCertificates(
  member: ObservedMember,
  { tls, timeoutMs: timeout }: Dialing,
): Promise<ObservedMember> {
  const { state, peerUrls, certificates } = member;
  if (certificates.some(({ use }) => use === "peer")) return member;
  const timeoutMs = state === undefined ? Math.min(timeout, SILENT_TIMEOUT_MS) : timeout;
  const found = await Promise.all(parsed(peerUrls).map((url) => certificatesAt(url, "peer", { tls, timeoutMs })));
  return { ...member, certificates: [...certificates, ...found.flat()] };
}

function listed(
  { id, name, peerUrls, clientUrls, isLearner, isReplica }: Member,
  urls: readonly string[],
  probes: readonly Probe[],
): ObservedMember {
  const found = probes.find((one) => identify(one)?.id === id);
  const asked = found ?? probes.find(({ url }) => urls.includes(url));
  return {
    ...{ id, name, peerUrls, isLearner, isReplica },
    replicaLag: isReplica ? probes.flatMap(({ metrics }) => replicaLagIn(metrics, id) ?? [])[0] : undefined,
    endpoint: asked?.url ?? clientUrls[0],
    deadClientUrls: found && !probes.some((one) => urls.includes(one.url) && responds(one)) ? urls : undefined,
    state: found && identify(found)?.state,
    error: found === undefined ? whyMissing(asked) : undefined,
    certificates: asked?.certificates ?? [],
  };
}

function responds(one: Probe): boolean {
  return one.servesGrpc || identify(one) !== undefined;
}

function unlisted(one: Probe): ObservedMember {
  const { id, isLearner = false, isReplica = false, state } = identify(one) ?? {};
  const error = state === undefined ? whyMissing(one) : undefined;
  return {
    id,
    name: "",
    peerUrls: [],
    isLearner,
    isReplica,
    endpoint: one.url,
    state,
    error,
    certificates: one.certificates,
  };
}

function whyMissing(asked: Probe | undefined): string {
  if (asked === undefined) return "it advertises no client URL that these connection flags allow";
  const other = identify(asked);
  return other === undefined ? messageOf(asked.error) : `member ${idToHex(other.id)} responds at its client URL`;
}

/** Converts the client's TLS options to Node's. The command line has already read the files as PEM text. */
function connectionOptionsOf({ ca, cert, key, insecureSkipVerify }: TlsOptions = {}): Dialing["tls"] {
  const files = Object.entries({ ca, cert, key }).filter(([, pem]) => pem !== undefined);
  return { ...Object.fromEntries(files), rejectUnauthorized: insecureSkipVerify !== true };
}
