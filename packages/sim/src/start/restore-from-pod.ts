/** What --restore-from adds to a pod: reading the backup, which takes time and can fail, and the staged directory. */
import type { Prng, Timers } from "@quorate/base";
import type { RestorePlan, RestoreVerdict, Staged } from "@quorate/control";
import type { Cluster } from "../run/cluster.ts";
import { Roster } from "../run/roster.ts";
import { wallMsOf } from "./branch.ts";
import type { OpenedBackup } from "./launch.ts";
import type { Pod, PodCluster } from "./pod.ts";
import type { BackupLocation } from "./restore-from-backup.ts";
import { type Backup, restoredDisk } from "./restored-disk.ts";

export type RestoreSite = {
  readonly home: Cluster;
  readonly random: Prng;
  readonly backup: BackupLocation;
  /** Draws whether the pod is killed at this step, and kills it if so. */
  readonly killsAtStep: (pod: Pod) => boolean;
  /** Checks that the pod may install this plan, and returns the cluster that it then belongs to. */
  readonly install: (pod: Pod, plan: RestorePlan) => PodCluster;
};

const MAX_SKEW_MS = 1_000;
const MAX_LISTING_MS = 1_000;
const MAX_RESTORE_MS = 6_000;

export class PodRestore {
  readonly pod: Pod;
  /** Its --restore-from names a location without a backup. */
  hasOtherLocation = false;
  readonly #site: RestoreSite;
  readonly #skewMs: number;
  #staged: { readonly plan: RestorePlan; readonly data: Backup; readonly ids: Staged } | undefined;

  constructor(pod: Pod, site: RestoreSite) {
    this.pod = pod;
    this.#site = site;
    this.#skewMs = site.random.below(MAX_SKEW_MS);
    pod.openBackup = (timers) => this.#open(timers);
  }

  get isStaged(): boolean {
    return this.#staged !== undefined;
  }

  #open(timers: Pick<Timers, "after">): OpenedBackup {
    const { backup, random, home } = this.#site;
    let isOpen = true;
    const later = (maxMs: number, run: () => void): void =>
      void timers.after(random.below(maxMs), () => isOpen && run());
    return {
      random,
      wallMs: () => wallMsOf(home) + this.#skewMs,
      staged: this.#staged?.ids,
      findLatest: (done) =>
        later(MAX_LISTING_MS, () => {
          const value = this.hasOtherLocation ? undefined : backup.latest;
          const result = backup.isReachable ? { value } : { error: "it is unreachable" };
          later(MAX_LISTING_MS, () => done(result));
        }),
      stage: (plan, done) => {
        this.#staged = undefined;
        later(MAX_RESTORE_MS, () => this.#stage(plan, done));
      },
      close: (verdict, done) => {
        isOpen = false;
        this.#close(verdict, done);
      },
    };
  }

  #stage(plan: RestorePlan, done: Parameters<OpenedBackup["stage"]>[1]): void {
    const { backup, home, killsAtStep } = this.#site;
    const data = backup.isReachable && !this.hasOtherLocation ? backup.read(plan) : undefined;
    if (data === undefined) return done({ error: "it is gone" });
    const { founders, clusterId } = new Roster(home.roster.founders.length, 0, 0, plan.id);
    const ids = { planId: plan.id, memberId: founders[this.pod.slot]!.id, clusterId };
    this.#staged = { plan, data, ids };
    if (!killsAtStep(this.pod)) done({ value: ids });
  }

  #close(verdict: RestoreVerdict, done: () => void): void {
    const { install, killsAtStep } = this.#site;
    if (killsAtStep(this.pod)) return;
    if (verdict === "install") {
      const { plan, data } = this.#staged!;
      const member = this.pod.mount(install(this.pod, plan));
      member.replaceDisk(restoredDisk(member, data, plan.startRevision - data.revision));
    }
    this.#staged = undefined;
    if (!killsAtStep(this.pod)) done();
  }
}
