/**
 * One random schedule for whole replicas, with the shipped storage on simulated disks. It aims at no known bug: each
 * step is a call or a fault that the plan allows, at any replica. When a bug escapes, find the simplification that hid
 * it and remove that, instead of adding a step for the one case.
 */
import { Callers } from "./callers.ts";
import { Context, type Finding, type Watcher } from "./context.ts";
import { beginAgain } from "./disaster.ts";
import { Fleet, membersOf } from "./fleet.ts";
import { Load } from "./load.ts";
import { Overload } from "./overload.ts";
import type { Fault, PlanHint } from "./plan.ts";
import { checkHandover, checkRecovery } from "./progress.ts";
import type { Site } from "./site.ts";

/** Returns the first rule that the seed's schedule breaks, if any. */
export async function runSchedule(seed: number, watcher: Watcher = {}, hint?: PlanHint): Promise<Finding | undefined> {
  const context = new Context(seed, watcher, hint);
  const failed = (error: Error): void => context.fail("progress", `${error.stack}`);
  let isDone = false;
  context.print(JSON.stringify(context.plan));
  void play(context)
    .catch(failed)
    .then(() => {
      isDone = true;
    });
  await context.clock.run(() => isDone || context.finding !== undefined).catch(failed);
  return context.finding;
}

async function play(context: Context): Promise<void> {
  const { plan, prng } = context;
  const first = new Schedule(new Fleet(context, "first", plan.voters));
  await first.run(plan.steps);
  const { demand } = plan.scarcity;
  if (demand !== undefined) return new Overload(first.fleet, first.callers.commands, demand).run();
  if (!plan.hasDisaster) return;
  await first.takeSteps(prng.below(30));
  await new Schedule(await beginAgain(first.fleet, first.callers), first).run(30);
}

class Schedule {
  readonly fleet: Fleet;
  readonly callers: Callers;
  /** When the last pause or stall ends. Unlike the other faults, these cannot be ended early. */
  #hangsUntilMs = 0;

  constructor(fleet: Fleet, earlier?: Schedule) {
    this.fleet = fleet;
    this.callers = new Callers(fleet, earlier?.callers.commands.all);
  }

  async run(steps: number): Promise<void> {
    const { context, sites } = this.fleet;
    const { lateStep } = context.plan;
    const late = lateStep > 0 && sites.size >= 3 ? sites.get(sites.size) : undefined;
    if (late !== undefined) late.service = "retired";
    for (const site of sites.values()) site.start();
    if (context.prng.chance(0.8)) await context.clock.within(3_000, () => this.fleet.leading !== undefined);
    const { demand } = context.plan.scarcity;
    const load = demand && context.prng.chance(0.5) ? new Load(this.fleet, this.callers.commands, demand) : undefined;
    load?.start();
    await this.takeSteps(Math.min(lateStep, steps));
    if (late !== undefined) this.#startLate(late);
    await this.takeSteps(steps - lateStep);
    load?.stop();
    await this.callers.commands.checkAbandoned();
    // Pauses add up, and the time for the recovery begins only when the last fault has ended.
    await context.clock.sleep(Math.max(0, this.#hangsUntilMs - context.clock.nowMs));
    await checkRecovery(this.fleet, this.callers);
  }

  async takeSteps(count: number): Promise<void> {
    const { prng, plan, clock } = this.fleet.context;
    for (let step = 0; step < count; step++) {
      if (prng.chance(plan.faultRate)) await this.#injectFaults(prng.pick(plan.faults));
      else this.#makeCalls();
      const site = prng.pick([...this.fleet.sites.values()]);
      if (site.service === "refused" || site.run?.remains !== undefined) prng.chance(0.15) && site.repair();
      else if (site.undamaged === undefined && plan.faults.includes("damage") && prng.chance(0.08))
        site.older = site.disk.clone();
      await clock.sleep(prng.below(plan.stepMs));
    }
  }

  /** A wrong list is not combined with damage or a restore, which remove the evidence against it. */
  #startLate(site: Site): void {
    const { context, founders, ledger, name } = this.fleet;
    const { plan, prng } = context;
    const listed = [...founders, founders.length + 1].filter((id) => id === site.id || prng.chance(0.5));
    if (plan.hasWrongMembers && name === "first" && !plan.faults.includes("damage") && `${listed}` !== `${founders}`) {
      context.note("wrong members", `${site.id}: ${listed}`);
      site.wrongMembers = membersOf(listed);
      ledger.hasMetWrongMembers = true;
    }
    site.service = "wanted";
    site.start();
  }

  #makeCalls(): void {
    const {
      serving,
      context: { prng, plan },
    } = this.fleet;
    const call = prng.pick(plan.calls);
    if (serving.length === 0) return;
    do this.callers.call(call, prng.pick(serving));
    while (prng.chance(plan.burstRate));
  }

  async #injectFaults(fault: Fault): Promise<void> {
    const { context, leading } = this.fleet;
    const { prng, plan, clock } = context;
    const sites = [...this.fleet.sites.values()].filter(({ service }) => service === "wanted");
    if (sites.length === 0) return;
    const leader = sites.find(({ id }) => id === leading?.id);
    do this.#inject(fault, leader !== undefined && prng.chance(plan.leaderRate) ? leader : prng.pick(sites));
    while (prng.chance(plan.burstRate / 2));
    if ((fault === "stop" || fault === "upgrade") && leading !== undefined && clock.nowMs > this.#hangsUntilMs)
      await checkHandover(this.fleet, this.callers);
  }

  #inject(fault: Fault, site: Site): void {
    const { context, network, sites } = this.fleet;
    const { prng, plan, clock } = context;
    const ms = prng.below(plan.faultMs);
    context.note(fault, `${site.id} (${ms} ms)`);
    switch (fault) {
      case "stop":
        return site.stop();
      case "move":
        return this.fleet.move(site);
      case "crash":
        return site.crash();
      case "crashInWrite":
        return site.disk.armPowerLoss(prng.below(30));
      case "crashAll":
        for (const each of sites.values()) each.crash();
        return;
      case "upgrade":
        site.version = 2;
        return site.stop();
      case "damage":
        return site.damage();
      case "pause":
        site.run?.loop.block(ms);
        return this.#hangUntil(site.run?.loop.now() ?? 0);
      case "stallDisk":
        site.stalledUntilMs = clock.nowMs + ms;
        return this.#hangUntil(site.stalledUntilMs);
      case "isolate":
        for (const peer of sites.keys()) {
          network.cut(site.id, peer, ms);
          network.cut(peer, site.id, ms);
        }
        return;
      case "cutLink":
        return network.cut(site.id, prng.pick([...sites.keys()]), ms);
    }
  }

  #hangUntil(ms: number): void {
    this.#hangsUntilMs = Math.max(this.#hangsUntilMs, ms);
  }
}
