/**
 * Decides how a member starts if it has --restore-from and no data. The member can install a restored directory,
 * bootstrap an empty cluster, or join a running cluster.
 *
 * The member cannot simply restore the newest backup, because a peer may still have newer data. The backup may also
 * still be growing, so members that read it at different times would restore different data.
 *
 * So the members run a two-phase commit. The initial member with the lowest ID is the coordinator. It proceeds only
 * while all initial members report that they are empty. Each member polls its peers, and so sees each peer's states in
 * order. See docs/adr/0012.
 *
 * 1. The coordinator announces an attempt, and the other members list the backup's files.
 * 2. The coordinator lists the files last, and announces a plan that says what to restore.
 * 3. Every member stages the plan: it restores the backup into a directory that is not in use yet.
 * 4. When all members have staged the plan, the coordinator installs its staged directory and starts.
 * 5. Each other member installs its staged directory once a running peer lists that directory's member ID.
 *
 * If nobody finds a backup, the members bootstrap. If the listings disagree, or a member cannot restore the plan, the
 * coordinator begins a new attempt.
 *
 * Step 4 is the commit point. The coordinator keeps its plan only in memory, so a restart discards an uncommitted plan.
 * A directory that was staged long ago therefore cannot start a new cluster. It can only be used in step 5, to enter a
 * running cluster.
 */
import { assert, idToHex, type Random, runTask, type Task, wait } from "@quorate/base";
import { isStarted } from "@quorate/machine";
import { startRevisionOf } from "../force/start-revision.ts";
import { findCluster } from "../join/founding.ts";
import type { JoinRuntime } from "../join/ports.ts";
import { retryPause } from "../join/retry.ts";
import { waitForAll } from "../peers/gather.ts";
import type { PeerAddress } from "../peers/peer-request.ts";
import { type BackupPoint, describePoint, isSamePoint, mayFollow, type RestorePlan } from "./plan.ts";
import {
  describePeer,
  describeView,
  type Founders,
  formatReport,
  type PeerView,
  restorePath,
  viewPeer,
} from "./report.ts";
import { RestoreWorker, type WorkerDeps } from "./worker.ts";

/**
 * How a member without data starts. `install`: it uses the directory into which it has restored the backup.
 * `bootstrap`: it starts as without --restore-from. `join`: it joins a running cluster.
 */
export type RestoreVerdict = "install" | "bootstrap" | "join";

export type RestoreDeps = Omit<JoinRuntime, "call"> &
  Founders &
  WorkerDeps & {
    /** Calls the endpoints of --join. It is undefined without that flag. */
    readonly call: JoinRuntime["call"] | undefined;
    readonly random: Random;
    /** Milliseconds since 1970. */
    readonly wallMs: () => number;
  };

type Step = RestoreVerdict | { readonly waitsFor: string };
type EmptyPeer = Extract<PeerView, { readonly kind: "empty" }>;

/** The placeholder attempt ID for when this member lists the backup on its own, and not for a coordinated restore. */
const OWN_ATTEMPT = "";

export class RestoreAgreement {
  readonly #deps: RestoreDeps;
  readonly #worker: RestoreWorker;
  readonly #peers: readonly PeerAddress[];
  /**
   * The peers that may remember a vote from before this member lost its data. The member must not bootstrap until this
   * set is empty, or it could vote twice. A peer leaves the set for good once it has shown that it has no such vote.
   */
  readonly #unconfirmed: Set<PeerAddress>;
  /**
   * The current restore attempt, if this member coordinates the restore. `plan` is set once all members have listed the
   * backup, and never changes.
   */
  #attempt: { readonly id: string; readonly plan?: RestorePlan } | undefined;
  /**
   * The last restore plan. A later attempt reuses it if the backup is unchanged, so that members need not restore
   * again.
   */
  #lastPlan: RestorePlan | undefined;

  constructor(deps: RestoreDeps) {
    this.#deps = deps;
    this.#worker = new RestoreWorker(deps);
    this.#peers = deps.members.filter(({ id }) => id !== deps.id);
    this.#unconfirmed = new Set(this.#peers);
  }

