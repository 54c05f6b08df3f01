/**
 * Describes the first difference between a response and the expected one, or returns undefined if they are equal. Only
 * the revision of a header is compared, because the member and the term may be anything.
 */
import { equalBytes } from "@quorate/base";
import type { KeyValue, TxnResponse } from "@quorate/proto";
import type { Answer } from "../history/history.ts";
import { answerOf } from "../history/txn-parts.ts";
import type { ModelAnswer } from "../model/model-result.ts";
import { showKv } from "./describe.ts";

/** The path of a field, and a text such as "is 3 where 4 was expected". */
export type Difference = { readonly path: string; readonly text: string };

export function answerDifference(got: Answer, expected: Answer | ModelAnswer): Difference | undefined {
  if (!("response" in got && "response" in expected && got.kind === expected.kind))
    return { path: "an answer of its kind", text: `is not the expected ${expected.kind} response` };
  const [header, wanted] = [got.response.header, expected.response.header];
  return (
    valueDifference("header.revision", header?.revision ?? 0, wanted?.revision ?? 0) ?? contentDifference(got, expected)
  );
}

function contentDifference(got: Answer, expected: Answer | ModelAnswer): Difference | undefined {
  if (got.kind === "range" && expected.kind === "range") {
    const [a, b] = [got.response, expected.response];
    return (
      valueDifference("count", a.count, b.count) ??
      listDifference("kvs", a.kvs, b.kvs) ??
      valueDifference("more", a.more, b.more)
    );
  }
  if (got.kind === "put" && expected.kind === "put")
    return kvDifference("prevKv", got.response.prevKv, expected.response.prevKv);
  if (got.kind === "deleteRange" && expected.kind === "deleteRange") {
    const [a, b] = [got.response, expected.response];
    return valueDifference("deleted", a.deleted, b.deleted) ?? listDifference("prevKvs", a.prevKvs, b.prevKvs);
  }
  return got.kind === "txn" && expected.kind === "txn" ? txnDifference(got.response, expected.response) : undefined;
}

function txnDifference(got: TxnResponse, expected: TxnResponse): Difference | undefined {
  const own =
    valueDifference("succeeded", got.succeeded, expected.succeeded) ??
    valueDifference("the number of responses", got.responses.length, expected.responses.length);
  if (own !== undefined) return own;
  for (let i = 0; i < got.responses.length; i++) {
    const [a, b] = [answerOf(got.responses[i]), answerOf(expected.responses[i])];
    const inside = a && b ? answerDifference(a, b) : valueDifference("kind", a?.kind, b?.kind);
    if (inside !== undefined) return { path: `responses[${i}].${inside.path}`, text: inside.text };
  }
  return undefined;
}

function valueDifference<T>(path: string, got: T, expected: T): Difference | undefined {
  return got === expected ? undefined : { path, text: `is ${String(got)} where ${String(expected)} was expected` };
}

function listDifference(path: string, got: readonly KeyValue[], expected: readonly KeyValue[]): Difference | undefined {
  const length = Math.max(got.length, expected.length);
  for (let i = 0; i < length; i++) {
    const difference = kvDifference(`${path}[${i}]`, got[i], expected[i]);
    if (difference !== undefined) return difference;
  }
  return undefined;
}

function kvDifference(path: string, got: KeyValue | undefined, expected: KeyValue | undefined): Difference | undefined {
  if (got === expected || (got !== undefined && expected !== undefined && isSameKv(got, expected))) return undefined;
  return { path, text: `is ${showKv(got)} where ${showKv(expected)} was expected` };
}

export function isSameKv(a: KeyValue, b: KeyValue): boolean {
  return (
    a.modRevision === b.modRevision &&
    a.createRevision === b.createRevision &&
    a.version === b.version &&
    a.lease === b.lease &&
    equalBytes(a.key, b.key) &&
    equalBytes(a.value, b.value)
  );
}
