/**
 * The table of all kinds of faults. Each has the cluster size that it needs, its JSON fields, how it is drawn and how
 * it is described. The caller chooses its time, and nemesis.ts injects it.
 */
import type { Prng } from "@quorate/base";
import { duration } from "../trace/describe-time.ts";
import { between, logBetween } from "./draw.ts";
import { type Check, flag, list, number, oneOf, record, text, whole } from "./json-checks.ts";
import {
  BACKEND_DAMAGES,
  CURRENT_VERSION,
  electionMs,
  type Fault,
  type FaultKind,
  type SimOptions,
  SLOW_CAUSES,
  type Slot,
  type SlowCause,
  slotsOf,
  type Target,
} from "./plan.ts";

type Need = {
  /** The minimum number of initial voters. */
  readonly voters: number;
  /** Free slots. */
  readonly spares: number;
};

type FaultOf<K extends FaultKind> = Extract<Fault, { readonly kind: K }>;
type Details<K extends FaultKind> = Omit<FaultOf<K>, "kind" | "atMs">;
type Draw = { readonly prng: Prng; readonly options: SimOptions; readonly target: Target };

type Rules<K extends FaultKind> = {
  readonly needs: Need;
  readonly fields: { readonly [F in keyof Details<K>]-?: Check };
  readonly draw: (draw: Draw) => Details<K>;
  readonly describe: (fault: FaultOf<K>) => string;
};

const ANY: Need = { voters: 1, spares: 0 };
const PAIR: Need = { voters: 2, spares: 0 };
const TRIO: Need = { voters: 3, spares: 0 };
const SPARE: Need = { voters: 1, spares: 1 };

const target = record({ who: oneOf(["slot", "leader", "follower", "replica"]), nth: whole });
const LOSSES = ["kill", "power", "power"] as const;
const ERRORS = ["EIO", "ENOSPC", "short"] as const;
const DAMAGES = ["bitrot", "latent", "misdirected"] as const;
/** Some of these fit no cluster, and some only one that was upgraded. */
const CLAIMS = ["same", "same", "same", "unset", "unset", "3.4.0", "3.5.0", "3.6.0", "3.7.0", "3.8.0"];
const DISK_LEVELS = ["low", "full", "exhausted"] as const;
const REPLACEMENTS = ["sameUrl", "sameUrl", "newUrl", "duplicate"] as const;
const WAYS = ["from", "from", "to", "all"] as const;
const FORGOTTEN_PERCENT = [20, 50, 100] as const;
const ONE_WAY = 0.3;

