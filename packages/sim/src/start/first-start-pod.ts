/** A pod of the fault `firstStart`. It has the same flags at every start: --initial-cluster, --join and --replace. */
import { EMPTY_BYTES, messageOf, type Prng, silentLogger } from "@quorate/base";
import {
  type Admission,
  Founding,
  finishJoin,
  type JoinDeps,
  type JoinRuntime,
  join,
  type PeerAddress,
  type PeerGet,
  type PeerReply,
  requestPeer,
} from "@quorate/control";
import { MAX_LEARNERS } from "../member/open-state.ts";
import { getRequest, receiveAs } from "../member/peer-request.ts";
import type { SimMember } from "../member/sim-member.ts";
import type { ClientSide } from "../run/client-side.ts";
import type { Cluster } from "../run/cluster.ts";
import { callThrough } from "./call-through.ts";
import { replyOf, versionResponseOf, violate } from "./checks.ts";
import { firstMembersOf } from "./histories.ts";

export type PodSite = {
  readonly cluster: Cluster;
  readonly clients: ClientSide;
  readonly random: Prng;
  /** By slot. */
  readonly pods: readonly Pod[];
};

/** `founding` serves the peer port until it has a verdict. */
type PodProcess = { founding: Founding | undefined };

const MAX_DELAY_MS = 50;
const LEARNER_TIMEOUT_MS = 60_000;

export class Pod {
  readonly slot: number;
  readonly #site: PodSite;
  /** The member that the flags describe. */
  readonly #founder: SimMember;
  readonly #founders: readonly PeerAddress[];
  /** The member whose data is on the volume. */
  #member: SimMember | undefined;
  #hasLostData = false;
  #process: PodProcess | undefined;
  #lastWarning = "";

  constructor(founder: SimMember, site: PodSite) {
    this.slot = founder.slot;
    this.#site = site;
    this.#founder = founder;
    this.#founders = firstMembersOf(founder);
  }

  get isVoter(): boolean {
    const server = this.#member?.running?.server;
    return server?.raft.isPublished === true && server.raft.confState.voters.includes(server.memberId);
  }

  describe(): string {
    return `${this.#founder.lane} is no voter: ${this.#lastWarning}`;
  }

  start(): void {
    if (this.#process !== undefined) return;
    this.#process = { founding: undefined };
    if (this.#member === undefined) this.#decide(this.#process);
    else this.#run(this.#member);
  }

  kill(): void {
    this.#process = undefined;
    if (this.#member?.isUp !== true) return;
    this.#site.cluster.crash(this.#member, "kill");
    this.#site.clients.processEnded(this.#member.id);
  }

  /** The pod must be down. */
  loseVolume(): void {
    this.#member = undefined;
    this.#hasLostData = true;
  }

  #decide(process: PodProcess): void {
    const { cluster } = this.#site;
    const { id, lane } = this.#founder;
    const { clusterId } = cluster.roster;
    process.founding = new Founding({ ...this.#runtime(), id, clusterId, members: this.#founders });
    process.founding.decide((verdict) => {
      process.founding = undefined;
      if (verdict === "join") this.#join();
      else if (!this.#hasLostData) this.#run(this.#founder);
      else violate(cluster, "C24 second bootstrap", `${lane} has lost its data, and starts a second cluster`);
    });
  }

  #join(): void {
    const { cluster } = this.#site;
    const runtime = this.#runtime();
    const own = { name: this.#founder.lane, peerUrls: this.#founders[this.slot]!.peerUrls, replaces: true };
    const limits = { maxLearners: MAX_LEARNERS, learnerTimeoutMs: LEARNER_TIMEOUT_MS, advertiseVersion: undefined };
    const askVersion: JoinDeps["askVersion"] = (peer, done) =>
      requestPeer(runtime.get, peer, { path: "/version" }, (reply) => {
        const running = reply?.status === 200 ? cluster.roster.byId(peer.id)?.running : undefined;
        done(running && versionResponseOf(running));
      });
    const admitted = ({ id }: Admission): void => {
      cluster.admit(this.slot, id);
      this.#run(cluster.roster.byId(id)!);
    };
    join({ ...own, ...limits }, { ...runtime, askVersion }, admitted, (error) =>
      violate(cluster, "C24 join refused", `${own.name}: ${messageOf(error)}`),
    );
  }

  #run(member: SimMember): void {
    this.#member = member;
    this.#site.cluster.start(member);
    if (member !== this.#founder && member.running) finishJoin(member.running.server, this.#runtime(), () => {});
  }

  /** Its timers and responses end with the current process. */
  #runtime(): JoinRuntime & { readonly get: PeerGet } {
    const { cluster, random } = this.#site;
    const process = this.#process;
    const after = (ms: number, wake: () => void) =>
      cluster.queue.after(ms, () => void (this.#process === process && wake()));
    const soon = (run: () => void): void => void after(random.below(MAX_DELAY_MS), run);
    const warn = (line: string, fields: object = {}): void => {
      this.#lastWarning = [line, ...Object.values(fields)].join(", ");
    };
    return {
      now: () => cluster.queue.nowMs,
      timers: { after },
      logger: { ...silentLogger, warn },
      call: (method, request, done) => callThrough(this.#connect(), { after })(method, request, done),
      get: (request, done) => {
        const pod = this.#resolve(this.#founders.findIndex(({ peerUrls }) => peerUrls.includes(request.url)));
        if (pod === undefined) after(request.connectMs, () => done(undefined));
        else soon(() => pod.#serve(request, (reply) => soon(() => done(reply))));
      },
    };
  }

  /** Returns a connection to one of the endpoints of --join, which name all pods. */
  #connect(): ReturnType<ClientSide["connection"]> | undefined {
    const { pods, clients, random } = this.#site;
    const reached = pods.flatMap(({ slot }) => this.#resolve(slot) ?? []);
    const up = reached.flatMap((pod) => (pod.#member?.isUp ? pod.#member.id : []));
    return up.length === 0 ? undefined : clients.connection(random.pick(up));
  }

  #resolve(slot: number): Pod | undefined {
    return this.#site.pods[this.#site.cluster.names.resolve(this.slot, slot) ?? -1];
  }

  #serve({ path, headers }: Parameters<PeerGet>[0], done: (reply: PeerReply | undefined) => void): void {
    const founding = this.#process?.founding;
    const request = { ...getRequest(path), headers };
    if (founding === undefined) return done(replyOf(this.#member?.running, request));
    const status = (): number => (founding.serve(path) ? 200 : 503);
    receiveAs(this.#founder.id, request, (respond) => respond({ status: status(), body: EMPTY_BYTES }), done);
  }
}
