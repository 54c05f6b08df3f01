/**
 * Runs this member's defragmentations, and ensures that only one voter at a time defragments automatically. A
 * defragmentation slows its member down. All members have the same data, so without coordination they would all start
 * together and slow down the quorum.
 *
 * A member first announces in its status that it wants to defragment. This announcement is called a claim. The member
 * then reads the status of every other voter, and starts only if no voter has a claim. If two voters make claims, the
 * later voter always sees the earlier claim. This protocol needs neither a coordinator nor a clock, and a claim
 * disappears when its process exits.
 *
 * A voter that does not respond may be defragmenting, so the others wait for it. They do not wait for learners, because
 * a slow learner does not delay the quorum.
 *
 *     from      to        when
 *     idle      claiming  A defragmentation is due, and the disk has space for a copy.
 *     claiming  idle      There is no leader, a voter is silent or has a claim, or no defragmentation is due any more.
 *     claiming  running   Every other voter has responded without a claim.
 *     running   idle      The defragmentation has succeeded or failed.
 *
 * A manual defragmentation neither asks the peers nor changes this state. The member still announces a claim while it
 * runs.
 */
import { assert, idToHex, messageOf } from "@quorate/base";
import { parseStatus } from "../peers/member-status.ts";
import type { BackendPort, ClusterPort, Runtime } from "../ports.ts";
import { type DefragOptions, DefragPolicy } from "./defrag-policy.ts";

/**
 * A postponed defragmentation is retried after one to three times this delay. The factor is random, so that two members
 * do not collide again.
 */
const RETRY_MS = 500;
/** The free disk space needed, as a multiple of the used size. The margin is for writes that arrive during the copy. */
const COPY_MARGIN = 1.25;
/** The limit of requests that wait for the next run. */
const MAX_WAITING = 1_024;

type ManualRequest = { readonly done: () => void; readonly failed: (error: unknown) => void };

export type DefragmenterDeps = Runtime & { readonly cluster: ClusterPort; readonly backend: BackendPort };

export class Defragmenter {
  /** True from a failed automatic run until a run of either kind succeeds. */
  isFailing = false;
  /** Outcomes of automatic defragmentations. */
  readonly counts = { succeeded: 0, failed: 0 };
  /** Notified when an automatic run has succeeded. */
  onDefragmented: (() => void) | undefined = undefined;
  readonly #deps: DefragmenterDeps;
  /** Says when a run is due. It is undefined if automatic runs are off, and after `stop`. */
  #policy: DefragPolicy | undefined;
  /** The state of the automatic defragmentation. Unless it is "idle", peers postpone their own defragmentations. */
  #state: "idle" | "claiming" | "running" = "idle";
  /** After a defragmentation was postponed, the next attempt waits until this time. */
  #retryAtMs = 0;
  /** The last logged reason for postponing a defragmentation, so that it is not logged twice in a row. */
  #loggedObstacle: string | undefined;
  /** Whether an operator's defragmentation is in progress. It is false while the state is "running". */
  #isRunningManually = false;
  /** Operators' requests that the next run will serve. It is empty unless a defragmentation is in progress. */
  readonly #waiting: ManualRequest[] = [];

  /**
   * @param options undefined turns automatic defragmentation off.
   */
  constructor(options: DefragOptions | undefined, deps: DefragmenterDeps) {
    this.#policy = options && new DefragPolicy(options);
    this.#deps = deps;
  }

  get hasClaim(): boolean {
    return this.#state !== "idle" || this.#isRunningManually;
  }