const FAULTS: { readonly [K in FaultKind]: Rules<K> } = {
  crash: {
    needs: ANY,
    fields: { target, loss: oneOf(LOSSES), downMs: whole },
    draw: (d) => ({ target: d.target, loss: d.prng.pick(LOSSES), downMs: logBetween(d.prng, 10, 10_000) }),
    describe: (f) => `${describeTarget(f.target)} ${f.loss === "power" ? "loses power" : "is killed"}${back(f.downMs)}`,
  },
  crashInDisk: {
    needs: ANY,
    fields: { target, operations: whole, downMs: whole },
    draw: ({ prng, target }) => ({
      target,
      operations: logBetween(prng, 1, 100),
      downMs: logBetween(prng, 10, 5_000),
    }),
    describe: (f) =>
      `${describeTarget(f.target)} loses power in disk operation ${f.operations} from now${back(f.downMs)}`,
  },
  pause: {
    needs: ANY,
    fields: { target, ms: whole },
    draw: ({ prng, target, options }) => ({ target, ms: logBetween(prng, 10, 12 * electionMs(options)) }),
    describe: (f) => `${describeTarget(f.target)} stands still${lasting(f.ms)}`,
  },
  clockJump: {
    needs: ANY,
    fields: { target, jumpMs: number },
    draw: ({ prng, target }) => ({ target, jumpMs: logBetween(prng, 1_000, 60_000) }),
    describe: (f) => `the clock of ${describeTarget(f.target)} jumps by ${duration(f.jumpMs)}`,
  },
  partition: {
    needs: PAIR,
    fields: { side: list(whole), oneWay: flag, ms: whole },
    draw: ({ prng, options }) => ({
      side: drawSide(prng, options),
      oneWay: prng.chance(ONE_WAY),
      ms: logBetween(prng, 50, 10_000),
    }),
    describe: (f) => `${f.side.map(name).join(", ")} cut off${f.oneWay ? ", one way" : ""}${lasting(f.ms)}`,
  },
  isolate: {
    needs: PAIR,
    fields: { target, oneWay: flag, ms: whole },
    draw: ({ prng, target }) => ({ target, oneWay: prng.chance(ONE_WAY), ms: logBetween(prng, 50, 10_000) }),
    describe: (f) => `${describeTarget(f.target)} alone${f.oneWay ? ", one way" : ""}${lasting(f.ms)}`,
  },
  refuse: {
    needs: PAIR,
    fields: { target, ms: whole },
    draw: ({ prng, target }) => ({ target, ms: logBetween(prng, 50, 10_000) }),
    describe: (f) => `${describeTarget(f.target)} refuses connections of its peers${lasting(f.ms)}`,
  },
  clog: {
    needs: PAIR,
    fields: { from: whole, to: whole, ms: whole },
    draw: ({ prng, options }) => ({ ...drawPair(prng, options), ms: logBetween(prng, 50, 5_000) }),
    describe: (f) => `messages from ${name(f.from)} to ${name(f.to)} pile up${lasting(f.ms)}`,
  },
  dropLarge: {
    needs: PAIR,
    fields: { target, way: oneOf(WAYS), maxBytes: whole, ms: whole },
    draw: (d) => ({
      target: mostlyLeader(d),
      way: d.prng.pick(WAYS),
      // Simulated values are small, and a heartbeat has up to 70 bytes.
      maxBytes: logBetween(d.prng, 80, 400),
      ms: between(d.prng, 1_000, 12_000 + 8 * electionMs(d.options)),
    }),
    describe: (f) => {
      const where = f.way === "all" ? "between all members" : `${f.way} ${describeTarget(f.target)}`;
      return `messages over ${f.maxBytes} bytes ${where} are lost${lasting(f.ms)}`;
    },
  },
  reset: {
    needs: PAIR,
    fields: { from: whole, to: whole },
    draw: ({ prng, options }) => drawPair(prng, options),
    describe: (f) => `the stream from ${name(f.from)} to ${name(f.to)} breaks`,
  },
  resetClients: {
    needs: ANY,
    fields: { target },
    draw: ({ target }) => ({ target }),
    describe: (f) => `the clients of ${describeTarget(f.target)} lose their connections`,
  },
  forget: {
    needs: PAIR,
    fields: { target, percent: whole },
    draw: ({ prng, target }) => ({ target, percent: prng.pick(FORGOTTEN_PERCENT) }),
    describe: (f) => `${f.percent}% of the peer connections of ${describeTarget(f.target)} are forgotten`,
  },
  forgetClients: {
    needs: ANY,
    fields: { percent: whole },
    draw: ({ prng }) => ({ percent: prng.pick(FORGOTTEN_PERCENT) }),
    describe: (f) => `${f.percent}% of the clients' connections are forgotten`,
  },
  diskStall: {
    needs: ANY,
    fields: { target, ms: whole },
    draw: ({ prng, target }) => ({ target, ms: logBetween(prng, 5, 5_000) }),
    describe: (f) => `the disk of ${describeTarget(f.target)} stalls${lasting(f.ms)}`,
  },
  diskError: {
    needs: ANY,
    fields: { target, what: oneOf(ERRORS), operations: whole },
    draw: ({ prng, target }) => ({ target, what: prng.pick(ERRORS), operations: logBetween(prng, 1, 100) }),
    describe: (f) => `${f.what} from the disk of ${describeTarget(f.target)}, in operation ${f.operations} from now`,
  },
  diskFull: {
    needs: ANY,
    fields: { target, count: whole, level: oneOf(DISK_LEVELS), ms: whole },
    draw: ({ prng, target, options }) => ({
      target,
      count: prng.chance(0.5) ? 1 : between(prng, 1, options.voters),
      level: prng.pick(DISK_LEVELS),
      ms: between(prng, 500, 10_000),
    }),
    describe: (f) => `the disks of ${describeTarget(f.target)} and ${f.count - 1} more are ${f.level}${lasting(f.ms)}`,
  },
  diverge: {
    needs: PAIR,
    fields: { target, row: whole },
    draw: ({ prng, target }) => ({ target, row: prng.below(10_000) }),
    describe: (f) => `a stored row of ${describeTarget(f.target)} changes silently`,
  },
  damageBackend: {
    needs: PAIR,
    fields: { target, found: oneOf(BACKEND_DAMAGES) },
    draw: ({ prng, target }) => ({ target, found: prng.pick(BACKEND_DAMAGES) }),
    describe: (f) => `the backend of ${describeTarget(f.target)} is damaged, which the next ${f.found} finds`,
  },
  damage: {
    // The remaining members must be a quorum if a whole directory is lost.
    needs: { voters: 3, spares: 0 },
    fields: { target, what: oneOf(DAMAGES), downMs: whole },
    draw: ({ prng, target }) => ({ target, what: prng.pick(DAMAGES), downMs: logBetween(prng, 100, 5_000) }),
    describe: (f) => `${f.what} on the disk of ${describeTarget(f.target)}${back(f.downMs)}`,
  },
  wipe: {
    needs: { voters: 3, spares: 1 },
    fields: { target, downMs: whole },
    draw: ({ prng, target }) => ({ target, downMs: logBetween(prng, 100, 5_000) }),
    describe: (f) => `${describeTarget(f.target)} loses its directory${back(f.downMs)}`,
  },
  oldCopy: {
    needs: SPARE,
    fields: { target, downMs: whole },
    draw: ({ prng, target }) => ({ target, downMs: logBetween(prng, 100, 5_000) }),
    describe: (f) => `${describeTarget(f.target)} gets an old copy of its directory${back(f.downMs)}`,
  },
  defragment: {
    needs: ANY,
    fields: { target },
    draw: ({ target }) => ({ target }),
    describe: (f) => `${describeTarget(f.target)} defragments`,
  },
  transfer: {
    needs: PAIR,
    fields: { nth: whole },
    draw: ({ prng }) => ({ nth: prng.below(9) }),
    describe: () => "the leader hands over",
  },
  addMember: {
    needs: SPARE,
    fields: { isLearner: flag },
    draw: ({ prng }) => ({ isLearner: prng.chance(0.6) }),
    describe: (f) => `a ${f.isLearner ? "learner" : "voter"} is added`,
  },
  promote: { needs: SPARE, fields: {}, draw: () => ({}), describe: () => "a learner is promoted" },
  removeMember: {
    needs: PAIR,
    fields: { target },
    draw: ({ target }) => ({ target }),
    describe: (f) => `${describeTarget(f.target)} is removed`,
  },
  replace: {
    needs: { voters: 3, spares: 0 },
    fields: { target, what: oneOf(REPLACEMENTS), kills: whole },
    draw: ({ prng, target }) => ({ target, what: prng.pick(REPLACEMENTS), kills: prng.below(4) }),
    describe: (f) => `--join --replace for ${describeTarget(f.target)} (${f.what}), killed ${f.kills} times`,
  },
  scale: {
    needs: TRIO,
    fields: { size: whole, kills: whole },
    draw: ({ prng, options }) => ({ size: between(prng, 1, Math.max(1, options.voters - 1)), kills: prng.below(4) }),
    describe: (f) => `the cluster shrinks to ${f.size} and grows again, with each join killed ${f.kills} times`,
  },
  restart: {
    needs: ANY,
    fields: { target, claim: text, downMs: whole },
    draw: ({ prng, target }) => ({ target, claim: prng.pick(CLAIMS), downMs: logBetween(prng, 10, 3_000) }),
    describe: (f) => `${describeTarget(f.target)} stops gracefully${back(f.downMs)}, --advertise-version ${f.claim}`,
  },
  forceNewCluster: {
    needs: ANY,
    fields: { target },
    draw: ({ target }) => ({ target }),
    describe: (f) => `a copy of ${describeTarget(f.target)} forces a new cluster`,
  },
  emptyStart: {
    needs: ANY,
    fields: { hasIds: flag },
    draw: ({ prng }) => ({ hasIds: prng.chance(0.7) }),
    describe: (f) =>
      `all members start empty, then copies of their disks return${f.hasIds ? "" : " without history IDs"}`,
  },
  restore: {
    needs: ANY,
    fields: { keepsRevisions: flag },
    draw: ({ prng }) => ({ keepsRevisions: prng.pick([true, true, false]) }),
    describe: (f) => `a cluster is restored under running clients${f.keepsRevisions ? ", with --keep-revisions" : ""}`,
  },
  restoreFrom: {
    needs: ANY,
    fields: { disasters: whole },
    draw: ({ prng }) => ({ disasters: between(prng, 1, 3) }),
    describe: (f) => `a cluster with --restore-from loses all its volumes ${f.disasters} times`,
  },
  move: {
    needs: PAIR,
    fields: { target, reusedBy: whole, downMs: whole, ms: whole },
    draw: ({ prng, target, options }) => ({
      target,
      reusedBy: prng.below(slotsOf(options)),
      downMs: logBetween(prng, 100, 10_000),
      ms: logBetween(prng, 1_000, 30_000),
    }),
    describe: (f) =>
      `${describeTarget(f.target)} moves, and its old address is cached for ${duration(f.ms)}${back(f.downMs)}`,
  },
  firstStart: {
    needs: PAIR,
    fields: { cacheMs: whole },
    draw: ({ prng }) => ({ cacheMs: logBetween(prng, 1_000, 15_000) }),
    describe: (f) =>
      `a cluster starts with --join and loses volumes, while names are cached for ${duration(f.cacheMs)}`,
  },
  upgrade: {
    needs: ANY,
    fields: { target, version: text },
    draw: ({ prng, target, options }) => {
      const old = options.member.versions.flatMap((version, slot) => (version === CURRENT_VERSION ? [] : [slot]));
      const nth = old.length === 0 ? target.nth : prng.pick(old);
      return { target: { who: "slot", nth }, version: CURRENT_VERSION };
    },
    describe: (f) => `${describeTarget(f.target)} starts with version ${f.version} next time`,
  },
  slowDisk: {
    needs: TRIO,
    fields: { target, delayMs: whole },
    draw: (d) => ({ target: mostlyLeader(d), delayMs: drawDelay(d) }),
    describe: (f) => `${describeTarget(f.target)} ${slow("disk", f.delayMs)}`,
  },
  starve: {
    needs: TRIO,
    fields: { target, delayMs: whole },
    draw: (d) => ({ target: mostlyLeader(d), delayMs: drawDelay(d) }),
    describe: (f) => `${describeTarget(f.target)} ${slow("cpu", f.delayMs)}`,
  },
  slowAll: {
    needs: TRIO,
    fields: { cause: oneOf(SLOW_CAUSES), delayMs: whole },
    draw: (d) => ({ cause: d.prng.pick(SLOW_CAUSES), delayMs: drawDelay(d) }),
    describe: (f) => `every member ${slow(f.cause, f.delayMs)}`,
  },
  slowLeaders: {
    needs: TRIO,
    fields: { cause: oneOf(SLOW_CAUSES), delayMs: whole },
    draw: (d) => ({ cause: d.prng.pick(SLOW_CAUSES), delayMs: drawDelay(d) }),
    describe: (f) => `whoever leads ${slow(f.cause, f.delayMs)}`,
  },
  cutLink: {
    needs: TRIO,
    fields: { target, peer: whole, oneWay: flag },
    draw: ({ prng, target, options }) => ({ target, peer: prng.below(options.voters), oneWay: prng.chance(ONE_WAY) }),
    describe: (f) =>
      `the link from ${describeTarget(f.target)} to its peer no. ${f.peer + 1} stays cut${f.oneWay ? ", one way" : ""}`,
  },
  star: {
    needs: TRIO,
    fields: { target },
    draw: ({ target }) => ({ target }),
    describe: (f) => `all links stay cut except those of ${describeTarget(f.target)}`,
  },
};