  /** Handles a GET on the peer port. Returns the body of a 200, or undefined for a 503. */
  serve(path: string): string | undefined {
    if (path !== restorePath(this.#deps.clusterId, this.#deps.id)) return undefined;
    return formatReport({ attempt: this.#attempt?.id, plan: this.#attempt?.plan, ...this.#worker.report });
  }

  decide(done: (verdict: RestoreVerdict) => void): void {
    runTask(this.#decide(), done);
  }

  *#decide(): Task<RestoreVerdict> {
    const pause = retryPause(this.#deps, "waiting for the other members or the backup");
    for (;;) {
      const step = yield* this.#poll();
      if (typeof step === "string") return step;
      yield* pause(step.waitsFor);
    }
  }

  *#poll(): Task<Step> {
    const { call } = this.#deps;
    const views = yield* waitForAll<PeerAddress, PeerView>(this.#peers, (peer, done) =>
      viewPeer(this.#deps, peer, done),
    );
    for (const view of views) if (view.kind === "empty" || isBlank(view)) this.#unconfirmed.delete(view.peer);
    if (isAwaited(views, this.#worker.staged?.memberId)) return "install";
    if (call === undefined) return this.#withoutJoin(views);
    const ids = yield* wait<readonly bigint[] | undefined>((done) => findCluster(call, done));
    return ids === undefined ? this.#withoutCluster(views) : this.#beside(ids, views);
  }

  /** Chooses the step when the endpoints of --join serve a running cluster, whose member IDs are `ids`. */
  #beside(ids: readonly bigint[], views: readonly PeerView[]): Step {
    const { staged, report } = this.#worker;
    const sawNoBackup = report.listing !== undefined && report.listing.point === undefined;
    // There is no backup, and the running cluster is the one that the other initial members have just bootstrapped.
    if (sawNoBackup && this.#unconfirmed.size === 0 && ids.includes(this.#deps.id)) return "bootstrap";
    const mayBeOwn = staged !== undefined && (ids.length === 0 || ids.includes(staged.memberId));
    return mayBeOwn && !views.some(({ kind }) => kind === "running") ? waitFor(views) : "join";
  }

  #withoutJoin(views: readonly PeerView[]): Step {
    const withData = views.filter((view) => view.kind === "running" && !view.isBlank);
    if (withData.length === 0) return this.#withoutCluster(views);
    // The running peers list this member as never started, so it is an initial member that starts late. The usual
    // checks for a lost disk still follow.
    if (isAwaited(withData, this.#deps.id)) return "bootstrap";
    return { waitsFor: `${waitFor(withData).waitsFor}; to enter its cluster, use --join ENDPOINTS --replace` };
  }

  #withoutCluster(views: readonly PeerView[]): Step {
    const blank = views.find(isBlank);
    if (blank !== undefined && this.#unconfirmed.size === 0) return this.#besideBlank(blank);
    const empty = views.filter((view) => view.kind === "empty");
    if (empty.length < views.length) return waitFor(views.filter(({ kind }) => kind !== "empty"));
    const coordinator = empty.find(({ peer }) => this.#deps.members.every(({ id }) => peer.id <= id));
    return coordinator === undefined ? this.#coordinate(empty) : this.#follow(coordinator);
  }

  /**
   * Chooses the step when a peer has already bootstrapped an empty cluster. That peer may lack `--restore-from`, so
   * this member bootstraps too only after it has checked that there is no backup.
   */
  #besideBlank({ peer }: PeerView): Step {
    const known = this.#worker.report.listing;
    const listing = known ?? this.#worker.list(OWN_ATTEMPT);
    if (listing === undefined) return { waitsFor: this.#worker.status };
    if (listing.point === undefined) return "bootstrap";
    const conflict = `${describePeer(peer)} has started empty, although the backup has ${describePoint(listing.point)}`;
    return { waitsFor: `${conflict}; give it the same --restore-from, and empty its data directory` };
  }

  #follow(coordinator: EmptyPeer): Step {
    const { attempt, plan } = coordinator.report;
    if (attempt === undefined) return waitFor([coordinator]);
    const result = plan === undefined ? this.#worker.list(attempt) : this.#worker.stage(attempt, plan);
    return result === undefined ? { waitsFor: this.#worker.status } : waitFor([coordinator]);
  }

  #coordinate(others: readonly EmptyPeer[]): Step {
    const problems = [this.#worker.report, ...others.map(({ report }) => report)].map(({ problem }) => problem);
    // Begin a new attempt if a member's restore has failed. A backup file that the plan needs may have expired
    // meanwhile.
    const hasFailed = problems.some((one) => one?.attempt === this.#attempt?.id);
    if (this.#attempt?.plan !== undefined && hasFailed) this.#attempt = undefined;
    this.#attempt ??= { id: this.#drawId() };
    const { id, plan } = this.#attempt;
    return plan === undefined ? this.#choose(id, others) : this.#commit(id, plan, others);
  }

  /**
   * Chooses what to restore, once all peers have listed the backup. This member lists it last, and a backup only grows.
   * So a peer that saw a later revision or another series of files must be reading a different backup.
   */
  #choose(attempt: string, others: readonly EmptyPeer[]): Step {
    const late = others.filter(({ report }) => report.listing?.attempt !== attempt);
    if (late.length > 0) return waitFor(late);
    const listing = this.#worker.list(attempt);
    if (listing === undefined) return { waitsFor: this.#worker.status };
    const { point } = listing;
    const differing = others.find(({ report }) => !mayFollow(report.listing?.point, point));
    if (differing !== undefined) {
      const theirs = `${describePeer(differing.peer)} finds ${describePoint(differing.report.listing?.point)}`;
      this.#worker.fail(attempt, `finds ${describePoint(point)}, but ${theirs}; all need the same --restore-from`);
      this.#attempt = undefined;
      return { waitsFor: this.#worker.status };
    }
    if (point === undefined) return "bootstrap";
    assert(this.#attempt?.plan === undefined, "an attempt has one plan");
    const plan = this.#planFor(point);
    this.#attempt = { id: attempt, plan };
    this.#lastPlan = plan;
    return this.#commit(attempt, plan, others);
  }

  #planFor(point: BackupPoint): RestorePlan {
    if (this.#lastPlan !== undefined && isSamePoint(this.#lastPlan, point)) return this.#lastPlan;
    return { ...point, id: this.#drawId(), startRevision: startRevisionOf(point.highestRevision, this.#deps.wallMs()) };
  }

  #commit(attempt: string, plan: RestorePlan, others: readonly EmptyPeer[]): Step {
    const staged = this.#worker.stage(attempt, plan);
    if (staged === undefined) return { waitsFor: this.#worker.status };
    assert(staged.planId === plan.id, "the coordinator installs only the plan that it has announced");
    const late = others.filter(({ report }) => report.staged?.planId !== plan.id);
    if (late.length > 0) return waitFor(late);
    const differing = others.find(({ report }) => report.staged?.clusterId !== idToHex(staged.clusterId));
    if (differing === undefined) return "install";
    return {
      waitsFor: `${describePeer(differing.peer)} has restored other data; all need the same version of Quorate`,
    };
  }

  #drawId(): string {
    const { random } = this.#deps;
    return idToHex((BigInt(random.below(2 ** 32)) << 32n) | BigInt(random.below(2 ** 32)));
  }
}

function isBlank(view: PeerView): boolean {
  return view.kind === "running" && view.isBlank;
}

/** Returns true if running peers list this member, and all of those lists show it as never started. */
function isAwaited(views: readonly PeerView[], memberId: bigint | undefined): boolean {
  const listed = views.flatMap((view) => (view.kind === "running" ? view.members : []));
  const own = listed.filter(({ id }) => id === memberId);
  return own.length > 0 && !own.some(isStarted);
}

function waitFor(views: readonly PeerView[]): { readonly waitsFor: string } {
  return { waitsFor: views.map(describeView).join("; ") };
}
