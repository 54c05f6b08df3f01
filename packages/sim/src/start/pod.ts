/**
 * A pod of the faults `firstStart` and `restoreFrom`: a name, a volume, and a process that has the same flags at every
 * start. The volume can hold any member of any cluster, so the pod outlives both.
 */
import { messageOf, type Prng, silentLogger } from "@quorate/base";
import {
  type Admission,
  finishJoin,
  type JoinDeps,
  type PeerAddress,
  type PeerGet,
  type PeerReply,
  requestPeer,
  type StartFlags,
} from "@quorate/control";
import { encodeUtf8 } from "@quorate/proto";
import type { Connection } from "../client/client-world.ts";
import { MAX_LEARNERS } from "../member/open-state.ts";
import { getRequest, receiveAs } from "../member/peer-request.ts";
import type { SimMember } from "../member/sim-member.ts";
import { EMPTY_DIRECTORY } from "../member/start-flags.ts";
import type { ClientSide } from "../run/client-side.ts";
import type { Cluster } from "../run/cluster.ts";
import { callThrough } from "./call-through.ts";
import { replyOf, versionResponseOf, violate } from "./checks.ts";
import { firstMembersOf } from "./histories.ts";
import { type Launched, launch, type OpenedBackup, type ServePeer } from "./launch.ts";

/** A cluster whose members run in pods, with its client ports. */
export type PodCluster = { readonly cluster: Cluster; readonly clients: ClientSide };

export type PodSite = {
  /** Has the initial members that the flags describe. Its timeline and names are those of all pods. */
  readonly home: Cluster;
  readonly random: Prng;
  /** By slot. */
  readonly pods: readonly Pod[];
  /** Whether a request is lost. */
  readonly dropsRequest: () => boolean;
  /** Checks that the pod may bootstrap, and returns the cluster that it then belongs to. */
  readonly bootstrap: (pod: Pod) => PodCluster;
  /** Returns the cluster that has admitted a pod, or undefined if all its volumes have been lost since. */
  readonly clusterOf: (admission: Admission) => PodCluster | undefined;
};

/** `isJoining` stands for the record of an unfinished join. */
type Volume = PodCluster & { readonly member: SimMember; isJoining: boolean };
/** `serve` answers on the peer port until the process knows as whom it runs. */
type PodProcess = { serve: ServePeer | undefined };
type PodRuntime = JoinDeps & { readonly get: PeerGet };

const MAX_DELAY_MS = 50;
const JOIN_LIMITS = { maxLearners: MAX_LEARNERS, learnerTimeoutMs: 60_000, advertiseVersion: undefined };

export class Pod {
  readonly slot: number;
  flags: StartFlags;
  /** Gives a process with --restore-from its backup. `timers` end with that process. */
  openBackup: ((timers: JoinDeps["timers"]) => OpenedBackup) | undefined;
  readonly #site: PodSite;
  /** The member that the flags describe. */
  readonly #founder: SimMember;
  readonly #founders: readonly PeerAddress[];
  #volume: Volume | undefined;
  #process: PodProcess | undefined;
  #lastWarning = "";

  constructor(founder: SimMember, site: PodSite, flags: StartFlags) {
    this.slot = founder.slot;
    this.flags = flags;
    this.#site = site;
    this.#founder = founder;
    this.#founders = firstMembersOf(founder);
  }

  /** The member whose data is on the volume. */
  get member(): SimMember | undefined {
    return this.#volume?.member;
  }

  get isVoter(): boolean {
    const server = this.member?.running?.server;
    return server?.raft.isPublished === true && server.raft.confState.voters.includes(server.memberId);
  }

  describe(): string {
    return `${this.#founder.lane} is no voter: ${this.#lastWarning}`;
  }