export const FAULT_KINDS: readonly FaultKind[] = Object.keys(FAULTS) as FaultKind[];

export function needsOf(kind: FaultKind): Need {
  return FAULTS[kind].needs;
}

export function drawFault(prng: Prng, kind: FaultKind, atMs: number, options: SimOptions): Fault {
  const details = FAULTS[kind].draw({ prng, options, target: drawTarget(prng, options) });
  return { atMs, kind, ...details } as Fault;
}

/** Describes a fault in one line. The target is symbolic ("the leader"); the trace shows which member was hit. */
export function describeFault(fault: Fault): string {
  return (FAULTS[fault.kind].describe as (fault: Fault) => string)(fault);
}

/** Validates a JSON value as a fault. */
export const fault: Check = (value, path) => {
  const kind = (value as { kind?: unknown } | null)?.kind;
  oneOf(FAULT_KINDS)(kind, `${path}.kind`);
  record({ kind: text, atMs: whole, ...FAULTS[kind as FaultKind].fields })(value, path);
};

/** Any member, with a bias towards the leader, where faults do most harm. */
function drawTarget(prng: Prng, options: SimOptions): Target {
  const nth = prng.below(slotsOf(options));
  return { who: prng.pick(["leader", "leader", "follower", "slot", "slot"]), nth };
}

