/**
 * Traces one write for `npm run trace` and its test: starts three members in this process, sends one PUT to the leader,
 * and matches the trace records to the 28 steps.
 */

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { silentLogger } from "@quorate/base";
import { freePort } from "@quorate/testkit";
import { type Member, startMember } from "../node-member.ts";
import { createTracePoints, type TraceRecord, WRITE_PATH_CHANNEL } from "../node-trace-channel.ts";
import { ORDER_OF_TIME, type Step, WRITE_PATH } from "../write-path.ts";

/** One observed step. `atMs` is the time since step 1. */
export type SeenStep = {
  readonly step: Step;
  readonly member: bigint;
  readonly atMs: number;
  readonly term: number | undefined;
  readonly index: number | undefined;
};

const MEMBERS = 3;
const TIMEOUT_MS = 60_000;
const POLL_MS = 10;
const KEY = "traced";

/** Traces a write, then stops the members and removes their data. Throws if a step was not observed. */
export async function traceOneWrite(): Promise<SeenStep[]> {
  const root = mkdtempSync(join(tmpdir(), "quorate-trace-"));
  const members: Member[] = [];
  try {
    members.push(...(await startMembers(root)));
    return await record(await leaderOf(members));
  } finally {
    for (const member of members) member.stop();
    await Promise.all(members.map((member) => member.ended));
    rmSync(root, { recursive: true, force: true });
  }
}

async function startMembers(root: string): Promise<Member[]> {
  const cluster: string[] = [];
  for (let i = 0; i < MEMBERS; i++) cluster.push(`http://127.0.0.1:${await freePort()}`);
  const trace = createTracePoints();
  return Promise.all(
    cluster.map((_, i) =>
      startMember(
        {
          id: BigInt(i + 1),
          cluster,
          port: 0,
          join: false,
          dataDir: join(root, `member-${i + 1}`),
          snapshotCount: 10_000,
        },
        { logger: silentLogger, trace },
      ),
    ),
  );
}

/** Waits for a leader and for all members to catch up, so that only the traced write is replicated afterwards. */
async function leaderOf(members: readonly Member[]): Promise<{ readonly member: Member; readonly id: bigint }> {
  for (const deadline = performance.now() + TIMEOUT_MS; performance.now() < deadline; await pause(POLL_MS)) {
    const statuses = members.map(
      (member) => JSON.parse(member.status()) as { id: string; commit: number; applied: number; leader: string },
    );
    const first = statuses[0];
    const isSettled = statuses.every(
      (s) => s.leader !== "0" && s.applied === first?.applied && s.commit === s.applied && s.commit > MEMBERS,
    );
    const at = members.findIndex((member) => member.isLeader());
    if (isSettled && at >= 0) return { member: members[at] as Member, id: BigInt(at + 1) };
  }
  throw new Error(`no leader within ${TIMEOUT_MS / 1000} s`);
}

async function record({ member, id }: { readonly member: Member; readonly id: bigint }): Promise<SeenStep[]> {
  const records: TraceRecord[] = [];
  const listener = (message: unknown): void => void records.push(message as TraceRecord);
  subscribe(WRITE_PATH_CHANNEL, listener);
  try {
    const response = await fetch(`http://127.0.0.1:${member.apiPort}/${KEY}`, { method: "PUT", body: "28 steps" });
    if (response.status !== 204) throw new Error(`the PUT was answered ${response.status}`);
    // The response can arrive before the last trace points are emitted, so wait for them.
    for (const deadline = performance.now() + TIMEOUT_MS; performance.now() < deadline; await pause(POLL_MS)) {
      const steps = sortIntoSteps(records, id);
      if (steps.length === WRITE_PATH.length) return steps;
    }
  } finally {
    unsubscribe(WRITE_PATH_CHANNEL, listener);
  }
  const seen = new Set(sortIntoSteps(records, id).map(({ step }) => step.number));
  const missing = WRITE_PATH.filter(({ number }) => !seen.has(number)).map(
    ({ number, point }) => `${number} (${point})`,
  );
  throw new Error(`steps not seen: ${missing.join(", ")}`);
}

/**
 * Matches each step, in order of time, to the first record of its trace point and member after the previous step's
 * record. That skips the records of heartbeats and their Readys. If the trace point reports an index, it must be that
 * of the traced entry. All follower steps are taken from the follower that appended the entry first.
 */
function sortIntoSteps(records: readonly TraceRecord[], leader: bigint): SeenStep[] {
  const entry = records.find((r) => r.name === "raft.appendEntry" && r.member === leader);
  const follower = records.find(
    (r) => r.member !== leader && r.name === "raft.handleAppendEntries" && r.index === entry?.index,
  )?.member;
  const positions = new Map<number, number>();
  let from = 0;
  for (const number of ORDER_OF_TIME) {
    const { point, side } = WRITE_PATH[number - 1] as Step;
    const member = side === "leader" ? leader : follower;
    const isOfEntry = (r: TraceRecord): boolean => r.name === point && r.member === member && r.index === entry?.index;
    const reportsIndex = records.some(isOfEntry);
    const position = records.findIndex(
      (r, i) => i >= from && (reportsIndex ? isOfEntry(r) : r.name === point && r.member === member),
    );
    if (position < 0) break;
    positions.set(number, position);
    from = position;
  }
  const start = records[positions.get(1) ?? 0]?.atMs ?? 0;
  return WRITE_PATH.flatMap((step) => {
    const found = records[positions.get(step.number) ?? records.length];
    if (found === undefined) return [];
    return [{ step, member: found.member, atMs: found.atMs - start, term: found.term, index: found.index }];
  });
}
