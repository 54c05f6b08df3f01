/** The questions of `quorate migrate check` to one member. None of them changes anything there, but for a login. */

import type { MemberUrl } from "@quorate/flags";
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
import type { Connection, User } from "./command.ts";
import { MemberCalls } from "./node-member-calls.ts";
import type { Answer, ClusterView, MemberView, Pages, Seen } from "./observations.ts";
import { clusterVersionIn, flagsIn, hasV2Keys, isQuorate, quotaIn } from "./pages.ts";

/** A member that said who it is. */
export type Greeted = { readonly calls: MemberCalls; readonly status: StatusResponse };

export const NOT_ALLOWED: RegExp = /permission denied|user name is empty/;

/** As `etcdctl endpoint health` does. */
const HEALTH_KEY: Uint8Array = encodeUtf8("health");
const NO_USERS = /authentication is not enabled/;
const WRONG_USER = /authentication failed/;
const DOWNGRADE_UNDER_WAY = /ongoing downgrade/;
const LAST_WITH_V2 = /^3\.[0-5]\./;

/** The token of the first member that gives one; undefined where there are no users. @throws */
export async function login(
  endpoints: readonly MemberUrl[],
  connection: Connection,
  { name, password }: User,
): Promise<string | undefined> {
  const faults: string[] = [];
  for (const url of endpoints) {
    const calls = new MemberCalls(url, connection);
    const answer = await calls.ask(AuthService.authenticate, newAuthenticateRequest({ name, password }));
    calls.close();
    if ("value" in answer) return answer.value.token;
    if (NO_USERS.test(answer.fault)) return undefined;
    if (WRONG_USER.test(answer.fault)) throw new Error(`the password of ${name} is wrong, or there is no such user`);
    faults.push(`${url.text}: ${answer.fault}`);
  }
  throw new Error(`nobody answers\n${faults.join("\n")}`);
}

/** By name. Without a leader a member still says whom it knows. @throws */
export async function listMembers(calls: MemberCalls): Promise<readonly Member[]> {
  const ask = (linearizable: boolean): Promise<Answer<{ readonly members: readonly Member[] }>> =>
    calls.ask(ClusterService.memberList, newMemberListRequest({ linearizable }));
  const current = await ask(true);
  const answer = "value" in current ? current : await ask(false);
  if ("fault" in answer) throw new Error(`${calls.url.text} does not list the members: ${answer.fault}`);
  const { members } = answer.value;
  if (members.length === 0 || members.some(({ ID }) => ID === 0n)) {
    throw new Error(`${calls.url.text} is a proxy: name the members themselves`);
  }
  return [...members].sort((a, b) => (a.name < b.name ? -1 : 1));
}

export async function viewOf(member: Member, found: Answer<Greeted>): Promise<MemberView> {
  if ("fault" in found) return { member, seen: found };
  const { calls } = found.value;
  const [status, read, pages] = await Promise.all([
    calls.ask(MaintenanceService.status, newStatusRequest()),
    readAt(calls),
    pagesOf(calls, found.value.status),
  ]);
  if ("fault" in status) return { member, seen: status };
  return { member, seen: { value: { url: calls.url.text, status: status.value, read, pages } } };
}

async function readAt(calls: MemberCalls): Promise<Seen["read"]> {
  const answer = await calls.ask(KVService.range, newRangeRequest({ key: HEALTH_KEY }));
  if ("value" in answer) return { value: "done" };
  return NOT_ALLOWED.test(answer.fault) ? { value: "refused" } : answer;
}

export async function alarmsAt(calls: MemberCalls): Promise<ClusterView["alarms"]> {
  const answer = await calls.ask(MaintenanceService.alarm, newAlarmRequest());
  return "value" in answer ? { value: answer.value.alarms } : answer;
}

/** Members of 3.5 do not show it, but say so to who asks whether another one would be possible. */
export async function downgradeAt({ calls, status }: Greeted): Promise<string | undefined> {
  if (status.downgradeInfo?.enabled === true) return status.downgradeInfo.targetVersion;
  const request = newDowngradeRequest({ action: DowngradeAction.VALIDATE, version: "3.4.0" });
  const answer = await calls.ask(MaintenanceService.downgrade, request);
  return "fault" in answer && DOWNGRADE_UNDER_WAY.test(answer.fault) ? "3.4" : undefined;
}

async function pagesOf(calls: MemberCalls, { version }: StatusResponse): Promise<Pages> {
  const [about, metrics, variables, keys] = await Promise.all([
    calls.page("/version"),
    calls.page("/metrics"),
    calls.page("/debug/vars"),
    LAST_WITH_V2.test(version) ? calls.page("/v2/keys") : undefined,
  ]);
  const isOurs = metrics?.status === 200 ? isQuorate(metrics.text) : undefined;
  return {
    clusterVersion: about === undefined ? undefined : clusterVersionIn(about.text),
    clock: about?.clock,
    isQuorate: isOurs,
    quotaBytes: metrics === undefined ? undefined : quotaIn(metrics.text),
    flags: variables === undefined ? undefined : flagsIn(variables.text, isOurs === true ? "quorate" : "etcd"),
    v2: keys?.status !== 200 ? "off" : hasV2Keys(keys.text) ? "keys" : "empty",
  };
}