function mostlyLeader({ prng, target }: Draw): Target {
  return prng.chance(0.5) ? { ...target, who: "leader" } : target;
}

/** Far slower than a healthy member, yet too fast to cause an election. */
function drawDelay({ prng }: Draw): number {
  return between(prng, 300, 400);
}

/** Two different slots, unless the cluster has only one. */
function drawPair(prng: Prng, options: SimOptions): { readonly from: Slot; readonly to: Slot } {
  const slots = slotsOf(options);
  const from = prng.below(slots);
  const step = slots < 2 ? 0 : 1 + prng.below(slots - 1);
  return { from, to: (from + step) % slots };
}

/** A sorted, non-empty subset of the slots. It has all of them only if there is just one. */
function drawSide(prng: Prng, options: SimOptions): Slot[] {
  const rest = Array.from({ length: slotsOf(options) }, (_, slot) => slot);
  const size = between(prng, 1, Math.max(1, rest.length - 1));
  const side = Array.from({ length: size }, () => rest.splice(prng.below(rest.length), 1)[0]!);
  return side.sort((a, b) => a - b);
}

function name(slot: Slot): string {
  return `m${slot + 1}`;
}

function describeTarget({ who, nth }: Target): string {
  if (who === "slot") return name(nth);
  return who === "leader" ? "the leader" : `${who} no. ${nth + 1}`;
}

function slow(cause: SlowCause, delayMs: number): string {
  if (cause === "disk") return `needs ${duration(delayMs)} more for each sync from now on`;
  return `runs 5% of the time from now on, stopped for ${duration(delayMs)} at a time`;
}

function back(ms: number): string {
  return `, back after ${duration(ms)}`;
}

function lasting(ms: number): string {
  return ` for ${duration(ms)}`;
}
