/**
 * Decides whether a member without data bootstraps the cluster or joins it. The question arises when the member has
 * both --initial-cluster and --join.
 *
 * An empty disk can mean a first start or a lost volume. So the member bootstraps only after every other initial member
 * has confirmed that it is empty. A peer is empty if it has no entry from a leader and no vote from this member. If a
 * peer is unreachable, the member waits. Otherwise the member could start a second cluster or vote twice.
 *
 * One confirmation per peer is enough, because this member does not vote while it decides. A request from a peer also
 * counts as a confirmation, because only members without data send such requests. So by the time the first member
 * bootstraps, its requests have told all the others that it was empty.
 */
import { decodeUtf8, idToHex, runTask, type Task, wait } from "@quorate/base";
import { ClusterService } from "@quorate/proto";
import { parseProgressReport } from "@quorate/raftkit";
import type { LostDiskDeps } from "../lost-disk/guard.ts";
import { PROGRESS_REPORT_PATH } from "../lost-disk/report-path.ts";
import { waitForAll } from "../peers/gather.ts";
import { type PeerAddress, requestPeer } from "../peers/peer-request.ts";
import type { PeerResponse } from "../ports.ts";
import { isDenied, type JoinRuntime } from "./ports.ts";
import { retryPause } from "./retry.ts";

/**
 * The peer endpoint of a member that is still deciding whether to bootstrap or to join. The path ends with the cluster
 * ID and the sender's ID.
 */
const FOUNDING_PATH = "/quorate/founding/";

export type FoundingVerdict = "bootstrap" | "join";

/** `id` and `members` are derived from the flags, as for a new cluster. */
export type FoundingDeps = JoinRuntime & LostDiskDeps & { readonly clusterId: bigint };

export class Founding {
  readonly #deps: FoundingDeps;
  /** The peers that may still have data. A peer is removed for good once it has shown that it is empty. */
  readonly #unconfirmed: Set<PeerAddress>;

  constructor(deps: FoundingDeps) {
    this.#deps = deps;
    this.#unconfirmed = new Set(deps.members.filter(({ id }) => id !== deps.id));
  }

  /** Handles a GET on the peer port. Returns whether the response is 200, which says that this member has no data. */
  serve(path: string): boolean {
    const sender = this.#deps.members.find(({ id }) => path === this.#pathFrom(id));
    if (sender !== undefined) this.#unconfirmed.delete(sender);
    return sender !== undefined;
  }

  decide(done: (verdict: FoundingVerdict) => void): void {
    runTask(this.#decide(), done);
  }

  *#decide(): Task<FoundingVerdict> {
    const pause = retryPause(this.#deps, "waiting for the other members");
    for (;;) {
      yield* waitForAll<PeerAddress, void>([...this.#unconfirmed], (peer, asked) => this.#ask(peer, asked));
      const running = yield* wait<readonly bigint[] | undefined>((done) => findCluster(this.#deps.call, done));
      const isNew = this.#unconfirmed.size === 0;
      // A running cluster may be the new cluster that the other initial members have just bootstrapped. If all of them
      // were empty and it lists this member, bootstrap too.
      if (running !== undefined) return isNew && running.includes(this.#deps.id) ? "bootstrap" : "join";
      if (isNew) return "bootstrap";
      const urls = [...this.#unconfirmed].flatMap(({ peerUrls }) => peerUrls).join(", ");
      yield* pause(`no endpoint of --join serves a cluster, and these members may have data: ${urls}`);
    }
  }

  #ask(peer: PeerAddress, done: () => void): void {
    const { id, get, members } = this.#deps;
    const finish = (isBlank: boolean): void => {
      if (isBlank) this.#unconfirmed.delete(peer);
      done();
    };
    requestPeer(get, peer, { path: this.#pathFrom(id) }, (waiting) => {
      if (waiting?.status === 200) return finish(true);
      // The peer may have bootstrapped already. It still counts as empty if its log has no entry from a leader.
      const path = `${PROGRESS_REPORT_PATH}${idToHex(id)}`;
      requestPeer(get, peer, { path }, (response) => finish(showsBlankLog(response, members.length)));
    });
  }

  #pathFrom(sender: bigint): string {
    return `${FOUNDING_PATH}${idToHex(this.#deps.clusterId)}/${idToHex(sender)}`;
  }
}

/**
 * Returns true if a peer's progress report shows only the bootstrap entries (one per initial member), and no vote or
 * acknowledgement from this member.
 */
export function showsBlankLog(response: PeerResponse | undefined, members: number): boolean {
  const report = response?.status === 200 ? parseProgressReport(decodeUtf8(response.body) ?? "") : undefined;
  if (report === undefined || report.isRestored) return false;
  return report.lastIndex === members && report.voteTerm === 0 && report.acknowledgedTerm === 0;
}

/**
 * Calls back with the member ids at the endpoints, or with undefined if no cluster there has had a leader. The list is
 * empty if the cluster rejects the credentials.
 */
export function findCluster(call: JoinRuntime["call"], done: (ids: readonly bigint[] | undefined) => void): void {
  call(ClusterService.memberList, { linearizable: false }, (result) => {
    if (result.error !== undefined) return done(isDenied(result.error) ? [] : undefined);
    const { members } = result.value;
    done(members.some(({ name }) => name !== "") ? members.map(({ ID }) => ID) : undefined);
  });
}
