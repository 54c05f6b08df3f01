/**
 * C6: members that have applied the same entries must have the same state, by etcd's keyspace hash and by every row of
 * the state machine. Replaying the log must also reproduce a live member's state.
 */
import { BUCKETS, type BucketName, compareBytes, equalBytes } from "@quorate/base";
import { type CompactionDigest, decodeRevision, isTombstone } from "@quorate/mvcc";
import { newViolation, type Violation } from "../history/history.ts";
import type { Row, Rows } from "./convergence-dump.ts";
import { showBytes } from "./describe.ts";

/** Longer rows are truncated in messages. */
const MAX_SHOWN_BYTES = 64;

export type MemberDump = {
  /** For messages: "m1", or "m1 rebuilt". */
  readonly name: string;
  readonly appliedIndex: number;
  readonly hashKv: { readonly hash: number; readonly revision: number; readonly compactRevision: number };
  readonly digests?: readonly CompactionDigest[];
  readonly rows: Rows;
};

/** Compares each member with the first one at the same applied index. The caller decides whether members may lag. */
export function checkConvergence(dumps: readonly MemberDump[]): Violation[] {
  const firsts = new Map<number, MemberDump>();
  const violations: Violation[] = [];
  for (const dump of dumps) {
    const first = firsts.get(dump.appliedIndex);
    if (first === undefined) firsts.set(dump.appliedIndex, dump);
    else violations.push(...compare(first, dump, "C6 members differ"));
  }
  violations.push(...compareHashes(dumps), ...compareDigests(dumps));
  return violations;
}

/** Checks that rebuilding from the log gives the live state. */
export function sameAsRebuilt(live: MemberDump, rebuilt: MemberDump): Violation[] {
  if (live.appliedIndex !== rebuilt.appliedIndex) {
    const sentence = `${live.name} has applied entry ${live.appliedIndex}, and ${rebuilt.name} has applied ${rebuilt.appliedIndex}`;
    return [newViolation("C6 rebuilt differs", sentence)];
  }
  const hashes = sameHash(live, rebuilt) ? [] : [newViolation("C6 rebuilt differs", hashSentence(live, rebuilt))];
  return [...compare(live, rebuilt, "C6 rebuilt differs"), ...hashes];
}

/** The first difference in each bucket. */
function compare(a: MemberDump, b: MemberDump, rule: string): Violation[] {
  const violations: Violation[] = [];
  for (const bucket of BUCKETS) {
    const difference = firstDifference(a.rows[bucket], b.rows[bucket]);
    if (difference === undefined) continue;
    const { row, inA, inB } = difference;
    const sentence = `at entry ${a.appliedIndex}, in ${bucket} row ${describeKey(bucket, row)}: ${describeValue(inA)} on ${a.name}, ${describeValue(inB)} on ${b.name}`;
    violations.push(newViolation(rule, sentence));
  }
  return violations;
}

type Difference = {
  readonly row: Uint8Array;
  readonly inA: Uint8Array | undefined;
  readonly inB: Uint8Array | undefined;
};

function firstDifference(a: readonly Row[], b: readonly Row[]): Difference | undefined {
  for (let i = 0; i < a.length || i < b.length; i++) {
    const [inA, inB] = [a[i], b[i]];
    const order = inA === undefined ? 1 : inB === undefined ? -1 : compareBytes(inA[0], inB[0]);
    // A row that only one of them has.
    if (order < 0) return { row: inA![0], inA: inA![1], inB: undefined };
    if (order > 0) return { row: inB![0], inA: undefined, inB: inB![1] };
    if (!equalBytes(inA![1], inB![1])) return { row: inA![0], inA: inA![1], inB: inB![1] };
  }
  return undefined;
}

/** Hashes at the same revision and compact revision must be equal, whatever the applied index. */
function compareHashes(dumps: readonly MemberDump[]): Violation[] {
  const firsts = new Map<string, MemberDump>();
  const violations: Violation[] = [];
  for (const dump of dumps) {
    const { revision, compactRevision } = dump.hashKv;
    const place = `${revision}/${compactRevision}`;
    const first = firsts.get(place);
    if (first === undefined) firsts.set(place, dump);
    else if (!sameHash(first, dump)) violations.push(newViolation("C6 hash", hashSentence(first, dump)));
  }
  return violations;
}

/** The digests of one compaction must be equal, whenever each member compacted, restarted or got a snapshot. */
function compareDigests(dumps: readonly MemberDump[]): Violation[] {
  const all = dumps.flatMap(({ name, digests = [] }) => digests.map((digest) => ({ name, ...digest })));
  return all.flatMap(({ name, compactRevision, digest }) => {
    const first = all.find((other) => other.compactRevision === compactRevision)!;
    const sentence = `${first.name} and ${name} have different digests of the compaction at ${compactRevision}`;
    return first.digest === digest ? [] : newViolation("C6 hash", sentence);
  });
}

function sameHash({ hashKv: a }: MemberDump, { hashKv: b }: MemberDump): boolean {
  return a.hash === b.hash && a.revision === b.revision && a.compactRevision === b.compactRevision;
}

function hashSentence(a: MemberDump, b: MemberDump): string {
  const text = ({ name, hashKv }: MemberDump): string =>
    `${hashKv.hash} at revision ${hashKv.revision} (compacted to ${hashKv.compactRevision}) on ${name}`;
  return `the keyspace hashes to ${text(a)}, and to ${text(b)}`;
}

function describeKey(bucket: BucketName, key: Uint8Array): string {
  if (bucket !== "key") return showBytes(key);
  const { main, sub } = decodeRevision(key);
  return `${main}.${sub}${isTombstone(key) ? " (deletion)" : ""}`;
}

function describeValue(value: Uint8Array | undefined): string {
  return value === undefined ? "nothing" : showBytes(value, MAX_SHOWN_BYTES);
}
