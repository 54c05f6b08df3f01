/**
 * Remembers the idempotency ids of the most recent commands, and the results of those commands. Every replica keeps the
 * same ids and stores them in its snapshots, so any replica recognizes a retry. A result is kept only if it can be
 * serialized and fits the size limits.
 */

import { base64Decode, isBytes, messageOf } from "@quorate/base";
import { type Codec, isJsonData } from "../codec.ts";
import { Rejection, ReplicaError } from "../errors.ts";
import { LIMITS, type Limits } from "../limits.ts";
import type { Outcome } from "./proposals.ts";

type StoredOutcome =
  | readonly ["none"]
  | readonly ["json", unknown]
  | readonly ["bytes" | "encoded", string]
  /** Releases before 0.5.0 neither write nor read the fields. */
  | readonly ["rejected" | "thrown", message: string, fields?: object];

type ResultCodec<Result> = Pick<Codec<unknown, Result>, "encodeResult" | "decodeResult">;

/** What remains of an error that is not kept. Without it, a retry would report that the command was applied. */
const DROPPED_ERRORS = ["rejected", "thrown"].map((kind) => ({
  prefix: `["${kind}"`,
  text: JSON.stringify([kind, "rejected earlier; the reason was not kept"]),
}));

/** A command id and its outcome as JSON. The outcome is "" for a result that was not kept. */
export type StoredId = readonly [id: string, outcome: string];

export class CommandIds<Result> {
  readonly #codec: ResultCodec<Result>;
  readonly #limits: Limits;
  readonly #outcomes = new Map<string, string>();
  /** A ring buffer: the nth id that was added is at n modulo the limit. */
  readonly #order: string[] = [];
  #added = 0;
  /** Ids are numbered in the order in which they were added. The ids below this number have lost their results. */
  #firstWithResult = 0;
  #resultsLength = 0;
  #length = 0;

  constructor(codec: ResultCodec<Result>, limits: Limits = LIMITS) {
    this.#limits = limits;
    this.#codec = codec;
  }

  /** The characters of `list()` as JSON, without those that escape others. */
  get length(): number {
    return this.#length;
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
    this.#length = 0;
  }

  /** Adds ids and outcomes from a snapshot. Call it for each part of the saved `list()`, oldest first. */
  restore(list: readonly StoredId[]): void {
    for (const [id, text] of list) this.#add(id, text);
  }

  #add(id: string, text: string): void {
    const slot = this.#added % this.#limits.commandIds;
    const oldest = this.#order[slot];
    if (oldest !== undefined) {
      if (this.#firstWithResult + this.#limits.commandIds === this.#added) this.#dropResult();
      this.#length -= storedLength(oldest, this.#outcomes.get(oldest) ?? "");
      this.#outcomes.delete(oldest);
    }
    this.#order[slot] = id;
    this.#added++;
    this.#outcomes.set(id, text);
    this.#length += storedLength(id, text);
    this.#resultsLength += keptLength(text);
    while (this.#resultsLength > this.#limits.resultsLength) this.#dropResult();
  }

  #dropResult(): void {
    const id = this.#order[this.#firstWithResult++ % this.#limits.commandIds] ?? "";
    const text = this.#outcomes.get(id) ?? "";
    this.#resultsLength -= keptLength(text);
    const rest = dropped(text);
    this.#length -= text.length - rest.length;
    this.#outcomes.set(id, rest);
  }

  #serialize(outcome: Outcome<Result>): string {
    try {
      const stored = this.#store(outcome);
      const text = stored === undefined ? "" : JSON.stringify(stored);
      return text.length <= this.#limits.resultLength ? text : dropped(text);
    } catch {
      // The result cannot be serialized, so retries will not get it. The original caller still receives it.
      return "";
    }
  }

  #store(outcome: Outcome<Result>): StoredOutcome | undefined {
    if ("thrown" in outcome) return storedError(outcome.thrown, this.#limits.resultLength);
    const { value } = outcome;
    if (this.#codec.encodeResult !== undefined)
      return ["encoded", this.#codec.encodeResult(value).toBase64({ omitPadding: true })];
    if (value === undefined) return ["none"];
    if (isBytes(value)) return ["bytes", value.toBase64({ omitPadding: true })];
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

/** Returns what remains of an outcome that is not kept. */
function dropped(text: string): string {
  return DROPPED_ERRORS.find(({ prefix }) => text.startsWith(prefix))?.text ?? "";
}

function storedLength(id: string, text: string): number {
  return id.length + text.length + '["",""],'.length;
}

function keptLength(text: string): number {
  return text === dropped(text) ? 0 : text.length;
}

/** Keeps an error's message, and those of its fields that are JSON data and fit, beginning with `code`. */
function storedError(error: unknown, maxLength: number): StoredOutcome {
  const stored = [error instanceof Rejection ? "rejected" : "thrown", messageOf(error)] as const;
  if (!(error instanceof Error)) return stored;
  let fields: object | undefined;
  // The code may be inherited, or come from a getter.
  for (const key of new Set(["code", ...Object.keys(error)])) {
    const value = jsonField(error, key);
    if (value === undefined || (key === "name" && value === "Rejection")) continue;
    const more = { ...fields, [key]: value };
    if (JSON.stringify([...stored, more]).length <= maxLength) fields = more;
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
