/**
 * Remembers the idempotency ids of the most recent commands, and the results of those commands. Every replica keeps the
 * same ids and stores them in its snapshots, so any replica recognizes a retry. A result is kept only if it can be
 * serialized and fits the size limits.
 */
import { base64Decode, base64Encode, isBytes, messageOf } from "@quorate/base";
import { type Codec, isJsonData } from "./codec.ts";
import { Rejection, ReplicaError } from "./errors.ts";
import type { Outcome } from "./proposals.ts";

/** This limit is part of the protocol: replicas that remembered different numbers of ids would diverge. */
export const MAX_COMMAND_IDS = 100_000;
const MAX_RESULT_LENGTH = 64 * 1024;
const MAX_RESULTS_LENGTH = 16 * 1024 * 1024;

type StoredOutcome =
  | readonly ["none"]
  | readonly ["json", unknown]
  | readonly ["bytes" | "encoded", string]
  /** Releases before 0.5.0 neither write nor read the fields. */
  | readonly ["rejected" | "thrown", message: string, fields?: object];

type ResultCodec<Result> = Pick<Codec<unknown, Result>, "encodeResult" | "decodeResult">;

/** A command id and its outcome as JSON. The outcome is "" if it was not kept. */
export type StoredId = readonly [id: string, outcome: string];

export class CommandIds<Result> {
  readonly #codec: ResultCodec<Result>;
  readonly #outcomes = new Map<string, string>();
  /** A ring buffer: the nth id that was added is at n % MAX_COMMAND_IDS. */
  readonly #order: string[] = [];
  #added = 0;
  /** Ids are numbered in the order in which they were added. The ids below this number have lost their results. */
  #firstWithResult = 0;
  #resultsLength = 0;

  constructor(codec: ResultCodec<Result>) {
    this.#codec = codec;
  }

  /** Returns the outcome of the earlier command with this id, or undefined if the id is new. */
  outcomeOf(id: string): Outcome<Result> | undefined {
    const text = this.#outcomes.get(id);
    if (text === undefined) return undefined;
    try {
      return this.#parse(text);
    } catch (error) {
      const message = `the command with the id ${JSON.stringify(id)} was applied earlier; its result was not kept`;
      return { thrown: new ReplicaError("AlreadyApplied", message, text === "" ? undefined : error) };
    }
  }

  add(id: string, outcome: Outcome<Result>): void {
    this.#add(id, this.#serialize(outcome));
  }

  list(): StoredId[] {
    return [...this.#outcomes];
  }

  clear(): void {
    this.#outcomes.clear();
    this.#order.length = 0;
    this.#added = 0;
    this.#firstWithResult = 0;
    this.#resultsLength = 0;
  }

  /** Adds ids and outcomes from a snapshot. Call it for each part of the saved `list()`, oldest first. */
  restore(list: readonly StoredId[]): void {
    for (const [id, text] of list) this.#add(id, text);
  }

  #add(id: string, text: string): void {
    const slot = this.#added % MAX_COMMAND_IDS;
    const oldest = this.#order[slot];
    if (oldest !== undefined) {
      if (this.#firstWithResult + MAX_COMMAND_IDS === this.#added) this.#dropResult();
      this.#outcomes.delete(oldest);
    }
    this.#order[slot] = id;
    this.#added++;
    this.#outcomes.set(id, text);
    this.#resultsLength += text.length;
    while (this.#resultsLength > MAX_RESULTS_LENGTH) this.#dropResult();
  }

  #dropResult(): void {
    const id = this.#order[this.#firstWithResult++ % MAX_COMMAND_IDS] ?? "";
    this.#resultsLength -= this.#outcomes.get(id)?.length ?? 0;
    this.#outcomes.set(id, "");
  }

  #serialize(outcome: Outcome<Result>): string {
    try {
      const stored = this.#store(outcome);
      const text = stored === undefined ? "" : JSON.stringify(stored);
      return text.length <= MAX_RESULT_LENGTH ? text : "";
    } catch {
      // The result cannot be serialized, so retries will not get it. The original caller still receives it.
      return "";
    }
  }

  #store(outcome: Outcome<Result>): StoredOutcome | undefined {
    if ("thrown" in outcome) return storedError(outcome.thrown);
    const { value } = outcome;
    if (this.#codec.encodeResult !== undefined) return ["encoded", base64Encode(this.#codec.encodeResult(value))];
    if (value === undefined) return ["none"];
    if (isBytes(value)) return ["bytes", base64Encode(value)];
    return isJsonData(value) ? ["json", value] : undefined;
  }

  #parse(text: string): Outcome<Result> {
    const [kind, content, fields] = JSON.parse(text) as StoredOutcome;
    switch (kind) {
      case "none":
      case "json":
        return { value: content as Result };
      case "bytes":
        return { value: base64Decode(content) as Result };
      case "encoded":
        if (this.#codec.decodeResult === undefined) throw new TypeError("the codec has no decodeResult");
        return { value: this.#codec.decodeResult(base64Decode(content) as Uint8Array) };
      case "rejected":
        return { thrown: Object.assign(new Rejection(content), fields) };
      case "thrown":
        return { thrown: Object.assign(new Error(content), fields) };
    }
  }
}

/** Keeps an error's message, and those of its fields that are JSON data and fit, beginning with `code`. */
function storedError(error: unknown): StoredOutcome {
  const stored = [error instanceof Rejection ? "rejected" : "thrown", messageOf(error)] as const;
  if (!(error instanceof Error)) return stored;
  let fields: object | undefined;
  // The code may be inherited, or come from a getter.
  for (const key of new Set(["code", ...Object.keys(error)])) {
    const value = jsonField(error, key);
    if (value === undefined || (key === "name" && value === "Rejection")) continue;
    const more = { ...fields, [key]: value };
    if (JSON.stringify([...stored, more]).length <= MAX_RESULT_LENGTH) fields = more;
  }
  return fields === undefined ? stored : [...stored, fields];
}

/** Returns undefined if the field is not JSON data, or if a getter throws. */
function jsonField(error: Error, key: string): unknown {
  try {
    const value: unknown = Reflect.get(error, key);
    return isJsonData(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
