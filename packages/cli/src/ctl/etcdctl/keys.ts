/** `get`, `put`, `del`, `txn` and `compaction` as etcdctl prints them. */
import { type KeyRange, op } from "@quorate/client";
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type KeyValue,
  KVService,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  type ResponseOp,
  type TxnResponse,
} from "@quorate/proto";
import { compactTo } from "../admin/maintenance.ts";
import { type RANGE_FLAGS, rangeOf } from "../data/range.ts";
import { type DECODE_FLAGS, type GET_FLAGS, readOptionsOf } from "../data/read.ts";
import { readParts } from "../data/txn.ts";
import { checkDeletion, type DELETE_FLAGS, type PUT_FLAGS, putOptionsOf, readValue } from "../data/write.ts";
import { usageError } from "../failure.ts";
import { type Flag, type ValuesOf, whole } from "../values.ts";
import { ETCDCTL_EXIT, exitWith } from "./exit.ts";
import { percentQ } from "./go-format.ts";
import { type Forms, fieldLines, headerFields, type Line, printerOf, type Runner, type Runners } from "./print.ts";

type TextForms<R> = Forms<R> & { readonly fields: (response: R) => readonly Line[] };

const TXN_PROMPTS = ["compares:", "success requests (get, put, del):", "failure requests (get, put, del):"];

export const RANGE: TextForms<RangeResponse> = {
  simple: ({ kvs }) => kvs.flatMap(pair),
  fields: (response) => [
    ...headerFields(response),
    ...response.kvs.flatMap((kv) => keyFields(kv)),
    ...fieldLines({ More: response.more, Count: response.count }),
  ],
};

const PUT: TextForms<PutResponse> = {
  simple: ({ prevKv }) => ["OK", ...pair(prevKv)],
  fields: (response) => [...headerFields(response), ...keyFields(response.prevKv, "Prev")],
};

const DELETE: TextForms<DeleteRangeResponse> = {
  simple: ({ deleted, prevKvs }) => [`${deleted}`, ...prevKvs.flatMap(pair)],
  fields: (response) => [
    ...headerFields(response),
    ...fieldLines({ Deleted: response.deleted }),
    ...response.prevKvs.flatMap((kv) => keyFields(kv, "Prev")),
  ],
};

const TXN: TextForms<TxnResponse> = {
  simple: ({ succeeded, responses }) => [
    succeeded ? "SUCCESS" : "FAILURE",
    ...responses.flatMap((step) => ["", ...stepLines(step, "simple")]),
  ],
  fields: (response) => [
    ...headerFields(response),
    ...fieldLines({ Succeeded: response.succeeded }),
    ...response.responses.flatMap((step) => stepLines(step, "fields")),
  ],
};

const get: Runner<typeof GET_FLAGS & typeof DECODE_FLAGS> = async ({ connect, out }, args, flags, runOwn) => {
  if (flags.decode || flags.showSecrets) return runOwn();
  const { countOnly, printValueOnly } = flags;
  const { format = "simple" } = out;
  if (countOnly && format !== "fields") throw usageError("--count-only is only for `--write-out=fields`");
  if (printValueOnly && format !== "simple") throw usageError("--print-value-only is only for `--write-out=simple`");
  const options = { ...keysOf(args, flags), ...readOptionsOf({ ...flags, printValueOnly: false }) };
  const request = { ...(op.range(options).request.request?.value as RangeRequest), countOnly };
  const values = ({ kvs }: RangeResponse): Line[] => kvs.map(({ value }) => value);
  const print = printerOf(out, printValueOnly ? { simple: values } : RANGE);
  return print(await (await connect()).call(KVService.range, request));
};

const put: Runner<typeof PUT_FLAGS & { ttl: Flag<number | undefined> }> = async (context, args, flags, runOwn) => {
  if (flags.ttl !== undefined) return runOwn();
  const [key = "", given] = args;
  if (flags.ignoreValue && given !== undefined) throw usageError("--ignore-value does not go with a value");
  const print = printerOf(context.out, PUT);
  const value = given ?? (flags.ignoreValue ? "" : await readValue(context));
  const request = op.put(key, value, putOptionsOf(flags)).request.request?.value as PutRequest;
  return print(await (await context.connect()).call(KVService.put, request));
};

const del: Runner<typeof DELETE_FLAGS & { dryRun: Flag<boolean> }> = async (context, args, flags, runOwn) => {
  const { connect, out } = context;
  if (flags.dryRun) return runOwn();
  checkDeletion(context, keysOf(args, flags), flags);
  const request = { ...intervalOf(args, flags), prevKv: flags.prevKv };
  const print = printerOf(out, DELETE);
  return print(await (await connect()).call(KVService.deleteRange, request));
};

const txn: Runner<{ interactive: Flag<boolean> }> = async (context, _, { interactive }) => {
  const { connect, out } = context;
  const print = printerOf(out, TXN);
  const prompt = interactive ? (part: number): void => out.line(TXN_PROMPTS[part]!) : undefined;
  const { compare, success, failure } = await readParts(context, prompt).catch(exitWith(ETCDCTL_EXIT.invalidInput));
  const request = {
    compare: compare.map((one) => one.compare),
    success: success.map((one) => one.request),
    failure: failure.map((one) => one.request),
  };
  print(await (await connect()).call(KVService.txn, request));
};

const compact: Runner<{ physical: Flag<boolean> }> = async (context, [given = ""], { physical }) => {
  const revision = whole(given, "the revision");
  await compactTo(context, revision, physical);
  context.out.line(`compacted revision ${revision}`);
};

export function keyRunners(): Runners {
  return { get, put, del, txn, compact };
}

/** Converts the key arguments to a range. An empty range end selects a single key. */
export function keysOf([key, end]: readonly string[], flags: ValuesOf<typeof RANGE_FLAGS>): KeyRange {
  return rangeOf(key === undefined ? [] : [key, ...(end ? [end] : [])], flags);
}

export function intervalOf(args: readonly string[], flags: ValuesOf<typeof RANGE_FLAGS>): DeleteRangeRequest {
  return op.delete(keysOf(args, flags)).request.request?.value as DeleteRangeRequest;
}

export function pair(kv: KeyValue | undefined): Line[] {
  return kv === undefined ? [] : [kv.key, kv.value];
}

export function keyFields(kv: KeyValue | undefined, prefix = ""): string[] {
  if (kv === undefined) return [];
  const { createRevision: CreateRevision, modRevision: ModRevision, version: Version, lease: Lease } = kv;
  const fields = { Key: percentQ(kv.key), CreateRevision, ModRevision, Version, Value: percentQ(kv.value), Lease };
  return fieldLines(fields).map((line) => `"${prefix}${line.slice(1)}`);
}

function stepLines({ response }: ResponseOp, form: "simple" | "fields"): readonly Line[] {
  if (response?.kind === "responseRange") return RANGE[form](response.value);
  if (response?.kind === "responsePut") return PUT[form](response.value);
  return response?.kind === "responseDeleteRange" ? DELETE[form](response.value) : [];
}
