/** Inspects a cluster as a client: finds its members and queries them concurrently. It only logs in and reads. */

import { idToHex } from "@quorate/base";
import { type Credentials, resolveSrv } from "@quorate/client";
import { isQuorate, quotaIn } from "@quorate/diagnosis";
import { type MemberUrl, parseEndpoints, parseUrls } from "@quorate/flags";
import {
  AuthService,
  ClusterService,
  DowngradeAction,
  encodeUtf8,
  KVService,
  MaintenanceService,
  type Member,
  newAlarmRequest,
  newAuthenticateRequest,
  newDowngradeRequest,
  newMemberListRequest,
  newRangeRequest,
  newStatusRequest,
  type StatusResponse,
} from "@quorate/proto";
import type { AuthState, ClusterView, HttpInfo, MemberState, MemberView, Result } from "./cluster-view.ts";
import type { CheckRequest, Connection, User } from "./command.ts";
import { compareData } from "./compare-data.ts";
import { clusterVersionIn, flagsIn, hasV2Keys } from "./http-info.ts";
import { MemberClient } from "./node-member-client.ts";

const ANONYMOUS: Credentials = { kind: "none" };

/**
 * @throws if the cluster cannot be inspected. If no endpoint responds, the message has a line for each endpoint.
 */
export async function inspectCluster(request: CheckRequest): Promise<ClusterView> {
  const { endpoints, connection, user } = await withDiscoveredEndpoints(request);
  const token = user === undefined ? request.token : await login(endpoints, connection, user);
  const inspector = new Inspector(connection, credentialsOf(user, token));
  try {
    const cluster = await inspector.inspect(endpoints);
    return { ...cluster, users: authStateOf(cluster.members, user, token) };
  } finally {
    inspector.close();
  }
}

async function withDiscoveredEndpoints(request: CheckRequest): Promise<CheckRequest> {
  const { srv, connection } = request;
  if (srv === undefined) return request;
  const { endpoints = [], tls } = await resolveSrv({ srv, connectTimeoutMs: connection.commandTimeoutMs });
  const urls = parseEndpoints([endpoints].flat(), false);
  if ("problem" in urls) throw new Error(urls.problem);
  const serverName = typeof tls === "object" ? tls.serverName : undefined;
  return { ...request, endpoints: urls.value, connection: { ...connection, serverName } };
}

function credentialsOf(user: User | undefined, token: string | undefined): Credentials {
  if (token === undefined) return ANONYMOUS;
  if (user === undefined) return { kind: "token", token };
  // Keep the password too. If a member does not know the token, the client can then log in again.
  return { kind: "password", user: user.name, password: user.password, token };
}

class Inspector {
  readonly #connection: Connection;
  readonly #credentials: Credentials;
  readonly #opened: MemberClient[] = [];

  constructor(connection: Connection, credentials: Credentials) {
    this.#connection = connection;
    this.#credentials = credentials;
  }

