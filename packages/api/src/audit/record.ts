/**
 * The format of an audit record: one line of JSON (docs/guides/audit.md#records). It is built from a request's
 * `CallRecord`, which holds no value, password or token. This code runs for every put, so for speed it builds the line
 * by concatenation.
 */
import { bytesFromLatin1, latin1FromBytes } from "@quorate/base";
import type { OpOutcome, RevokedKeys } from "@quorate/machine";
import { type KeyRange, OPEN_END } from "@quorate/mvcc";
import type { CallRecord, Origin } from "../call-record/account.ts";
import { type Details, type KeyOp, type LeafOp, leaseText } from "../call-record/action.ts";
import { keyToJson, utf8Of } from "./key-text.ts";
import type { AuditOutcome } from "./outcome.ts";

/**
 * The format version, which is written in the `Audit.Start` line. Format 1, of release 0.2.0, has no such line, no
 * summaries and no `deletedKeys`.
 */
export const AUDIT_FORMAT = 2;

/** A record truncates keys and texts to `MAX_KEY_BYTES`. It lists up to `MAX_KEYS` keys, and only counts the rest. */
export const MAX_KEY_BYTES = 1_024;
export const MAX_KEYS = 256;

/** An entry of a record's `keys`. */
export type AuditKey = {
  readonly op: "put" | "delete" | "get" | "watch" | "compare";
  readonly key: string;
  /** The end of a key range, or "" if the range is unbounded. It is absent for a single key. */
  readonly end?: string;
  /** Set if `key` or `end` was truncated. */
  readonly cut?: true;
  /** The size of a put's value. */
  readonly bytes?: number;
  readonly lease?: string;
  readonly deleted?: number;
  /** For a range deletion, the first of the deleted keys in byte order. */
  readonly deletedKeys?: readonly string[];
  /** The transaction branch that contains this operation. The field is omitted if the record's `branch` is the same. */
  readonly in?: string;
};

/** A parsed line of the audit log. Strings are escaped as key-text.ts describes. */
export type AuditRecord = {
  readonly time: string;
  readonly id?: string;
  readonly member: string;
  readonly method: string;
  readonly user?: string;
  readonly address?: string;
  readonly front?: Origin["front"];
  readonly outcome?: AuditOutcome;
  readonly error?: string;
  readonly revision?: number;
  readonly branch?: "success" | "failure";
  readonly nested?: readonly string[];
  readonly keys?: readonly AuditKey[];
  readonly omittedKeys?: number;
  readonly details?: Readonly<Record<string, unknown>>;
  /** The number of records dropped since `since`. Only the line that reports a gap has this field. */
  readonly dropped?: number;
  /** The number of repeated calls that a summary line covers. `since` is the time at which the first call ended. */
  readonly repeated?: number;
  /** Describes a gap that `quorate audit` has found. No member writes this field. */
  readonly gap?: string;
  readonly since?: string;
};

/** Formats the rest of a record's line after its time, ID and member, including the newline. */
export function formatAccount(account: CallRecord, outcome: AuditOutcome, error: string): string {
  const { origin, action, revision } = account;
  const caller = formatCaller(account, addressOf(origin));
  let line = `${caller},"method":"${account.method}","outcome":"${outcome}"`;
  if (outcome !== "ok") line += `,"error":${textToJson(error)}`;
  if (revision !== 0) line += `,"revision":${revision}`;
  if (account.revoked !== undefined) line += formatRevoked(account.revoked);
  else if (action.op?.op === "txn") line += new TxnKeys(action.op, account.outcome).format();
  else if (action.op !== undefined) line += `,"keys":[{${formatLeaf(action.op, account.outcome, MAX_KEYS)}}]`;
  if (action.details !== undefined) line += formatDetails(action.details);
  return `${line}}\n`;
}

export function formatCaller(account: CallRecord, address: string): string {
  return `"user":${textToJson(userOf(account))},"address":"${address}","front":"${account.origin.front}"`;
}

/** Returns the caller's user name, or for a login the name that it claims. */
export function userOf({ user, action }: CallRecord): string {
  const name = action.kind === "login" ? action.details?.["name"] : undefined;
  return typeof name === "string" ? name : user;
}

export function textToJson(text: string): string {
  if (text === "") return '""';
  if (text.length <= MAX_KEY_BYTES) return keyToJson(utf8Of(text));
  return keyToJson(`${cut(utf8Of(text.slice(0, MAX_KEY_BYTES + 1)))}...`);
}

