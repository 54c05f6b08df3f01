/** Validates the options of a replica and of its calls. Each function throws ReplicaError `BadOption`. */
import { type AllListed, isBytes, type OptionLists, parseMemberUrl, unknownOptionIn } from "@quorate/base";
import type { Conditions } from "./commands/command-codec.ts";
import { ReplicaError } from "./errors.ts";
import type { CallOptions, ProposeOptions, QuickRestart, ReplicaOptions, StateMachine } from "./replica.ts";

/** The limit on a command, which equals etcd's request limit. A large entry delays all the entries after it. */
export const MAX_COMMAND_BYTES: number = 1.5 * 1024 * 1024;
const MAX_ID_LENGTH = 256;
/** The default upper limit for numeric options, which equals the longest delay of a timer. */
const MAX_NUMBER = 2 ** 31 - 1;

const OPTIONS = [
  "id",
  "members",
  "join",
  "machine",
  "codec",
  "storage",
  "transport",
  "cluster",
  "snapshotEvery",
  "snapshotEveryBytes",
  "timeoutMs",
  "heartbeatMs",
  "logger",
  "onLeaderChange",
  "leaderTask",
  "digestEvery",
  "quickRestart",
] as const;

/** The members by id, in the same order on every replica. */
export function membersOf(members: Readonly<Record<number, string>>): ReadonlyMap<bigint, string> {
  if (typeof members !== "object" || members === null) throw bad(`members maps ids to URLs; it is ${nameOf(members)}`);
  if (members instanceof Map) throw bad("members is a plain object, not a Map");
  const list = Object.entries(members).map(([id, url]): [bigint, string] => [idOf(Number(id)), checkedUrl(url)]);
  if (new Set(list.map(([, url]) => url)).size < list.length) throw bad("two members have the same URL");
  return new Map(list.sort(([a], [b]) => (a < b ? -1 : 1)));
}

export function idOf(id: number): bigint {
  if (!Number.isSafeInteger(id) || id < 1) throw bad(`the id of a member is a whole number from 1, not ${String(id)}`);
  return BigInt(id);
}