  close(): void {
    for (const client of this.#opened) client.close();
  }

  async inspect(endpoints: readonly MemberUrl[]): Promise<Omit<ClusterView, "users">> {
    const [first, ...others] = await this.#contactAll(endpoints);
    const members = await listMembers(first.client);
    const found = await Promise.all(members.map((member) => this.#find(member, [first, ...others])));
    const views = await Promise.all(members.map((member, i) => viewOf(member, found[i]!)));
    const [alarms, downgrade] = await Promise.all([alarmsAt(first.client), downgradeAt(first)]);
    // A learner does not serve hashes.
    const reachable = found.flatMap((one) => ("value" in one && !one.value.status.isLearner ? [one.value.client] : []));
    return { members: views, alarms, downgrade, data: await compareData(reachable) };
  }

  /**
   * Returns the endpoints that respond.
   * @throws if none does, or if they belong to different clusters.
   */
  async #contactAll(endpoints: readonly MemberUrl[]): Promise<readonly [Contacted, ...Contacted[]]> {
    const results = await Promise.all(endpoints.map((url) => this.#contact(url)));
    const [first, ...others] = results.flatMap((result) => ("value" in result ? [result.value] : []));
    const errors = results.flatMap((result) => ("error" in result ? [result.error] : []));
    if (first === undefined) {
      if (errors.some((error) => NOT_ALLOWED.test(error))) {
        throw new Error("auth is enabled, and only root may inspect this cluster: add --user root:PASSWORD");
      }
      if (errors.some((error) => INVALID_TOKEN.test(error))) {
        throw new Error("the token is invalid or has expired: get a new one, or log in with --user");
      }
      const lines = errors.map((error, i) => `${endpoints[i]?.text}: ${error}`);
      throw new Error(`no endpoint responds\n${lines.join("\n")}`);
    }
    const clusters = new Set([first, ...others].map(({ status }) => status.header?.clusterId ?? 0n));
    if (clusters.size === 1) return [first, ...others];
    throw new Error(`the endpoints belong to different clusters: ${Array.from(clusters, idToHex).join(", ")}`);
  }

  async #contact(url: MemberUrl): Promise<Result<Contacted>> {
    const client = new MemberClient(url, this.#connection, this.#credentials);
    this.#opened.push(client);
    const status = await client.call(MaintenanceService.status, newStatusRequest());
    return "value" in status ? { value: { client, status: status.value } } : status;
  }

  /**
   * Connects to a member. Reuses the user's endpoint if that leads to the member, and otherwise tries its client URLs.
   */
  async #find(member: Member, contacted: readonly Contacted[]): Promise<Result<Contacted>> {
    const known = contacted.find(({ status }) => status.header?.memberId === member.ID);
    if (known !== undefined) return { value: known };
    // Credentials that the user has sent only over TLS must not travel in plain text to an advertised URL.
    const needsTls = this.#credentials.kind !== "none" && contacted.every(({ client }) => client.url.secure);
    const errors: string[] = [];
    for (const text of member.clientURLs) {
      const urls = parseUrls(text);
      const url = "value" in urls ? urls.value[0] : undefined;
      if (url === undefined || url.socket !== undefined) {
        errors.push(`${text} is not reachable from here`);
        continue;
      }
      if (needsTls && !url.secure) {
        errors.push(`${text} has no TLS: add it to --endpoints to send your credentials there`);
        continue;
      }
      const result = await this.#contact(url);
      if ("value" in result && result.value.status.header?.memberId === member.ID) return result;
      errors.push(`${text}: ${"error" in result ? result.error : "another member responds there"}`);
    }
    return { error: errors.join("; ") || "it has no client URL" };
  }
}

/** Infers the auth state from the login, or from refused reads. A token with three dot-separated parts is a JWT. */
function authStateOf(members: readonly MemberView[], user: User | undefined, token: string | undefined): AuthState {
  if (token !== undefined) {
    const name = user?.name ?? "the owner of the token";
    return { kind: "known", name, tokens: token.split(".").length === 3 ? "signed" : "simple" };
  }
  const reads = members.flatMap(({ seen }) => ("value" in seen ? [seen.value.read] : []));
  return { kind: reads.some((read) => "value" in read && read.value === "refused") ? "anonymous" : "off" };
}

/** A member that responded to a status request. */
type Contacted = { readonly client: MemberClient; readonly status: StatusResponse };

const NOT_ALLOWED: RegExp = /permission denied|user name is empty/;

/** The key that `etcdctl endpoint health` reads. */
const HEALTH_KEY: Uint8Array = encodeUtf8("health");
const AUTH_DISABLED = /authentication is not enabled/;
const WRONG_USER = /authentication failed/;
const INVALID_TOKEN = /invalid auth token/;
const DOWNGRADE_IN_PROGRESS = /ongoing downgrade/;
const LAST_WITH_V2 = /^3\.[0-5]\./;

/**
 * Returns the token from the first member that issues one, or undefined if auth is disabled.
 * @throws if the password is wrong, or no endpoint responds.
 */
async function login(
  endpoints: readonly MemberUrl[],
  connection: Connection,
  { name, password }: User,
): Promise<string | undefined> {
  const errors: string[] = [];
  for (const url of endpoints) {
    const client = new MemberClient(url, connection, ANONYMOUS);
    const result = await client.call(AuthService.authenticate, newAuthenticateRequest({ name, password }));
    client.close();
    if ("value" in result) return result.value.token;
    if (AUTH_DISABLED.test(result.error)) return undefined;
    if (WRONG_USER.test(result.error)) throw new Error(`the password of ${name} is wrong, or there is no such user`);
    errors.push(`${url.text}: ${result.error}`);
  }
  throw new Error(`cannot log in at any endpoint\n${errors.join("\n")}`);
}

/**
 * Returns the members sorted by name. Without a leader, it falls back to the contacted member's local list.
 * @throws if the call fails, or the endpoint is a proxy.
 */
async function listMembers(client: MemberClient): Promise<readonly Member[]> {
  const call = (linearizable: boolean): Promise<Result<{ readonly members: readonly Member[] }>> =>
    client.call(ClusterService.memberList, newMemberListRequest({ linearizable }));
  const current = await call(true);
  const result = "value" in current ? current : await call(false);
  if ("error" in result) throw new Error(`${client.url.text} does not list the members: ${result.error}`);
  const { members } = result.value;
  if (members.length === 0 || members.some(({ ID }) => ID === 0n)) {
    throw new Error(`${client.url.text} is a proxy: use the members' own endpoints`);
  }
  return [...members].sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function viewOf(member: Member, found: Result<Contacted>): Promise<MemberView> {
  if ("error" in found) return { member, seen: found };
  const { client } = found.value;
  const peerUrls = parseUrls(member.peerURLs.join(","));
  const peerUrl = "value" in peerUrls ? peerUrls.value.find(({ secure, socket }) => secure && !socket) : undefined;
  const [status, read, http, server, peer] = await Promise.all([
    client.call(MaintenanceService.status, newStatusRequest()),
    readAt(found.value),
    httpInfoOf(client, found.value.status),
    client.weaknessAt(client.url, "server"),
    peerUrl && client.weaknessAt(peerUrl, "peer"),
  ]);
  if ("error" in status) return { member, seen: status };
  return {
    member,
    seen: { value: { url: client.url.text, status: status.value, read, http, weak: { server, peer } } },
  };
}

/** Tests a read on a member. The read is linearizable, except on a learner, which serves only serializable reads. */
async function readAt({ client, status }: Contacted): Promise<MemberState["read"]> {
  const result = await client.call(
    KVService.range,
    newRangeRequest({ key: HEALTH_KEY, serializable: status.isLearner }),
  );
  if ("value" in result) return { value: "done" };
  return NOT_ALLOWED.test(result.error) ? { value: "refused" } : result;
}

async function alarmsAt(client: MemberClient): Promise<ClusterView["alarms"]> {
  const result = await client.call(MaintenanceService.alarm, newAlarmRequest());
  return "value" in result ? { value: result.value.alarms } : result;
}

/**
 * Returns the target version of a downgrade in progress. etcd 3.5 does not report a downgrade in its status. So we ask
 * the member to validate another downgrade. The member refuses if a downgrade is already in progress.
 */
async function downgradeAt({ client, status }: Contacted): Promise<string | undefined> {
  if (status.downgradeInfo?.enabled === true) return status.downgradeInfo.targetVersion;
  const request = newDowngradeRequest({ action: DowngradeAction.VALIDATE, version: "3.4.0" });
  const result = await client.call(MaintenanceService.downgrade, request);
  return "error" in result && DOWNGRADE_IN_PROGRESS.test(result.error) ? "3.4" : undefined;
}

async function httpInfoOf(client: MemberClient, { version }: StatusResponse): Promise<HttpInfo> {
  const [about, metrics, variables] = await Promise.all([
    client.get("/version"),
    client.get("/metrics"),
    client.get("/debug/vars"),
  ]);
  const isOurs = metrics?.status === 200 ? isQuorate(metrics.text) : undefined;
  // Quorate has no v2 API, and would log the request as a warning.
  const keys = LAST_WITH_V2.test(version) && isOurs !== true ? await client.get("/v2/keys") : undefined;
  return {
    clusterVersion: about === undefined ? undefined : clusterVersionIn(about.text),
    clock: about?.clock,
    isQuorate: isOurs,
    quotaBytes: metrics === undefined ? undefined : quotaIn(metrics.text),
    flags: variables === undefined ? undefined : flagsIn(variables.text, isOurs === true ? "quorate" : "etcd"),
    v2: keys?.status !== 200 ? "off" : hasV2Keys(keys.text) ? "keys" : "empty",
  };
}
