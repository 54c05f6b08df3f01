/**
 * Who the members are, as clients of the proxy hear it: the proxies that are listed, or this one alone. A client that keeps its endpoints by that
 * list would else go past the proxy.
 */
import type { Metadata } from "@quorate/grpc";
import { prefixEnd } from "@quorate/mvcc";
import {
  ClusterService,
  KVService,
  type Member,
  newMember,
  newMemberListResponse,
  newRangeRequest,
} from "@quorate/proto";
import { decodeListing, type ListedProxy, listingKey } from "./listing.ts";
import type { MemberClient } from "./member-client.ts";
import type { OwnAnswer } from "./router.ts";

export type MemberListDeps = {
  readonly self: ListedProxy;
  /** Of the keys of listed proxies; undefined where there are none. */
  readonly prefix: string | undefined;
  readonly client: MemberClient;
};

const TIMEOUT_MS = 2_000;

export function ownMemberList(deps: MemberListDeps): ReadonlyMap<string, OwnAnswer> {
  const { path, encodeResponse } = ClusterService.memberList;
  const answer: OwnAnswer = (_request, call) => {
    void listedProxies(deps, call.metadata.own).then((listed) => {
      const members = (listed.length > 0 ? listed : [deps.self]).map(memberOf);
      call.respond(encodeResponse(newMemberListResponse({ members })));
    });
  };
  return new Map([[path, answer]]);
}

/** None where no member says. @param metadata the caller's: the proxy has no rights of its own. */
async function listedProxies({ prefix, client }: MemberListDeps, metadata: Metadata): Promise<ListedProxy[]> {
  if (prefix === undefined) return [];
  const key = listingKey(prefix, "");
  const request = newRangeRequest({ key, rangeEnd: prefixEnd(key), serializable: true });
  try {
    const { kvs } = await client.ask(KVService.range, request, { timeoutMs: TIMEOUT_MS, metadata });
    return kvs.flatMap(({ value }) => decodeListing(value) ?? []);
  } catch {
    return [];
  }
}

function memberOf({ name, address }: ListedProxy): Member {
  return newMember({ name, clientURLs: [address] });
}
