/**
 * Runs some behaviours beside honest neighbours, and checks the four rules of the memory budget:
 *
 * 1. What a connection makes the server hold is counted, at about its real size.
 * 2. Pressure falls on the calls that cause it.
 * 3. The operator always gets in, and nothing is refused while less than half of the memory is in use.
 * 4. No input holds the event loop, and work for a cancelled call stops.
 *
 * The load runs twice. The first time it stays until it has settled, and the second time it is cancelled as soon as
 * the server has read it. Bounds on work are in units of the probe's calibration, and never in elapsed time.
 */
import { decodeUtf8, messageOf } from "@quorate/base";
import { getPrefix } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { type Behaviour, isProposed, isStalled, MANY_MESSAGES } from "./behaviour.ts";
import { DROPPED, REFUSED } from "./load-connection.ts";
import { describeGrowth, growthOf, isMeasurable, isWithinFactorOfTwo, type Sample, sample } from "./node-account.ts";
import type { Lab } from "./node-lab.ts";
import { type CallEnding, Load } from "./node-load.ts";
import { Neighbour, named, operate } from "./node-neighbour.ts";
import { MIB, type Probe } from "./node-probe.ts";
import { WRITE_PREFIX } from "./node-requests.ts";
import { deliver, publishEvents, settle } from "./node-settle.ts";
import type { ProbeCommand, Reading } from "./probe-main.ts";

/** The rule allows 50 ms, or 5 units. Twice that allows for code that is not compiled yet, and for page faults. */
const TURN = { units: 10, minMs: 100 };
/** The CPU that the servers may spend on anything while the neighbours do their work once. */
const WAIT_UNITS = 500;
/** The CPU that may follow a cancellation, besides that of the neighbours' calls. */
const CANCEL = { units: 50, unitsPerMessage: 0.01, neighbourSteps: 20 };
/** A server ends a stalled call after about 3 s. The load stays this long at most, to see how it does that. */
const STALL_MS = 4_500;
/** V8 lets this much garbage outside the heap pile up, however small the limit is. A peak may include it. */
const GARBAGE_MIB = 64;

export type Outcome = { readonly violations: readonly string[]; readonly notes: readonly string[] };

export class Round {
  readonly #lab: Lab;
  readonly #behaviours: readonly Behaviour[];
  readonly #neighbours: Neighbour[];
  readonly #violations: string[] = [];
  readonly #notes: string[] = [];
  /** The readings before the load, in the order of the lab's probes. */
  #idle: readonly Reading[] = [];

  constructor(lab: Lab, behaviours: readonly Behaviour[]) {
    this.#lab = lab;
    this.#behaviours = behaviours;
    this.#neighbours = this.#ports.map((port) => new Neighbour(port, port === lab.target.port));
  }

