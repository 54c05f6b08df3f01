/**
 * Plans and hints as JSON. Parsing is strict, so that a typo in an edited plan cannot run as a different plan. Infinity
 * is written as null, and undefined fields are omitted.
 */
import { CodedError, messageOf } from "@quorate/base";
import { FAULT_KINDS, fault } from "./faults.ts";
import {
  type Check,
  flag,
  list,
  number,
  oneOf,
  optional,
  orNull,
  partial,
  record,
  text,
  whole,
} from "./json-checks.ts";
import { type Plan, PROFILES, RECIPES, type SimOptions, TOKEN_KINDS } from "./plan.ts";
import { type PlanHint, SCENARIOS } from "./plan-hint.ts";

/** The text is not a valid plan or hint. The message names the bad field. */
export class PlanError extends CodedError<{ readonly code: "PLAN" }> {
  constructor(message: string) {
    super(message, { code: "PLAN" });
  }
}

const SLOW_LINKS = {
  peerBytesPerSecond: whole,
  clientDelayMs: number,
  distantDelayMs: number,
  distantBytesPerSecond: whole,
  valueBytes: whole,
};
const NETWORK = {
  minDelayMs: number,
  meanDelayMs: number,
  loss: number,
  duplicate: number,
  replay: number,
  level: oneOf(["messages", "bytes"]),
  slow: optional(record(SLOW_LINKS)),
};
const DISK = { meanSyncMs: number, maxSyncMs: number, segmentBytes: whole };
const LIMITS = {
  callsPerSecond: whole,
  bytesPerSecond: whole,
  maxQueuedCalls: whole,
  maxKeys: whole,
  maxBytes: whole,
  reloadMs: whole,
  sparesCanary: flag,
};
const MEMBER = {
  tickMs: whole,
  electionTicks: whole,
  preVote: flag,
  snapshotCount: whole,
  catchUpEntries: whole,
  backendBatchMs: whole,
  backendBatchLimit: whole,
  backendDeferMs: optional(whole),
  compactionBatchRows: whole,
  sliceUnits: optional(whole),
  checkpointIntervalMs: optional(whole),
  autoCompactionMs: optional(whole),
  quotaBytes: optional(whole),
  snapshotBytes: optional(whole),
  residentLogBytes: optional(whole),
  memoryBytes: optional(whole),
  tokens: optional(oneOf(TOKEN_KINDS)),
  protectsLostDisks: optional(flag),
  keepsHistory: optional(flag),
  corruptCheckMs: optional(whole),
  autoRepair: optional(flag),
  guardsDisk: optional(flag),
  limits: optional(record(LIMITS)),
  priorities: optional(list(whole)),
  clockRates: list(number),
  versions: list(text),
};
const WORKLOAD = {
  profile: oneOf([...PROFILES, ...RECIPES]),
  clients: whole,
  rate: number,
  keys: whole,
  watchers: whole,
  users: optional(whole),
  lockers: optional(whole),
  candidates: optional(whole),
  timeoutMs: whole,
  maxOperations: orNull(whole),
};
const plan = record({
  seed: whole,
  options: record({
    voters: whole,
    spares: whole,
    replicas: optional(whole),
    durationMs: number,
    isSteady: optional(flag),
    checksDiagnosis: optional(flag),
    checksShortStall: optional(flag),
    network: record(NETWORK),
    disk: record(DISK),
    member: record(MEMBER),
    workload: record(WORKLOAD),
  }),
  faults: list(fault),
});
const hint = partial({
  favour: list(oneOf(FAULT_KINDS)),
  only: list(oneOf(FAULT_KINDS)),
  scenarios: list(oneOf(SCENARIOS)),
  limits: flag,
  diagnosis: flag,
  shortStall: flag,
  replicas: flag,
  slow: flag,
  voters: whole,
  spares: whole,
  durationMs: number,
  network: partial(NETWORK),
  disk: partial(DISK),
  member: partial(MEMBER),
  workload: partial(WORKLOAD),
});

/** Writes one fault per line, so that faults are easy to delete by hand. */
export function formatPlan({ seed, options, faults }: Plan): string {
  const lines = faults.map((each) => `    ${JSON.stringify(each)}`);
  const list = lines.length === 0 ? "[]" : `[\n${lines.join(",\n")}\n  ]`;
  const indented = JSON.stringify(options, null, 2).replaceAll("\n", "\n  ");
  return `{\n  "seed": ${seed},\n  "options": ${indented},\n  "faults": ${list}\n}\n`;
}

/** @throws PlanError if the text is not a complete, valid plan. */
export function parsePlan(source: string): Plan {
  const { seed, options, faults } = parse(source, "plan", plan) as Plan;
  const { checkpointIntervalMs, autoCompactionMs, quotaBytes, memoryBytes, snapshotBytes, sliceUnits } = options.member;
  const member = {
    ...options.member,
    checkpointIntervalMs,
    autoCompactionMs,
    quotaBytes,
    memoryBytes,
    snapshotBytes,
    sliceUnits,
    backendDeferMs: options.member.backendDeferMs,
    residentLogBytes: options.member.residentLogBytes,
    corruptCheckMs: options.member.corruptCheckMs,
    keepsHistory: options.member.keepsHistory,
    autoRepair: options.member.autoRepair,
    guardsDisk: options.member.guardsDisk,
  };
  const maxOperations = (options.workload.maxOperations as number | null) ?? Infinity;
  const read = { seed, options: { ...options, member, workload: { ...options.workload, maxOperations } }, faults };
  checkSizes(read.options);
  return read;
}

/** @throws PlanError if the text is not a valid hint. */
export function parseHint(source: string): PlanHint {
  const read = parse(source, "hint", hint) as PlanHint;
  if (read.workload?.maxOperations !== null) return read;
  return { ...read, workload: { ...read.workload, maxOperations: Infinity } };
}

function parse(source: string, what: string, check: Check): unknown {
  let value: unknown;
  try {
    value = JSON.parse(source);
  } catch (error) {
    throw new PlanError(`the ${what} is not JSON: ${messageOf(error)}`);
  }
  try {
    check(value, what);
  } catch (error) {
    throw new PlanError(messageOf(error));
  }
  return value;
}

function checkSizes({ voters, spares, member, workload }: SimOptions): void {
  const slots = voters + spares;
  if (voters < 1 || slots > 9) throw new PlanError("a plan must have 1 to 9 members, including a voter");
  if (member.clockRates.length !== slots) throw new PlanError("a plan must have a clock rate for each member");
  if (member.versions.length !== slots) throw new PlanError("a plan must have a version for each member");
  if (workload.clients < 1) throw new PlanError("a plan must have a client");
}