function addressOf({ address, port }: Origin): string {
  if (address === "") return "";
  return address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`;
}

function formatLeaf(op: LeafOp, outcome: OpOutcome | undefined, maxDeletedKeys: number): string {
  let fields = `"op":"${op.op}",${formatRange(op.range)}`;
  if (op.op === "put" && op.valueBytes !== undefined) fields += `,"bytes":${op.valueBytes}`;
  if (op.op === "put" && op.lease !== 0n) fields += `,"lease":"${leaseText(op.lease)}"`;
  if (outcome?.kind !== "deleteRange") return fields;
  fields += `,"deleted":${outcome.deleted}`;
  return outcome.firstKeys ? fields + formatDeletedKeys(outcome.firstKeys.slice(0, maxDeletedKeys)) : fields;
}

/**
 * Formats the list of deleted keys. The list stops before the first key that is too long to write in full. Readers can
 * therefore rely on every listed key being exact, and on the list having no gaps.
 */
function formatDeletedKeys(keys: readonly string[]): string {
  const long = keys.findIndex((key) => key.length > MAX_KEY_BYTES);
  return `,"deletedKeys":[${(long < 0 ? keys : keys.slice(0, long)).map(keyToJson).join(",")}]`;
}

export function formatRange({ from, to, single }: KeyRange): string {
  const key = `"key":${keyToJson(cut(from))}`;
  if (single) return from.length > MAX_KEY_BYTES ? `${key},"cut":true` : key;
  const range = `${key},"end":${keyToJson(to === OPEN_END ? "" : cut(to))}`;
  return Math.max(from.length, to.length) > MAX_KEY_BYTES ? `${range},"cut":true` : range;
}

/** Truncates a long key. The result is a copy, so that a queued record does not retain the whole key. */
function cut(key: string): string {
  return key.length > MAX_KEY_BYTES ? latin1FromBytes(bytesFromLatin1(key.slice(0, MAX_KEY_BYTES))) : key;
}

export function formatKeys(entries: readonly string[], count: number): string {
  const keys = entries.length === 0 ? "" : `,"keys":[${entries.join(",")}]`;
  return count > entries.length ? `${keys},"omittedKeys":${count - entries.length}` : keys;
}

function formatRevoked({ keys, count }: RevokedKeys): string {
  const entry = (from: string): string => `{"op":"delete",${formatRange({ from, to: "", single: true })}}`;
  return formatKeys(keys.slice(0, MAX_KEYS).map(entry), count);
}

function formatDetails(details: Details): string {
  const fields = Object.entries(details).map(([name, value]) => `"${name}":${formatDetail(value)}`);
  return fields.length === 0 ? "" : `,"details":{${fields.join(",")}}`;
}

function formatDetail(value: Details[string]): string {
  if (typeof value === "string") return textToJson(value);
  if (typeof value !== "object") return JSON.stringify(value);
  if ("from" in value) return `{${formatRange(value)}}`;
  const texts = value.length > MAX_KEYS ? [...value.slice(0, MAX_KEYS), "..."] : value;
  return `[${texts.map(textToJson).join(",")}]`;
}

type TxnOp = Extract<KeyOp, { readonly op: "txn" }>;

/**
 * Lists the keys of the transaction branches that ran, or of all branches if the outcome is unknown. Changes come
 * first, so reads cannot push them out of a full record.
 * A path such as "success.2.failure" is the failure branch of the third operation of the success branch.
 */
class TxnKeys {
  readonly #changes: string[] = [];
  readonly #reads: string[] = [];
  /** The branches that ran; the first is the outermost. */
  readonly #branches: string[] = [];
  #count = 0;
  /** How many more deleted keys may be listed. All range deletions of the transaction share this budget. */
  #maxDeletedKeys = MAX_KEYS;

  constructor(txn: TxnOp, outcome: OpOutcome | undefined) {
    this.#addTxn(txn, outcome, "");
  }

  format(): string {
    const [branch, ...nested] = this.#branches;
    let fields = branch === undefined ? "" : `,"branch":"${branch}"`;
    if (nested.length > 0) fields += `,"nested":${JSON.stringify(nested)}`;
    return fields + formatKeys(this.#changes.concat(this.#reads).slice(0, MAX_KEYS), this.#count);
  }

  #addTxn(txn: TxnOp, outcome: OpOutcome | undefined, prefix: string): void {
    for (const range of txn.compare) {
      if (this.#takes(this.#reads)) this.#reads.push(`{"op":"compare",${formatRange(range)}}`);
    }
    if (outcome?.kind !== "txn") {
      this.#addBranch(txn.success, [], `${prefix}success`);
      this.#addBranch(txn.failure, [], `${prefix}failure`);
      return;
    }
    const branch = outcome.succeeded ? "success" : "failure";
    if (this.#branches.length <= MAX_KEYS) this.#branches.push(prefix + branch);
    this.#addBranch(txn[branch], outcome.outcomes, prefix + branch);
  }

  #addBranch(ops: readonly KeyOp[], outcomes: readonly OpOutcome[], path: string): void {
    const place = path === this.#branches[0] ? "" : `,"in":"${path}"`;
    for (const [i, op] of ops.entries()) {
      const entries = op.op === "get" ? this.#reads : this.#changes;
      if (op.op === "txn") this.#addTxn(op, outcomes[i], `${path}.${i}.`);
      else if (this.#takes(entries)) entries.push(`{${this.#formatLeaf(op, outcomes[i])}${place}}`);
    }
  }

  #formatLeaf(op: LeafOp, outcome: OpOutcome | undefined): string {
    const max = this.#maxDeletedKeys;
    if (outcome?.kind === "deleteRange") this.#maxDeletedKeys = Math.max(0, max - (outcome.firstKeys?.length ?? 0));
    return formatLeaf(op, outcome, max);
  }

  /** Counts a key, and returns whether the list has capacity for it. */
  #takes(entries: readonly string[]): boolean {
    this.#count++;
    return entries.length < MAX_KEYS;
  }
}
