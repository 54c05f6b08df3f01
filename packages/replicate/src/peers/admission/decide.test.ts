/**
 * Records what a replica does with a peer, for every combination of its own state, the peer's status and its record of
 * the peer. Each combination is played through `PeerView`. testdata/admission.txt counts the outcomes for each state of
 * the replica. Its digest covers the rest: the texts of errors and logs, the replies, and what is saved.
 */
import assert from "node:assert/strict";
import { createHash, type Hash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { describe, it } from "node:test";
import { EntryType, MessageType, newEntry, newHardState, newMessage } from "@quorate/proto";
import { formatProgressReport, PeerAckTracker } from "@quorate/raftkit";
import { fromJson, toJson } from "../../json.ts";
import { LIMITS } from "../../limits.ts";
import type { SizedLog } from "../../loop/sized-log.ts";
import { replayLog } from "../../loop/start-raft.ts";
import { type Members, newMembers } from "../../members.ts";
import { PeerView } from "../peer-view.ts";
import { type PeerStatus, statusIn, statusMessage } from "../status.ts";
import type { LineageStatus } from "./lineage.ts";

const RECORDED = new URL("../../../testdata/admission.txt", import.meta.url);
const RUN_ID = new Uint8Array(8);
const THREE = "1, 2, 3";

/** The state of replica 1. */
type Self = LineageStatus & {
  /** "f" is the entry of a first member, "c" a later change of members, and "e" any other entry. */
  readonly log: string;
  readonly applied?: number;
  readonly voters: readonly number[];
  readonly learners?: readonly number[];
  readonly removed?: readonly number[];
  readonly isFounding?: boolean;
};
type Started = Self & { readonly sizedLog: SizedLog };

const SELVES: Readonly<Record<string, Self>> = {
  "founding with two others": { log: "", voters: [1, 2, 3], firstMembers: THREE, isFounding: true },
  "founding with four others": { log: "", voters: [1, 2, 3, 4, 5], firstMembers: "1, 2, 3, 4, 5", isFounding: true },
  "joining empty": { log: "", voters: [1, 2, 3], isBlank: true },
  "only the first members in its log": { log: "fff", voters: [1, 2, 3], firstMembers: THREE },
  "first members partly applied": { log: "fffe", applied: 1, voters: [1], firstMembers: THREE },
  running: { log: "fffe", voters: [1, 2, 3], firstMembers: THREE },
  "first members forgotten": { log: "ee", voters: [1, 2, 3] },
  restored: { log: "ee", voters: [1, 2, 3], restoreId: "r1" },
  "only voter": { log: "fe", voters: [1], firstMembers: "1" },
  "only voter, with the peer as learner": { log: "ece", voters: [1], learners: [2] },
  "only voter, with an unapplied change": { log: "eec", applied: 2, voters: [1] },
  "only voter, the peer removed": { log: "ece", voters: [1], removed: [2] },
  "log cut within the first members": { log: "f", voters: [1] },
};

const NO_ACKS = new PeerAckTracker(replayLog({ hardState: newHardState(), entries: [] })).reportOn(1n);
const PASSED = { run: RUN_ID.toHex(), report: formatProgressReport(NO_ACKS) };
const START_CHECKS = [
  { ...PASSED, run: "an earlier run" },
  PASSED,
  { ...PASSED, problem: "lostData" },
  { ...PASSED, problem: "mustJoin" },
  { ...PASSED, report: formatProgressReport({ ...NO_ACKS, voteTerm: 9, vote: 2n }) },
];

const MESSAGES = {
  vote: { type: MessageType.MsgVote, term: 3, rejectHint: 1 },
  heartbeat: { type: MessageType.MsgHeartbeat, term: 3, rejectHint: 1 },
  append: { type: MessageType.MsgApp, term: 3, index: 9, logTerm: 2 },
  snapshot: { type: MessageType.MsgSnap, term: 3 },
  contradiction: { type: MessageType.MsgApp, term: 3, index: 1, logTerm: 2 },
};

const DIMENSIONS = {
  restoreId: [undefined, "r1", "r2"],
  firstMembers: ["unknown", "same", "other"],
  phase: ["running", "founding", "blank"],
  /** The storage ids by which the peer knows this replica, and this replica the peer. "old" shows a wipe. */
  knownAs: ["own", "old"],
  knows: [undefined, "old"],
  startCheck: START_CHECKS,
  /** What happened before the status: nothing, the peer accepted this replica, or replica 3 sent the same status. */
  before: ["nothing", "accepted", "third"],
  messages: [
    ["vote", "heartbeat", "append", "snapshot", "contradiction"],
    ["snapshot", "append"],
  ],
} as const;

type Combination = { readonly [Name in keyof typeof DIMENSIONS]: (typeof DIMENSIONS)[Name][number] };

function combinations(): Combination[] {
  return Object.entries(DIMENSIONS).reduce(
    (all, [name, values]) => all.flatMap((some) => values.map((value) => ({ ...some, [name]: value }))),
    [{}],
  );
}

function logOf({ log }: Self): SizedLog {
  const entries = [...log].map((kind, i) =>
    newEntry({
      index: i + 1,
      term: kind === "f" ? 1 : 2,
      type: kind === "e" ? EntryType.EntryNormal : EntryType.EntryConfChange,
    }),
  );
  return replayLog({ hardState: newHardState({ term: entries.at(-1)?.term ?? 0 }), entries });
}

function membersOf({ voters, learners = [], removed = [] }: Self): Members {
  const urls = new Map([...voters, ...learners].map((id) => [BigInt(id), `u${id}`]));
  return { ...newMembers(), urls, learners: new Set(learners.map(BigInt)), removed: new Set(removed.map(BigInt)) };
}

function statusOf(
  self: Self,
  { restoreId, firstMembers, phase, knownAs, startCheck }: Partial<Combination>,
): PeerStatus {
  return {
    ...{ run: "b", disk: "new", startedEmpty: true, isDurable: true, version: 0, silentMs: [], compared: 0 },
    restoreId,
    firstMembers: { same: self.firstMembers ?? THREE, other: "2, 7" }[firstMembers],
    isFounding: phase === "founding",
    isBlank: phase === "blank",
    applied: phase === "running" ? 5 : 0,
    records: [["1", { disk: knownAs, version: 0 }]],
    startCheck,
  };
}

function viewOf(self: Started, knows: string | undefined, note: (what: string, detail: string) => void): PeerView {
  const { restoreId, firstMembers, isBlank, isFounding = false, applied = self.log.length } = self;
  const peers = knows === undefined ? [] : [["2", { disk: knows, version: 0 }]];
  const peerInfo = toJson({ disk: "own", startedEmpty: true, peers, differences: [], firstMembers });
  const savePeerInfo = async (data: Uint8Array): Promise<void> => note("saved", JSON.stringify(fromJson(data)));
  const members = membersOf(self);
  return new PeerView({
    ...{ id: 1n, runId: RUN_ID, version: 0, usesCodec: false, acceptsStreams: false, configured: [], isFounding },
    lineage: { restoreId, firstMembers, isBlank },
    storage: { restored: { isNew: false, peerInfo, hardState: newHardState() }, savePeerInfo },
    log: self.sizedLog,
    members: () => members,
    leader: () => 0n,
    appliedIndex: () => applied,
    host: { now: () => 0, nextTurn: () => {}, limits: LIMITS },
    send: (message) => message.to === 2n && note("reply", JSON.stringify(statusIn(message))),
    onFailed: (error) => note(`ends ${error.code}`, error.message),
    logger: { warn: (line) => note("warns", line), error: (line) => note("logs", line) },
  });
}

/** Returns the visible outcome of one combination, and adds its details to `hash`. */
async function play(self: Started, combination: Combination, hash: Hash): Promise<string> {
  const outcome: string[] = [];
  const view = viewOf(self, combination.knows, (what, detail) => {
    if (what !== "saved" && what !== "reply") outcome.push(what);
    hash.update(`${what} ${detail}\n`);
  });
  const status = statusOf(self, combination);
  if (combination.before === "third") view.receive(statusMessage(3n, 1n, status));
  if (combination.before === "accepted") {
    const alike = { restoreId: self.restoreId, phase: "founding", knownAs: "own", startCheck: PASSED };
    view.receive(statusMessage(2n, 1n, { ...statusOf(self, alike), run: "a" }));
  }
  // The second status shows what is logged only once.
  for (let i = 0; i < 2; i++) view.receive(statusMessage(2n, 1n, status));
  if (self.isFounding && !view.isFounding) outcome.push("founds");
  for (const name of combination.messages)
    if (view.receive(newMessage({ from: 2n, to: 1n, ...MESSAGES[name] }))) outcome.push(name);
  // The reply waits until the records are saved.
  for (let i = 0; i < 4; i++) await Promise.resolve();
  view.tick();
  await view.stop();
  hash.update(`${outcome}\n`);
  return outcome.join(", ") || "nothing";
}

async function record(name: string, self: Self): Promise<string> {
  const hash = createHash("sha256");
  const counts = new Map<string, number>();
  const withLog = { ...self, sizedLog: logOf(self) };
  for (const combination of combinations()) {
    const outcome = await play(withLog, combination, hash);
    counts.set(outcome, (counts.get(outcome) ?? 0) + 1);
  }
  const lines = [...counts].sort().map(([outcome, count]) => `${`${count}`.padStart(6)} ${outcome}\n`);
  return `${name} (${hash.digest("hex").slice(0, 16)})\n${lines.join("")}`;
}

describe("replicate/admission", () => {
  it("treats a peer as recorded, in every combination", async () => {
    const sections: string[] = [];
    for (const [name, self] of Object.entries(SELVES)) sections.push(await record(name, self));
    if (process.env["REWRITE"] === "1") writeFileSync(RECORDED, sections.join("\n"));
    assert.equal(sections.join("\n"), readFileSync(RECORDED, "utf8"));
  });
});
