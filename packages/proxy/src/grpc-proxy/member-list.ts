/**
 * Answers MemberList with the addresses of proxies. With the real member list, a client that syncs its endpoints would
 * bypass the proxy. The response lists the registered proxies, or only this proxy if none is registered. Each
 * registration is a key in the format of etcd's `naming` package.
 */

import { decodeUtf8, prefixEnd } from "@quorate/base";
import { type ClientCore, promiseOf } from "@quorate/client";
import type { Metadata } from "@quorate/grpc";
import {
  ClusterService,
  encodeUtf8,
  KVService,
  type Member,
  type MemberListRequest,
  type MemberListResponse,
  newMember,
  newMemberListResponse,
  newRangeRequest,
  newResponseHeader,
} from "@quorate/proto";
import { credentialsOf, statusOf } from "./caller.ts";
import { withRoundTrips } from "./distance.ts";
import type { LocalHandler } from "./router.ts";

export type MemberListDeps = {
  readonly self: RegisteredProxy;
  /** The key prefix of registered proxies; undefined without registration. */
  readonly prefix: string | undefined;
  readonly client: Pick<ClientCore, "actAs" | "history" | "pool">;
};

const TIMEOUT_MS = 2_000;

export function ownMemberList(deps: MemberListDeps): ReadonlyMap<string, LocalHandler> {
  const { path, encodeResponse } = ClusterService.memberList;
  const handler: LocalHandler = (request, call) => {
    const query = identityQueryIn(request);
    if (query !== undefined) return identify(deps, query, call);
    void registeredProxies(deps, call.metadata).then((listed) => {
      const members = (listed.length > 0 ? listed : [deps.self]).map(memberOf);
      call.respond(encodeResponse(newMemberListResponse({ members })));
    });
  };
  return new Map([[path, handler]]);
}

function identityQueryIn(bytes: Uint8Array): MemberListRequest | undefined {
  try {
    const request = ClusterService.memberList.decodeRequest(bytes);
    return request.history === undefined ? undefined : request;
  } catch {
    return undefined;
  }
}

/**
 * Answers the special MemberList request with which Quorate's client learns the cluster ID and the history ID. The
 * history ID changes at each restore. A linearizable request is forwarded to a member. Any other request is a liveness
 * probe. The proxy answers probes itself, because they must succeed even while no member is reachable.
 */
function identify(deps: MemberListDeps, query: MemberListRequest, call: Parameters<LocalHandler>[1]): void {
  const { memberList } = ClusterService;
  if (!query.linearizable) return call.respond(memberList.encodeResponse(knownIdentity(deps)));
  const timeoutMs = withRoundTrips(TIMEOUT_MS, deps.client.pool);
  const ask = deps.client.actAs(credentialsOf(call.metadata)).call(memberList, query, { timeoutMs });
  call.onCancel = ask((result) => {
    if (result.error === undefined) return call.respond(memberList.encodeResponse({ ...result.value, members: [] }));
    const { code, message } = statusOf(result.error);
    call.fail(code, message);
  });
}

/**
 * Returns the cached cluster ID and history ID. If the members disagree about these IDs, or no member is ready, the
 * response has only `isHistoryPending`.
 */
function knownIdentity({ client: { history, pool } }: MemberListDeps): MemberListResponse {
  const isKnown = !history.isDisputed && pool.statuses.some(({ state }) => state === "ready");
  if (!isKnown) return newMemberListResponse({ isHistoryPending: true });
  const { clusterId, historyId } = history.current;
  return newMemberListResponse({
    header: newResponseHeader({ clusterId }),
    historyId,
    isHistoryContinued: history.isContinued,
  });
}

/** Reads the registered proxies with the caller's token, because the proxy has no credentials. A failure gives []. */
async function registeredProxies({ prefix, client }: MemberListDeps, metadata: Metadata): Promise<RegisteredProxy[]> {
  if (prefix === undefined) return [];
  const key = registrationKey(prefix, "");
  const request = newRangeRequest({ key, rangeEnd: prefixEnd(key), serializable: true });
  try {
    const caller = client.actAs(credentialsOf(metadata));
    const timeoutMs = withRoundTrips(TIMEOUT_MS, client.pool);
    const { kvs } = await promiseOf(caller.call(KVService.range, request, { timeoutMs }));
    return kvs.flatMap(({ value }) => decodeRegistration(value) ?? []);
  } catch {
    return [];
  }
}

function memberOf({ name, address }: RegisteredProxy): Member {
  return newMember({ name, clientURLs: [address] });
}

export type RegisteredProxy = { readonly address: string; readonly name: string };

/** The value of `Op` in etcd's `naming` format. No other value is stored, because a removal deletes the key. */
const ADDED = 0;

export function registrationKey(prefix: string, address: string): Uint8Array {
  return encodeUtf8(`${prefix}/${address}`);
}

export function encodeRegistration({ address, name }: RegisteredProxy): Uint8Array {
  return encodeUtf8(JSON.stringify({ Op: ADDED, Addr: address, Metadata: JSON.stringify({ name }) }));
}

/** Returns undefined if the value is not a valid registration. */
function decodeRegistration(value: Uint8Array): RegisteredProxy | undefined {
  const entry = fieldsOf(decodeUtf8(value) ?? "");
  const { Addr: address, Metadata: metadata } = entry;
  if (typeof address !== "string" || typeof metadata !== "string") return undefined;
  const { name } = fieldsOf(metadata);
  return { address, name: typeof name === "string" ? name : "" };
}

function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === "object" && parsed !== null ? { ...parsed } : {};
  } catch {
    return {};
  }
}
