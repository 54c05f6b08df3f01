/** etcd's Cluster service, which manages membership. Its response headers have no revision. */

import { comparableUrl } from "@quorate/base";
import { addedMemberId, type ClusterMember, checkPeerUrls, failureCode, newMember, type Sha1 } from "@quorate/machine";
import type { FailureCode } from "@quorate/member";
import {
  ClusterService as ClusterMethods,
  type HistoryQuery,
  type MemberAddRequest,
  type MemberAddResponse,
  type MemberListRequest,
  type MemberListResponse,
  type MemberPromoteRequest,
  type MemberPromoteResponse,
  newMemberListResponse,
  type ResponseHeader,
  type Member as WireMember,
} from "@quorate/proto";
import type { Call } from "../call/call.ts";
import { newHeader } from "../call/header.ts";
import { historyFieldsFor, mustAwaitHistory } from "../call/history.ts";
import { failCall } from "../call/statuses.ts";
import type { Confirmed, EtcdServer } from "../etcd-server.ts";
import type { MethodRegistry } from "../gates/method-registry.ts";
import { METHODS } from "../methods.ts";
import { addMember, promoteMember, removeMember, updateMember } from "./changes.ts";
import { forwardPromotion } from "./forward.ts";

export type ClusterDeps = {
  readonly sha1: Sha1;
  /**
   * Returns the seconds since 1970. The time is hashed into a new member's ID, so that reusing an earlier member's URLs
   * still gives a new ID.
   */
  readonly unixSeconds: () => number;
  /** Receives the result of a promotion that this member checked as leader, for metrics. */
  readonly onPromotion?: Confirmed;
};

type MembersResponse = { readonly header: ResponseHeader; readonly members: WireMember[] };

export class ClusterService {
  readonly #server: EtcdServer;
  readonly #deps: ClusterDeps;

  constructor(server: EtcdServer, deps: ClusterDeps) {
    this.#server = server;
    this.#deps = deps;
  }

  register(registry: MethodRegistry): void {
    const server = this.#server;
    registry
      .unary(ClusterMethods.memberAdd, METHODS.cluster.memberAdd, (request, call) => this.#add(request, call))
      .unary(ClusterMethods.memberRemove, METHODS.cluster.memberRemove, ({ ID }, call) => {
        removeMember(server, ID, (failure) => this.#respond(call, failure));
      })
      .unary(ClusterMethods.memberUpdate, METHODS.cluster.memberUpdate, ({ ID, peerURLs }, call) => {
        const member = newMember({ id: ID, peerUrls: peerURLs });
        this.#checkSpelling(member, call, () =>
          updateMember(server, member, (failure) => this.#respond(call, failure)),
        );
      })
      .unary(ClusterMethods.memberPromote, METHODS.cluster.memberPromote, (request, call) =>
        this.#promote(request, call),
      )
      .unary(ClusterMethods.memberList, METHODS.cluster.memberList, (request, call) => this.#list(request, call));
  }

  #add(request: MemberAddRequest, call: Call<MemberAddRequest, MemberAddResponse>): void {
    const peerUrls = checkedUrls((request.replica ?? request).peerURLs);
    if (peerUrls === undefined) return failCall(call, "MemberBadURLs");
    const id = addedMemberId(peerUrls, this.#deps.unixSeconds(), this.#deps.sha1);
    const isReplica = request.replica !== undefined;
    const member = newMember({ id, peerUrls, isLearner: request.isLearner || isReplica, isReplica });
    this.#checkSpelling(member, call, () =>
      addMember(this.#server, member, (refusal) => {
        if (refusal !== undefined) call.fail(refusal.code, refusal.message);
        else call.respond({ ...this.#members(), member: toWire(member) });
      }),
    );
  }

  /**
   * Refuses a peer URL that another member has in a different spelling. Applying the change finds only equal texts,
   * and that must stay so, because etcd and older releases apply the same entry.
   */
  #checkSpelling<Req, Res>({ id, peerUrls }: ClusterMember, call: Call<Req, Res>, propose: () => void): void {
    const spellings = new Map(peerUrls.map((url) => [comparableUrl(url), url]));
    const isRespelled = (known: string): boolean => (spellings.get(comparableUrl(known)) ?? known) !== known;
    const isTaken = (): boolean =>
      this.#server.machine.parts.cluster.list().some((other) => other.id !== id && other.peerUrls.some(isRespelled));
    if (!isTaken()) return propose();
    // The other member may have been removed by an entry that is not applied here yet.
    this.#server.confirmRead((failure) => {
      if (failure !== undefined || isTaken()) failCall(call, failure ?? "PeerURLExist");
      else propose();
    });
  }

  #promote({ ID }: MemberPromoteRequest, call: Call<MemberPromoteRequest, MemberPromoteResponse>): void {
    if (this.#server.machine.parts.cluster.isReplica(ID)) return failCall(call, "ReplicaNotPromoted");
    promoteMember(this.#server, ID, (failure) => {
      if (failure !== "NotLeader") {
        this.#deps.onPromotion?.(failure);
        return this.#respond(call, failure);
      }
      forwardPromotion(this.#server, ID, call, (result) => {
        if (result.kind === "failed") return failCall(call, result.code);
        call.respond({ header: newHeader(this.#server, 0), members: result.members.map(toWire) });
      });
    });
  }

  #list({ linearizable, history }: MemberListRequest, call: Call<MemberListRequest, MemberListResponse>): void {
    if (history !== undefined) return this.#identify(history, call);
    const respond = (failure?: FailureCode): void => {
      if (failure !== undefined) failCall(call, failure);
      else call.respond(newMemberListResponse(this.#members()));
    };
    if (linearizable) this.#server.confirmRead(respond);
    else respond();
  }

  #identify(query: HistoryQuery, call: Call<MemberListRequest, MemberListResponse>): void {
    const server = this.#server;
    if (mustAwaitHistory(server, query)) return failCall(call, "HistoryPending");
    const history = { ...historyFieldsFor(server, query), isHistoryPending: server.history?.isPending === true };
    const { cluster } = server.machine.parts;
    const isReplica = cluster.isReplica(server.memberId);
    const isCurrent = server.raft.lead !== 0n && (server.serving?.state ?? "serving") === "serving";
    // After its removal from the cluster, a read replica has `isReplica` false. A removed member therefore reports
    // itself as stale, or clients would take it for a healthy voter.
    const isStale = isReplica ? !isCurrent : cluster.removed.has(server.memberId) || server.serving?.state === "behind";
    call.respond(newMemberListResponse({ header: newHeader(server, 0), ...history, isReplica, isStale }));
  }

  #respond<Req>(call: Call<Req, MembersResponse>, failure: FailureCode | undefined): void {
    if (failure !== undefined) failCall(call, failure);
    else call.respond(this.#members());
  }

  #members(): MembersResponse {
    const members = this.#server.machine.parts.cluster.list();
    return { header: newHeader(this.#server, 0), members: members.map(toWire) };
  }
}

function checkedUrls(urls: readonly string[]): string[] | undefined {
  try {
    return checkPeerUrls(urls);
  } catch (error) {
    if (failureCode(error) === "MemberBadURLs") return undefined;
    throw error;
  }
}

function toWire({ id, name, peerUrls, clientUrls, isLearner, isReplica = false }: ClusterMember): WireMember {
  return { ID: id, name, peerURLs: [...peerUrls], clientURLs: [...clientUrls], isLearner, isReplica };
}