export function checkedUrl(url: string): string {
  const address = typeof url === "string" && /^https?:\/\/[^/?#@\s]+:\d+$/.test(url) ? addressOf(url) : undefined;
  if (address !== undefined && address.host !== "" && address.port > 0) return url;
  throw bad(`a member is reached at a URL like http://10.0.0.1:7000, not at ${String(url)}`);
}

/** Returns a URL's host and port, or undefined if it is malformed. Unlike `new URL`, it keeps the ports 80 and 443. */
export function addressOf(url: string): { readonly host: string; readonly port: number } | undefined {
  const parsed = parseMemberUrl(url);
  return "problem" in parsed ? undefined : parsed.value;
}

export function checkCommand(command: unknown): asserts command is Uint8Array {
  if (!isBytes(command)) {
    throw bad(`a command is a Uint8Array, such as Buffer.from(text) makes, not ${nameOf(command)}`);
  }
  if (command.length > MAX_COMMAND_BYTES) {
    throw bad(`a command has ${MAX_COMMAND_BYTES} bytes at the most, not ${command.length}`);
  }
}

/** A machine that a function returns is checked later, in machine-option.ts. */
export function checkOptions<Result, Command, Machine>(options: ReplicaOptions<Result, Command, Machine>): void {
  checkNames("startReplica", options, OPTIONS);
  checkPlace(options);
  const { machine } = options;
  if (!isMaker(machine, "snapshot")) {
    checkMachine(machine);
    checkMachineOptions(options, machine);
  }
  checkCodec(options);
  if (typeof options.transport !== "function") throw bad("transport is missing: pass httpTransport()");
  for (const name of ["snapshotEvery", "snapshotEveryBytes", "digestEvery", "timeoutMs"] as const)
    checkNumber(name, options[name], Number.MAX_SAFE_INTEGER);
  checkNumber("heartbeatMs", options.heartbeatMs);
  checkType("join", options.join, "boolean");
  checkType("onLeaderChange", options.onLeaderChange, "function");
  checkType("leaderTask", options.leaderTask, "function");
}

/** Returns true if the option makes its object. A class with static methods is a function too, but has `method`. */
export function isMaker(option: unknown, method: string): option is (...args: never[]) => unknown {
  return typeof option === "function" && !(method in option);
}

type AnyMachine = StateMachine<unknown, never, never>;

/** Checks the options that need something of the machine. */
export function checkMachineOptions(
  { digestEvery, quickRestart }: Pick<ReplicaOptions<unknown, unknown, never>, "digestEvery" | "quickRestart">,
  machine: AnyMachine,
): void {
  if (digestEvery) checkFunctions("the state machine", machine, ["digest"]);
  if (quickRestart !== undefined && !isMaker(quickRestart, "resume")) checkQuickRestart(quickRestart, machine.version);
}

/** Without a version, any exception of `apply` counts as a rejection, so a half-applied command would go unnoticed. */
export function checkQuickRestart(quickRestart: QuickRestart, version: number | undefined): void {
  checkFunctions("quickRestart", quickRestart, ["suspend", "resume"]);
  if (version === undefined) throw bad("quickRestart needs a state machine with a version");
}

type Place = Pick<ReplicaOptions<unknown>, "id" | "members" | "cluster" | "storage" | "logger">;

/** Checks the options that say which replica this is, and where its data is. */
export function checkPlace(options: Place): void {
  const { id, members, logger } = options;
  if (!membersOf(members).has(idOf(id))) throw bad(`the members lack this one, ${id}`);
  checkStorage(options);
  if (logger !== undefined && logger !== null) checkFunctions("the logger", logger, ["debug", "info", "warn", "error"]);
}

export function checkStorage({ storage, cluster }: Pick<Place, "storage" | "cluster">): void {
  if (typeof storage !== "function") throw bad("storage is missing: pass fileStorage(folder), or memoryStorage()");
  checkType("cluster", cluster, "string");
}

export function checkMachine(machine: AnyMachine): void {
  const restore = machine?.restoreStream === undefined ? "restore" : "restoreStream";
  checkFunctions("the state machine", machine, ["apply", "snapshot", restore]);
  checkNumber("the version of the state machine", machine.version);
  // With 0, a machine without a version may restore the snapshot.
  if (machine.snapshotVersion !== 0) checkNumber("snapshotVersion", machine.snapshotVersion);
  if ((machine.snapshotVersion ?? 0) > (machine.version ?? 0))
    throw bad(`a state machine with snapshotVersion ${machine.snapshotVersion} needs at least that version`);
}

export function checkCodec<Result, Command>({ codec }: Pick<ReplicaOptions<Result, Command>, "codec">): void {
  if (codec === undefined) return;
  const hasResults = codec?.encodeResult !== undefined || codec?.decodeResult !== undefined;
  checkFunctions("the codec", codec, ["encode", "decode", ...(hasResults ? ["encodeResult", "decodeResult"] : [])]);
}

/** Returns the options that every call has. */
export function callOptionsOf(options: CallOptions): CallOptions {
  const signal = options.signal ?? undefined;
  const timeoutMs = options.timeoutMs ?? undefined;
  checkNumber("timeoutMs", timeoutMs);
  if (signal === undefined || typeof signal.addEventListener === "function") return { signal, timeoutMs };
  throw bad(`signal is an AbortSignal, not ${nameOf(signal)}`);
}

export function conditionsOf({ id, version }: ProposeOptions): Conditions | undefined {
  if (id === undefined && version === undefined) return undefined;
  checkNumber("version", version);
  // Lone surrogates are refused: UTF-8 encoding turns them all into one character, so different ids would collide.
  if (id !== undefined && (typeof id !== "string" || id === "" || id.length > MAX_ID_LENGTH || /\p{Cs}/u.test(id)))
    throw bad(`the id of a command is a string of 1 to ${MAX_ID_LENGTH} characters`);
  return { id: id ?? "", version: version ?? 0 };
}

/** Rejects unknown options. The compiler checks that the lists have exactly the options of the type. */
export function checkNames<T extends object, const Known extends OptionLists<T>>(
  call: string,
  options: T & NoInfer<AllListed<T, Known[number][number]>>,
  ...known: Known
): void {
  if (typeof options !== "object" || options === null)
    throw bad(`${call} takes an object, not ${nameOf(options)}; its fields are ${known.flat().join(", ")}`);
  const problem = unknownOptionIn(options, known);
  if (problem !== undefined) throw bad(`${call}: ${problem}`);
}

export function checkType(name: string, value: unknown, type: "boolean" | "string" | "function"): void {
  if ((value ?? undefined) !== undefined && typeof value !== type)
    throw bad(`${name} is a ${type}, not ${nameOf(value)}`);
}

/** Describes a value for an error message. */
export function nameOf(value: unknown): string {
  if (value === null || value === undefined) return `${value}`;
  return typeof value === "object" ? (value.constructor?.name ?? "an object") : `a ${typeof value}`;
}

export function bad(message: string): ReplicaError {
  return new ReplicaError("BadOption", message);
}

export function checkNumber(name: string, given: number | undefined, max: number = MAX_NUMBER): void {
  const value = given ?? 1;
  if (!Number.isSafeInteger(value) || value < 1) throw bad(`${name} is a whole number from 1, not ${String(value)}`);
  if (value > max) throw bad(`${name} is at most ${max}, not ${value}`);
}

export function checkFunctions(what: string, value: object | undefined, names: readonly string[]): void {
  const missing = names.find((name) => typeof (value as Record<string, unknown> | undefined)?.[name] !== "function");
  if (missing !== undefined) throw bad(`${what} has no function "${missing}"`);
}
