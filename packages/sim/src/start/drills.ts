/**
 * The second half of the fault `restoreFrom`: copies of a cluster are started for drills and share its backup, while
 * writers restart, clocks differ, and real disasters happen. Checks rule C34: a backup belongs to one cluster.
 */
import type { Prng } from "@quorate/base";
import { chooseForRestore, sourceOf } from "@quorate/control";
import { RuleBroken } from "../check/raft/raft-rule-broken.ts";
import { between, shuffled } from "../plan/draw.ts";
import { CheckedLocation } from "./drills-location.ts";
import { type DrillCluster, type DrillHistory, DrillWriter, WRITE_INTERVAL_MS } from "./drills-writer.ts";

const EVENTS = 40;
const SKEWS_MS = [-3_600_000, -120_000, 0, 120_000, 3_600_000];
/** A writer gets a lock and saves within this many write intervals, and then leaves no room for a late upload. */
const SETTLE_STEPS = 20;

export type DrillCounts = Record<"drills" | "disasters" | "doubts" | "takeOvers", number>;

/** @throws RuleBroken */
export function runDrills(random: Prng): DrillCounts {
  const site = new DrillSite(random);
  for (let i = 0; i < EVENTS; i++) site.drawEvent();
  site.settle();
  return site.counts;
}

class DrillSite {
  readonly counts: DrillCounts = { drills: 0, disasters: 0, doubts: 0, takeOvers: 0 };
  readonly #random: Prng;
  readonly #doClocksAgree: boolean;
  readonly #location: CheckedLocation;
  readonly #clusters: DrillCluster[] = [];
  readonly #writers: DrillWriter[] = [];
  #production: DrillCluster;
  /** The manifest keeps the last --take-over and --restore-history, and drills copy it. */
  #takeOver: string | undefined;
  #restoreHistory: string | undefined;

  constructor(random: Prng) {
    this.#random = random;
    this.#doClocksAgree = random.chance(0.5);
    this.#location = new CheckedLocation(random, this.#doClocksAgree);
    this.#production = this.#newCluster({ revision: 1, hasStartedEmpty: true });
    this.#location.add(this.#production, undefined);
    this.#addWriters(this.#production);
    this.settle();
  }