  tick(): void {
    if (this.#state !== "idle" || !this.#isDue() || this.#deps.now() < this.#retryAtMs) return;
    const { backend, cluster } = this.#deps;
    if (backend.spareDiskBytes() < COPY_MARGIN * backend.size().sizeInUseBytes)
      return this.#postpone("not enough disk space for a copy of the database");
    assert(this.#waiting.length === 0, "manual requests wait only during a run");
    this.#state = "claiming";
    // This member's status now announces that it wants to defragment. Catch up before asking the peers, so that the
    // member list is current. A member that is added later will see the announcement before it defragments.
    cluster.catchUp((isCurrent) => {
      if (isCurrent) this.#checkPeers([]);
      else this.#postpone("no contact with a leader");
    });
  }

  /**
   * Defragments at an operator's request. A run that is already in progress cannot serve the request, because it may
   * have begun its copy before the last compaction. So one later run serves all requests that arrive meanwhile.
   */
  runManually(done: () => void, failed: (error: unknown) => void): void {
    if (this.#waiting.length >= MAX_WAITING)
      return failed(new Error(`${MAX_WAITING} requests are already waiting for a defragmentation; try again later`));
    this.#waiting.push({ done, failed });
    this.#serveWaiting();
  }

  #serveWaiting(): void {
    if (this.#state === "running" || this.#isRunningManually || this.#waiting.length === 0) return;
    const requests = this.#waiting.splice(0);
    const finish = (respond: (request: ManualRequest) => void): void => {
      this.#isRunningManually = false;
      for (const request of requests) respond(request);
      this.#serveWaiting();
    };
    this.#isRunningManually = true;
    this.#deps.backend.defragment(
      () => {
        this.isFailing = false;
        finish(({ done }) => done());
      },
      (error) => finish(({ failed }) => failed(error)),
    );
  }

  /** Starts no more automatic runs. */
  stop(): void {
    this.#policy = undefined;
  }

  #isDue(): boolean {
    const { backend, now } = this.#deps;
    if (this.#policy === undefined || this.#isRunningManually || backend.isCompacting()) return false;
    return this.#policy.observe(backend.size(), now(), backend.needsSpace?.());
  }

  /**
   * Asks each other voter in turn whether it wants to defragment, and starts if none does. The membership is read again
   * after each response, because a learner may be promoted meanwhile.
   */
  #checkPeers(asked: readonly bigint[]): void {
    assert(this.#state === "claiming", "the claim is shown while the peers are asked");
    const id = this.#deps.cluster.peers().find((peer) => !peer.isLearner && !asked.includes(peer.id))?.id;
    if (!this.#isDue()) this.#state = "idle";
    else if (id === undefined) this.#run();
    else {
      this.#deps.cluster.requestStatus(id, (response) => {
        const status = parseStatus(response);
        if (status?.claimsDefrag === undefined) this.#postpone(`member ${idToHex(id)} does not respond`);
        else if (status.claimsDefrag) this.#postpone("waiting for another member");
        else this.#checkPeers([...asked, id]);
      });
    }
  }

  #postpone(reason: string): void {
    assert(this.#state !== "running", "a running defragmentation keeps its claim");
    const { now, random, logger } = this.#deps;
    this.#state = "idle";
    this.#retryAtMs = now() + RETRY_MS + random.below(2 * RETRY_MS);
    if (reason !== this.#loggedObstacle) logger.info("postponed automatic defragmentation", { reason });
    this.#loggedObstacle = reason;
  }

  #run(): void {
    const { backend, logger, now } = this.#deps;
    assert(!this.#isRunningManually, "an automatic defragmentation does not start during a manual one");
    this.#state = "running";
    this.#loggedObstacle = undefined;
    logger.info("starting automatic defragmentation", this.#sizeFields());
    backend.defragment(
      () => {
        this.#policy?.succeeded(backend.size(), now());
        logger.info("finished automatic defragmentation", this.#sizeFields());
        this.onDefragmented?.();
        this.#finish("succeeded");
      },
      (error) => {
        this.#policy?.failed(now());
        logger.warn("automatic defragmentation failed", { error: messageOf(error) });
        this.#finish("failed");
      },
    );
  }

  #finish(outcome: "succeeded" | "failed"): void {
    assert(this.#state === "running", "only a running defragmentation finishes");
    this.counts[outcome]++;
    this.isFailing = outcome === "failed";
    this.#state = "idle";
    this.#serveWaiting();
  }

  #sizeFields(): Record<string, number> {
    const { sizeBytes, sizeInUseBytes } = this.#deps.backend.size();
    return { "current-db-size-bytes": sizeBytes, "current-db-size-in-use-bytes": sizeInUseBytes };
  }
}
