/** The membership of the cluster. */
import { ClusterService, newMember, type Member as WireMember } from "@quorate/proto";
import { checkId, checkOptions } from "../bytes.ts";
import { printable } from "../json.ts";
import { CALL_OPTIONS, type CallOptions, type Scope } from "../scope.ts";

export type Member = {
  readonly id: bigint;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
  /** A read replica is a learner that serves every request and is never promoted. */
  readonly isReplica: boolean;
};

export class Cluster {
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
  }

  /** Lists the members. With `serializable`, a member answers from its local state, even without a quorum. */
  async members(options: CallOptions & { readonly serializable?: boolean | undefined } = {}): Promise<Member[]> {
    checkOptions(options, ["serializable"], CALL_OPTIONS);
    const request = { linearizable: options.serializable !== true };
    return (await this.#scope.send(ClusterService.memberList, request, options)).members.map(memberOf);
  }

  /** Adds a member. Resolves to the new member and the updated member list. */
  async add(
    peerUrls: readonly string[],
    options: CallOptions & { readonly learner?: boolean | undefined } = {},
  ): Promise<{ readonly member: Member; readonly members: Member[] }> {
    checkOptions(options, ["learner"], CALL_OPTIONS);
    const request = { peerURLs: [peerUrls].flat(), isLearner: options.learner === true };
    const { member = newMember(), members } = await this.#scope.send(ClusterService.memberAdd, request, options);
    return { member: memberOf(member), members: members.map(memberOf) };
  }

  async remove(id: bigint, options?: CallOptions): Promise<void> {
    await this.#scope.call(ClusterService.memberRemove, { ID: checkId(id, "member") }, options);
  }

  async update(id: bigint, peerUrls: readonly string[], options?: CallOptions): Promise<void> {
    const request = { ID: checkId(id, "member"), peerURLs: [peerUrls].flat() };
    await this.#scope.call(ClusterService.memberUpdate, request, options);
  }

  /** Makes a learner a voter. Rejects with `LearnerNotReady` while it is catching up. */
  async promote(id: bigint, options?: CallOptions): Promise<void> {
    await this.#scope.call(ClusterService.memberPromote, { ID: checkId(id, "member") }, options);
  }
}

function memberOf({ ID, name, peerURLs, clientURLs, isLearner, isReplica }: WireMember): Member {
  return printable({ id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner, isReplica });
}