  drawEvent(): void {
    const random = this.#random;
    const [writer, cluster] = [random.pick(this.#writers), random.pick(this.#clusters)];
    random.pick([
      () => this.#drill(),
      () => this.#disaster(),
      () => this.settle(),
      () => writer.start(),
      () => writer.stop(random.chance(0.5)),
      () => this.#stopProductionWriters(),
      // A cluster has an outage, or the volumes of a lost one come back.
      () => {
        cluster.isUp = !cluster.isUp;
      },
    ])();
    this.#run(random.pick([0, 1, 3, 15]));
  }

  /** Lets production run, and does what an alert asks for. Its history must then be the default. */
  settle(): void {
    const production = this.#production;
    production.isUp = true;
    for (const writer of this.#productionWriters) writer.start();
    this.#run(SETTLE_STEPS);
    if (this.#default()?.cluster === production) return;
    this.#giveToProduction();
    if (this.#default()?.cluster !== production)
      throw new RuleBroken("C34 doubt stays", "--take-over does not end the doubt");
  }

  get #productionWriters(): DrillWriter[] {
    return this.#writers.filter(({ cluster }) => cluster === this.#production);
  }

  #stopProductionWriters(): void {
    for (const writer of this.#productionWriters) writer.stop(this.#random.chance(0.5));
  }

  #giveToProduction(): void {
    const writer = this.#productionWriters[0]!;
    this.counts.takeOvers++;
    this.#location.chosen = this.#production;
    writer.stop(false);
    writer.takeOver = this.#takeOver = this.#location.histories[0]!.history;
    writer.start();
    writer.step();
    this.#run(SETTLE_STEPS);
  }

  /** Returns the history that a restore without a flag follows, or undefined in doubt. */
  #default(name?: string): DrillHistory | undefined {
    const choice = chooseForRestore(this.#location.histories, name);
    const chosen = choice.kind === "chosen" ? choice.ancestry[0] : undefined;
    if (chosen !== undefined && name === undefined) this.#location.checkAlone(chosen, "C34 wrong default");
    return chosen;
  }

  /** A drill restores whatever is current, which may be another drill. */
  #drill(): void {
    const history = this.#default() ?? this.#default(this.#random.pick(this.#location.histories).history);
    if (history === undefined) return;
    this.counts.drills++;
    this.#addWriters(this.#restore(history));
  }

  #disaster(): void {
    const [lost, writers] = [this.#production, this.#productionWriters];
    const { histories } = this.#location;
    lost.isUp = false;
    this.#run(this.#random.pick([0, 0, 10]));
    let history = this.#default();
    if (history === undefined) {
      this.counts.doubts++;
      this.#restoreHistory = histories.find(({ cluster }) => cluster === lost)?.history;
      history = this.#default(this.#restoreHistory);
    } else if ((this.#default(this.#restoreHistory) ?? history) !== history)
      throw new RuleBroken(
        "C34 stale flag",
        `--restore-history ${this.#restoreHistory} passes over ${history.history}`,
      );
    if (history === undefined) return;
    this.counts.disasters++;
    this.#production = this.#restore(history);
    if (this.#random.chance(0.5)) this.#addWriters(this.#production);
    else for (const writer of writers) writer.cluster = this.#production;
    if (this.#random.chance(0.5)) this.#checkRecovery();
  }

  /** If no other cluster runs and the backup was not in doubt, the restored one gets it without a flag. */
  #checkRecovery(): void {
    const production = this.#production;
    for (const cluster of this.#clusters) cluster.isUp = false;
    const others = this.#writers.filter(
      ({ cluster }) => cluster !== production && cluster !== this.#default()?.cluster,
    );
    for (const writer of others) writer.stop(true);
    const wasClear = this.#default() !== undefined && this.#location.histories.every((one) => one.lastRevision > 0);
    const wasCurrent = this.#default()?.history === production.source?.history;
    production.isUp = true;
    for (const writer of this.#productionWriters) writer.start();
    this.#run(SETTLE_STEPS);
    if (wasClear && wasCurrent && this.#default()?.cluster !== production)
      throw new RuleBroken("C34 not saved", "a recovery from a real disaster needs a flag");
  }

  #restore({ history, cluster: original, lastRevision: revision }: DrillHistory): DrillCluster {
    const copiedMs = this.#location.nowMs + this.#drawSkew();
    const source = sourceOf(history, this.#location.histories, copiedMs);
    const copy = this.#newCluster({ revision, hasStartedEmpty: false, copiedMs, source });
    this.#location.copied(copy, original);
    return copy;
  }

  /** Half of the clusters share their ID and their peer URLs. */
  #newCluster(begun: Pick<DrillCluster, "revision" | "hasStartedEmpty" | "copiedMs" | "source">): DrillCluster {
    const historyId = BigInt(this.#clusters.length + 1);
    const clusterId = this.#random.pick([1n, historyId]);
    const ids = { historyId, clusterId, peerUrls: [`http://${clusterId}`] };
    const cluster = { ...begun, ...ids, isUp: true, isIdle: this.#random.chance(0.5) };
    this.#clusters.push(cluster);
    return cluster;
  }

  /** A second writer is a standby. */
  #addWriters(cluster: DrillCluster): void {
    const skewMs = this.#drawSkew();
    for (let left = between(this.#random, 1, 2); left > 0; left--) {
      const writer = new DrillWriter(this.#location, cluster, skewMs);
      writer.takeOver = this.#takeOver;
      if (this.#random.chance(0.8)) writer.start();
      this.#writers.push(writer);
    }
  }

  #drawSkew(): number {
    return this.#doClocksAgree ? 0 : this.#random.pick(SKEWS_MS);
  }

  #run(steps: number): void {
    for (let step = 0; step < steps; step++) {
      this.#location.nowMs += WRITE_INTERVAL_MS;
      for (const cluster of this.#clusters) if (cluster.isUp && !cluster.isIdle) cluster.revision++;
      for (const writer of shuffled(this.#random, this.#writers)) writer.step();
      this.#default();
    }
  }
}
