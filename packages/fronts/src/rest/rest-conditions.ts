/**
 * Implements If-Match and If-None-Match. A key's ETag is its mod revision. A read checks the conditions against the key
 * that it has found. A write turns them into the comparisons of a transaction.
 */

import type { RequestHead } from "@quorate/http";
import { type Compare, CompareResult, CompareTarget, newCompare } from "@quorate/proto";
import { RestError } from "./rest-status.ts";

/** "any" is the wildcard `*`. */
type Revisions = "any" | readonly number[];

export type Conditions = { readonly match: Revisions | undefined; readonly noneMatch: Revisions | undefined };

/** A list may have empty elements (RFC 9110, section 5.6.1.2). */
const ETAGS = /^[\s,]*(?:W\/)?"[^"]*"(?:\s*,[\s,]*(?:W\/)?"[^"]*")*[\s,]*$/;
const ETAG = /(W\/)?"([^"]*)"/g;
/** The revision used for an ETag that cannot be ours. No key reaches this revision, so the ETag never matches. */
const NEVER = Number.MAX_SAFE_INTEGER;

export function etagOf(modRevision: number): string {
  return `"${modRevision}"`;
}

/**
 * @throws RestError
 */
export function conditionsOf(header: RequestHead["header"]): Conditions {
  const match = revisionsOf("If-Match", header("if-match"), false);
  // If-None-Match uses weak comparison. If-Match guards writes, and uses strong comparison.
  return { match, noneMatch: revisionsOf("If-None-Match", header("if-none-match"), true) };
}

/**
 * Returns the condition that a key fails.
 * @param modRevision 0 if the key does not exist.
 */
export function violated({ match, noneMatch }: Conditions, modRevision: number): "match" | "noneMatch" | undefined {
  if (match !== undefined && !names(match, modRevision)) return "match";
  return noneMatch !== undefined && names(noneMatch, modRevision) ? "noneMatch" : undefined;
}

/**
 * Checks the conditions of a list or a watch. These resources always exist and have no ETag. So `If-None-Match: *` and
 * an If-Match with ETags can never hold, and are rejected.
 * @throws RestError
 */
export function checkWithoutEtag({ match, noneMatch }: Conditions): void {
  if ((match !== undefined && match !== "any") || noneMatch === "any") {
    throw new RestError("If-Match and If-None-Match apply to one key, not a list or a watch");
  }
}

/**
 * Translates the conditions that `violated` checks into the comparisons of a transaction.
 * @throws RestError
 */
export function comparesOf({ match, noneMatch }: Conditions, key: Uint8Array): Compare[] {
  const { EQUAL, NOT_EQUAL, GREATER } = CompareResult;
  const compares: Compare[] = [];
  if (match === "any") compares.push(versionIs(key, GREATER));
  else if (match !== undefined) {
    if (match.length > 1) throw new RestError("If-Match takes only one ETag in a write");
    for (const revision of match) compares.push(revisionIs(key, EQUAL, revision));
  }
  if (noneMatch === "any") compares.push(versionIs(key, EQUAL));
  else for (const revision of noneMatch ?? []) compares.push(revisionIs(key, NOT_EQUAL, revision));
  return compares;
}

function names(revisions: Revisions, modRevision: number): boolean {
  return revisions === "any" ? modRevision > 0 : revisions.includes(modRevision);
}

/** Builds a comparison of the key's version with 0, which tests whether the key exists. */
function versionIs(key: Uint8Array, result: Compare["result"]): Compare {
  return newCompare({ key, result, target: CompareTarget.VERSION, targetUnion: { kind: "version", value: 0 } });
}

function revisionIs(key: Uint8Array, result: Compare["result"], value: number): Compare {
  return newCompare({ key, result, target: CompareTarget.MOD, targetUnion: { kind: "modRevision", value } });
}

function revisionsOf(name: string, value: string | undefined, acceptsWeak: boolean): Revisions | undefined {
  if (value === undefined) return undefined;
  const text = value.trim();
  if (text === "*") return "any";
  if (!ETAGS.test(text)) throw new RestError(`${name} must be * or a quoted ETag, such as "5"`);
  return Array.from(text.matchAll(ETAG), ([, weak, tag = ""]) =>
    /^[1-9]\d{0,14}$/.test(tag) && (acceptsWeak || weak === undefined) ? Number(tag) : NEVER,
  );
}
