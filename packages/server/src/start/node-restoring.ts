/** Runs the protocol by which members agree on --restore-from (`RestoreAgreement`) on real ports, files and backups. */
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { idToHex, messageOf } from "@quorate/base";
import {
  type Admission,
  type JoinRuntime,
  RestoreAgreement,
  type RestoreDeps,
  type RestoreOutcome,
  type RestorePlan,
  type RestoreSteps,
  type RestoreVerdict,
  requireBackup,
  restoreOrJoin,
  type Staged,
} from "@quorate/control";
import { nodeTimers } from "@quorate/http";
import type { DataDir } from "@quorate/storage";
import type { Config, RestoreConfig } from "../config/config.ts";
import { Staging } from "../data-dir/node-restore-staging.ts";
import type { BackupCall, BackupPort } from "./backup-port.ts";
import type { ClusterPlan } from "./initial-cluster.ts";
import { type JoiningDeps, joinWith, servingPeers, withJoinRuntime } from "./node-joining.ts";

export type RestoringDeps = JoiningDeps & {
  readonly backups: BackupPort;
  /** Set if the data directory forbids an empty cluster, as --restore-required does. */
  readonly whyNotEmpty: string | undefined;
};
type Options = Config & { readonly restore: RestoreConfig };

/**
 * Restores the backup, unless the initial members agree that this one bootstraps or joins instead.
 * @throws StartError
 */
export function runRestoreFrom(
  options: Options,
  founders: ClusterPlan,
  dir: DataDir,
  deps: RestoringDeps,
): Promise<RestoreOutcome> {
  const { join: remote } = options;
  const agree = (runtime?: JoinRuntime): Promise<RestoreVerdict> =>
    new Restoring(options, dir, deps).run(founders, runtime);
  if (remote === undefined)
    return new Promise((end, failed) => restoreOrJoin({ agree: (done) => void agree().then(done).catch(failed) }, end));
  return withJoinRuntime(remote, deps, (runtime) => {
    const admit = (guarded: JoinRuntime): Promise<Admission> =>
      joinWith({ ...options, join: remote }, { ...runtime, ...guarded }, deps);
    return new Promise((end, failed) => {
      const steps: RestoreSteps = {
        agree: (done) => void agree(runtime).then(done).catch(failed),
        join: { runtime, run: (guarded, done) => void admit(guarded).then(done, failed) },
      };
      restoreOrJoin(steps, end);
    });
  });
}

class Restoring {
  readonly #options: Options;
  readonly #deps: RestoringDeps;
  readonly #staging: Staging;
  readonly #ending = new AbortController();
  readonly #call: BackupCall;
  /** Resolves when the latest backup listing or restore has ended. It never rejects. */
  #work: Promise<void> = Promise.resolve();
  #hasFoundNoBackup = false;

  constructor(options: Options, dir: DataDir, deps: RestoringDeps) {
    this.#options = options;
    this.#deps = deps;
    this.#staging = new Staging(dir);
    this.#call = { signal: this.#ending.signal, logger: deps.logger };
  }

  async run(founders: ClusterPlan, runtime: JoinRuntime | undefined): Promise<RestoreVerdict> {
    const { logger } = this.#deps;
    const agreement = new RestoreAgreement(this.#depsOf(founders, runtime));
    const verdict = await servingPeers(
      this.#options,
      this.#deps,
      { id: founders.id, serve: (path) => agreement.serve(path) },
      () => new Promise<RestoreVerdict>((done) => agreement.decide(done)),
    );
    this.#ending.abort();
    await this.#work;
    const { staged } = this.#staging;
    if (verdict !== "install") {
      await this.#staging.remove();
      if (verdict === "bootstrap") this.#logBootstrap();
      return verdict;
    }
    await this.#staging.install();
    logger.warn("restored this member from the backup", {
      "restore-from": this.#location,
      "cluster-id": idToHex(staged?.clusterId ?? 0n),
    });
    return verdict;
  }

  #logBootstrap(): void {
    const { logger } = this.#deps;
    const fields = { "restore-from": this.#location };
    if (!this.#hasFoundNoBackup) return logger.info("starting without a restore", fields);
    const advice = "unless this cluster is new, check the location; --restore-required prevents such a start";
    logger.warn("found no backup: starting an empty cluster", { ...fields, advice });
  }

  get #location(): string {
    return this.#options.restore.location;
  }

  #depsOf({ id, clusterId, members }: ClusterPlan, runtime: JoinRuntime | undefined): RestoreDeps {
    const { client, logger, onWaiting, whyNotEmpty } = this.#deps;
    const isRequired = this.#options.restore.isRequired === true || whyNotEmpty !== undefined;
    const findLatest: RestoreDeps["findLatest"] = (done) => this.#start(this.#findLatest(), done);
    return {
      ...{ id, clusterId, members, logger, onWaiting, get: client.get, call: runtime?.call },
      now: () => performance.now(),
      wallMs: Date.now,
      timers: nodeTimers,
      random: { below: (bound) => randomInt(bound) },
      staged: this.#staging.staged,
      findLatest: isRequired ? requireBackup(findLatest, whyNotEmpty) : findLatest,
      stage: (plan, done) => this.#start(this.#stage(plan), done),
    };
  }

  #findLatest(): ReturnType<BackupPort["findLatest"]> {
    return this.#staging.inWorkFolder(async (tempDir) => {
      const point = await this.#deps.backups.findLatest({ ...this.#options.restore, tempDir }, this.#call);
      this.#hasFoundNoBackup = point === undefined;
      return point;
    });
  }

  async #stage(plan: RestorePlan): Promise<Staged> {
    const { name, initialCluster, initialClusterToken, initialAdvertisePeerUrls, restore } = this.#options;
    const token = `${initialClusterToken}/${plan.id}`;
    const cluster = { name, initialCluster, initialClusterToken: token, initialAdvertisePeerUrls };
    this.#deps.logger.warn("all initial members are empty: restoring the backup", {
      "restore-from": this.#location,
      history: plan.history,
      revision: plan.revision,
      "start-revision": plan.startRevision,
    });
    await this.#staging.discardStaged();
    return this.#staging.inWorkFolder(async (tempDir) => {
      const dataDir = join(tempDir, "restored");
      const made = await this.#deps.backups.restore({ ...restore, tempDir, dataDir, plan, cluster }, this.#call);
      const staged = { planId: plan.id, memberId: made.id, clusterId: made.clusterId };
      await this.#staging.stage(dataDir, staged);
      return staged;
    });
  }

  #start<T>(work: Promise<T>, done: (result: { value: T } | { error: string }) => void): void {
    this.#work = work.then(
      (value) => done({ value }),
      (error: unknown) => done({ error: messageOf(error) }),
    );
  }
}