  async run(): Promise<Outcome> {
    const [held, cancelled] = [new Load(this.#lab.target, "held"), new Load(this.#lab.target, "cancelled")];
    try {
      await this.#each((neighbour) => neighbour.settleIn());
      const usualMs = await this.#neighboursCpuMs();
      this.#idle = await this.#ask("restart");
      await this.#hold(held);
      await this.#cancel(cancelled, usualMs);
      await this.#checkPeaks();
      await this.#checkTurns();
    } catch (error) {
      if (await this.#checkSurvival()) this.#violations.push(`the round could not finish: ${messageOf(error)}`);
    } finally {
      for (const client of [held, cancelled, ...this.#neighbours]) client.close();
    }
    return { violations: this.#violations, notes: this.#notes };
  }

  get #ports(): number[] {
    const { port, proxyPort } = this.#lab.target;
    return this.#lab.proxy === undefined ? [port] : [port, proxyPort];
  }

  async #hold(load: Load): Promise<void> {
    const before = await sample(this.#lab);
    let isSettled = false;
    const isServed = await this.#expect(2, "the neighbour", async () => {
      isSettled = await this.#applyPressure(load);
    });
    await this.#checkRefusals(load);
    const during = await named("the report", sample(this.#lab, load.tlsConnections));
    await this.#checkLiveMemory();
    for (const port of this.#ports) await this.#expect(3, `the operator ${this.#routeOf(port)}`, () => operate(port));
    if (isServed) await this.#expect(2, "the neighbour", () => this.#outlastStalls(load));
    this.#notes.push(`refused: ${[...load.refusals].join(", ") || "nothing"}`, `endings: ${tally(load.endings)}`);
    load.close();
    await settle(this.#lab, load, () => this.#ping());
    await this.#checkEndings(load.endings);
    if (isSettled) this.#checkAccount(before, during, await sample(this.#lab));
  }

  /** Returns true if the load has settled. */
  async #applyPressure(load: Load): Promise<boolean> {
    await named("the load's connecting", load.start(this.#behaviours));
    await deliver(load, () => this.#work());
    await publishEvents(this.#lab, load, () => this.#work());
    return settle(this.#lab, load, () => this.#work());
  }

  /** Keeps the neighbours working until the server has ended stalled calls, if it may have a reason to. */
  async #outlastStalls(load: Load): Promise<void> {
    const mayEndCalls = this.#behaviours.some(isStalled) && !(await this.#isBelowHalf());
    const endMs = performance.now() + (mayEndCalls ? STALL_MS : 0);
    do {
      load.step();
      await this.#work();
    } while (performance.now() < endMs && !load.refusals.has("a response"));
    await this.#each((neighbour) => neighbour.wake());
  }

  /** @param usualMs what `#neighboursCpuMs` takes without a load. */
  async #cancel(load: Load, usualMs: number): Promise<void> {
    let spentMs = 0;
    const isServed = await this.#expect(2, "the neighbour", async () => {
      await named("the load's connecting", load.start(this.#behaviours));
      await deliver(load, () => this.#ping());
      load.cancel();
      await deliver(load, () => this.#ping());
      // A server that has stopped reading has not seen the resets of the streams.
      if (!load.isDelivered) load.close();
      spentMs = await this.#neighboursCpuMs();
    });
    if (!isServed) return;
    const allowedMs = 2 * usualMs + this.#unitMs * (CANCEL.units + CANCEL.unitsPerMessage * this.#messages);
    const text = `${spentMs.toFixed(0)} ms of CPU followed the cancellation, of ${allowedMs.toFixed(0)} allowed`;
    this.#check(4, spentMs <= allowedMs, text);
  }

  /** Lets the neighbours work once, and checks that they did not wait for much of the servers' work. */
  async #work(): Promise<void> {
    const units = (await this.#cpuMsOf(() => this.#each((neighbour) => neighbour.work()))) / this.#unitMs;
    if (units > WAIT_UNITS) throw new Error(`it waited for ${units.toFixed(0)} units of CPU, of ${WAIT_UNITS} allowed`);
  }

  #ping(): Promise<void> {
    return this.#each((neighbour) => neighbour.ping());
  }

  #neighboursCpuMs(): Promise<number> {
    return this.#cpuMsOf(async () => {
      for (let i = 0; i < CANCEL.neighbourSteps; i++) await this.#each((neighbour) => neighbour.work());
    });
  }

  #checkAccount(before: Sample, during: Sample, after: Sample): void {
    const growth = growthOf(before, during, after, this.#behaviours.some(isProposed));
    this.#check(1, !isMeasurable(growth) || isWithinFactorOfTwo(growth), describeGrowth(growth));
  }

  /** No kernel enforces the limit here, so a process counts as killed if even its live memory does not fit. */
  async #checkLiveMemory(): Promise<void> {
    const liveBytes = ({ heapBytes, bufferBytes }: Reading): number => heapBytes + bufferBytes;
    for (const [i, reading] of (await this.#ask("collect")).entries()) {
      const [{ name, limits }, idle] = [this.#lab.probes[i]!, this.#idle[i]!];
      const neededMiB =
        Math.min(reading.anonymousBytes, idle.anonymousBytes + liveBytes(reading) - liveBytes(idle)) / MIB;
      this.#check(1, neededMiB <= limits.processMiB, `the ${name} needs ${neededMiB | 0} of ${limits.processMiB} MiB`);
    }
  }

  async #checkPeaks(): Promise<void> {
    for (const [i, reading] of (await this.#ask("read")).entries()) {
      const probe = this.#lab.probes[i]!;
      const fits = reading.peakAnonymousBytes <= (probe.limits.processMiB + GARBAGE_MIB) * MIB;
      this.#check(1, fits, describePeaks(probe, reading));
    }
  }

  /** Returns true if all processes still run. */
  async #checkSurvival(): Promise<boolean> {
    const results = await Promise.allSettled(this.#lab.probes.map((probe) => named("its probe", probe.ask("read"))));
    for (const [i, result] of results.entries()) {
      if (result.status === "fulfilled") continue;
      const { log } = i === 0 ? this.#lab.member : this.#lab.proxy!;
      const cause = /FATAL ERROR.*/.exec(log)?.[0] ?? log.slice(-1_000);
      this.#check(1, false, `the ${this.#lab.probes[i]!.name} has not survived: ${messageOf(result.reason)}: ${cause}`);
    }
    return results.every(({ status }) => status === "fulfilled");
  }

  async #checkEndings(endings: readonly CallEnding[]): Promise<void> {
    const list = this.#lab.member.client.ok(KVService.range, getPrefix(WRITE_PREFIX, { keysOnly: true }));
    const written = new Set((await named("the list of writes", list)).kvs.map(({ key }) => decodeUtf8(key)));
    const executed = endings.filter((e) => e.message.includes(REFUSED) && (e.hadResponse || written.has(e.key)));
    if (executed.length > 0) this.#check(2, false, `executed calls ended as "not applied": ${tally(executed)}`);
    const idle = endings.filter(wasIdle);
    if (idle.length > 0) this.#check(2, false, `idle watches or waiting locks were ended: ${tally(idle)}`);
  }

  async #checkRefusals(load: Load): Promise<void> {
    // The refusals are read first, so that the peaks cover the moment of each of them.
    const refused = [...load.refusals].join(", ");
    const readings = await this.#ask("read");
    const peaks = readings.map((reading, i) => describePeaks(this.#lab.probes[i]!, reading)).join(", and ");
    this.#check(3, refused === "" || !(await this.#isBelowHalf()), `${refused || "nothing"} refused, while ${peaks}`);
  }

  async #checkTurns(): Promise<void> {
    for (const [i, { longestTurnMs, unitMs }] of (await this.#ask("read")).entries()) {
      const allowedMs = Math.max(TURN.minMs, TURN.units * unitMs);
      const text = `took ${longestTurnMs.toFixed(0)} ms of CPU, of ${allowedMs.toFixed(0)} allowed`;
      this.#check(4, longestTurnMs <= allowedMs, `the longest turn of the ${this.#lab.probes[i]!.name} ${text}`);
    }
  }

  /** True if no process has used half of either limit since the load began. The proxy passes on refusals. */
  async #isBelowHalf(): Promise<boolean> {
    return (await this.#ask("read")).every(({ peakAnonymousBytes, peakHeapBytes }, i) => {
      const { processMiB, heapMiB } = this.#lab.probes[i]!.limits;
      return peakAnonymousBytes < (processMiB * MIB) / 2 && peakHeapBytes < (heapMiB * MIB) / 2;
    });
  }

  #check(rule: number, holds: boolean, text: string): void {
    (holds ? this.#notes : this.#violations).push(`rule ${rule}: ${text}`);
  }

  /** Returns true if `work` succeeds. If it fails because a process has exited, that ends the round. */
  async #expect(rule: number, who: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      await this.#ask("read");
      this.#check(rule, false, `${who}: ${messageOf(error)}`);
      return false;
    }
  }

  async #each(work: (neighbour: Neighbour) => Promise<void>): Promise<void> {
    for (const [i, neighbour] of this.#neighbours.entries())
      await work(neighbour).catch((error: unknown) => {
        throw new Error(`${messageOf(error)} (${this.#routeOf(this.#ports[i]!)})`);
      });
  }

  #routeOf(port: number): string {
    return port === this.#lab.target.port ? "at the member" : "through the proxy";
  }

  async #cpuMsOf(work: () => Promise<void>): Promise<number> {
    const cpuMs = async (): Promise<number> => (await this.#ask("read")).reduce((sum, { cpuMs: ms }) => sum + ms, 0);
    const startMs = await cpuMs();
    await work();
    return (await cpuMs()) - startMs;
  }

  #ask(command: ProbeCommand): Promise<Reading[]> {
    return named("a probe", Promise.all(this.#lab.probes.map((probe) => probe.ask(command))));
  }

  /** A fast machine gets no tighter bounds, because its kernel and disk need not be faster too. */
  get #unitMs(): number {
    return Math.max(TURN.minMs / TURN.units, this.#idle[0]!.unitMs);
  }

  get #messages(): number {
    const messagesOf = ({ front, connections, callsEach, request }: Behaviour): number =>
      connections * (1 + callsEach * (request === "many messages" && !front.startsWith("kv") ? MANY_MESSAGES : 1));
    return this.#behaviours.reduce((sum, behaviour) => sum + messagesOf(behaviour), 0);
  }
}

/**
 * True if the call was a created watch or a waiting lock with nothing to read. A lock has no response that tells a
 * refusal from an ending, so only the message for stalled calls counts there.
 */
function wasIdle({ behaviour: { method, reader, request }, hadResponse, message }: CallEnding): boolean {
  if (reader !== "prompt" || request === "none" || request === "partial") return false;
  return method === "lock" ? message.includes(DROPPED) : method === "idle watch" && hadResponse;
}

function describePeaks({ name, limits }: Probe, { peakAnonymousBytes, peakHeapBytes }: Reading): string {
  const [process, heap] = [peakAnonymousBytes, peakHeapBytes].map((bytes) => Math.ceil(bytes / MIB));
  return `the ${name} used at most ${process} of ${limits.processMiB} MiB, with ${heap} of ${limits.heapMiB} of heap`;
}

function tally(endings: readonly CallEnding[]): string {
  const groups = Map.groupBy(
    endings,
    ({ behaviour, message }) => `${behaviour.method}: ${message.slice(0, 90) || "OK"}`,
  );
  return [...groups].map(([text, { length }]) => `${length} x ${text.trim()}`).join("; ") || "none";
}