  start(): void {
    if (this.#process !== undefined) return;
    this.#process = { serve: undefined };
    this.#launch(this.#process);
  }

  kill(): void {
    this.#process = undefined;
    if (this.#volume?.member.isUp !== true) return;
    const { cluster, clients, member } = this.#volume;
    cluster.crash(member, "kill");
    clients.processEnded(member.id);
  }

  /** The pod must be down. */
  loseVolume(): void {
    this.#volume = undefined;
  }

  /** Gives the volume to the member that `place` has in this pod's slot. */
  mount(place: PodCluster): SimMember {
    const member = place.cluster.roster.inSlot(this.slot)!;
    this.#volume = { ...place, member, isJoining: false };
    return member;
  }

  #launch(process: PodProcess): void {
    const { home } = this.#site;
    const { id, lane: name } = this.#founder;
    const { openBackup } = this;
    const deps = this.#runtime();
    const volume = this.#volume;
    launch(
      {
        flags: this.flags,
        directory: volume?.member.directory(volume.isJoining) ?? EMPTY_DIRECTORY,
        joiner: { name, peerUrls: this.#founders[this.slot]!.peerUrls, replaces: true, ...JOIN_LIMITS },
        deps,
        founders: { id, clusterId: home.roster.clusterId, members: this.#founders, get: deps.get },
        listen: (serve) => {
          process.serve = serve;
        },
        ...(openBackup && { openBackup: () => openBackup(deps.timers) }),
        refused: (error) => violate(home, "C24 join refused", `${name}: ${messageOf(error)}`),
      },
      (launched) => (launched === "restored" ? this.#launch(process) : this.#run(launched, deps)),
    );
  }

  #run(launched: Exclude<Launched, "restored">, runtime: PodRuntime): void {
    if (typeof launched === "object") return this.#enter(launched, runtime);
    if (launched === "bootstrap") this.mount(this.#site.bootstrap(this));
    const volume = this.#volume!;
    volume.cluster.start(volume.member);
    const { running } = volume.member;
    if (launched !== "resume-join" || running === undefined) return;
    finishJoin(running.server, runtime, () => {
      volume.isJoining = false;
    });
  }

  #enter(admission: Admission, runtime: PodRuntime): void {
    const place = this.#site.clusterOf(admission);
    if (place === undefined) {
      // The disaster that has ended the cluster takes this volume too.
      this.kill();
      return this.start();
    }
    place.cluster.admit(this.slot, admission.id, admission.version);
    this.mount(place);
    this.#volume!.isJoining = true;
    this.#run("resume-join", runtime);
  }

  /** Its timers and responses end with the current process. */
  #runtime(): PodRuntime {
    const { home, random, dropsRequest } = this.#site;
    const process = this.#process;
    const after = (ms: number, wake: () => void) =>
      home.queue.after(ms, () => void (this.#process === process && wake()));
    const soon = (run: () => void): void => void after(random.below(MAX_DELAY_MS), run);
    const warn = (line: string, fields: object = {}): void => {
      this.#lastWarning = [line, ...Object.values(fields)].join(", ");
    };
    const get: PeerGet = (request, done) => {
      const pod = this.#resolve(this.#founders.findIndex(({ peerUrls }) => peerUrls.includes(request.url)));
      if (pod === undefined || dropsRequest()) after(request.connectMs, () => done(undefined));
      else soon(() => pod.#serve(request, (reply) => soon(() => done(reply))));
    };
    return {
      now: () => home.queue.nowMs,
      timers: { after },
      logger: { ...silentLogger, warn },
      call: (method, request, done) => callThrough(this.#connect(), { after })(method, request, done),
      get,
      askVersion: (peer, done) =>
        requestPeer(get, peer, { path: "/version" }, (reply) => {
          const running = this.#site.pods.find(({ member }) => member?.id === peer.id)?.member?.running;
          done(reply?.status === 200 && running !== undefined ? versionResponseOf(running) : undefined);
        }),
    };
  }

  /** Returns a connection to one of the endpoints of --join, which name all pods. */
  #connect(): Connection | undefined {
    const { pods, random, dropsRequest } = this.#site;
    const reached = pods.flatMap(({ slot }) => this.#resolve(slot) ?? []);
    const up = reached.flatMap((pod) => (pod.#volume?.member.isUp ? pod.#volume : []));
    if (up.length === 0 || dropsRequest()) return undefined;
    const { clients, member } = random.pick(up);
    return clients.connection(member.id);
  }

  #resolve(slot: number): Pod | undefined {
    return this.#site.pods[this.#site.home.names.resolve(this.slot, slot) ?? -1];
  }

  #serve({ path, headers }: Parameters<PeerGet>[0], done: (reply: PeerReply | undefined) => void): void {
    const serve = this.#process?.serve;
    const request = { ...getRequest(path), headers };
    if (serve === undefined) return done(replyOf(this.member?.running, request));
    const responseOf = (body: string | undefined) => ({
      status: body === undefined ? 503 : 200,
      body: encodeUtf8(body ?? ""),
    });
    receiveAs(this.#founder.id, request, (respond) => respond(responseOf(serve(path))), done);
  }
}
