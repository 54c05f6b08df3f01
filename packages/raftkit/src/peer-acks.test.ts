import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Message, MessageType, newMessage } from "@quorate/proto";
import {
  checkLogRegression,
  formatProgressReport,
  type LogPosition,
  PeerAckTracker,
  type PeerProgressReport,
  parseProgressReport,
} from "./peer-acks.ts";

const [SELF, A, B] = [1n, 2n, 3n];
const OWN: LogPosition = { id: SELF, term: 5, vote: A, lastIndex: 100, voters: [SELF, A, B] };

describe("control/lost-disk/peer-acks", () => {
  it("accepts an intact disk", () => {
    assert.equal(check([]), undefined);
    // All that it sent is there, and the others have moved on since.
    const sent = [vote(5, A), acknowledged(5, 100), acknowledged(4, 300), refused(9), vote(4, B)];
    assert.equal(check(sent, { lastIndex: 900 }), undefined);
  });

  it("detects a lost vote, and a vote for another candidate", () => {
    assert.match(check([vote(6, A)]) ?? "", /its vote in term 6/);
    assert.match(check([{ type: MessageType.MsgVote, term: 5 }]) ?? "", /its vote in term 5/);
    assert.equal(check([{ type: MessageType.MsgPreVote, term: 9 }]), undefined);
  });

  it("detects lost entries", () => {
    assert.match(
      check([acknowledged(5, 101), acknowledged(5, 7)]) ?? "",
      /had stored entry 101 in term 5.*ends at 100/,
    );
    assert.match(check([acknowledged(6, 1)]) ?? "", /had stored entry 1 in term 6/);
    // A later term may begin with a shorter log.
    assert.equal(check([acknowledged(4, 101), acknowledged(5, 90)]), undefined);
  });

  it("detects a leader's lost entries only if the quorum needed its disk", () => {
    const led: Partial<Message> = { type: MessageType.MsgApp, term: 5, commit: 120 };
    assert.equal(check([led], { lastIndex: 120 }, { lastIndex: 120 }), undefined);
    assert.match(
      check([led], { lastIndex: 120 }, { lastIndex: 119 }) ?? "",
      /as the leader it had committed entry 120/,
    );
    // A peer that does not respond may have stored it.
    assert.equal(check([led], { lastIndex: 120 }), undefined);
  });

  it("reports a restore, but not a log that was compacted up to one of its first entries", () => {
    let firstIndex = 1;
    const log = { firstIndex: () => firstIndex, lastIndex: () => 20, term: (index: number) => (index <= 3 ? 1 : 2) };
    const founder = new PeerAckTracker(log);
    firstIndex = 4;
    const restored = new PeerAckTracker(log);
    assert.deepEqual([founder.reportOn(A).isRestored, restored.reportOn(A).isRestored], [false, true]);
  });

  it("formats and parses a report, including 64-bit ids", () => {
    const report = reportAfter([vote(7, 2n ** 64n - 1n), acknowledged(3, 4)], 9);
    assert.deepEqual(parseProgressReport(formatProgressReport(report)), report);
    for (const text of ["", "1", "null", "[]", "{}", "404 page not found"])
      assert.equal(parseProgressReport(text), undefined);
  });
});

function vote(term: number, to: bigint): Partial<Message> {
  return { type: MessageType.MsgVoteResp, term, to };
}

function acknowledged(term: number, index: number): Partial<Message> {
  return { type: MessageType.MsgAppResp, term, index };
}

function refused(term: number): Partial<Message> {
  return { type: MessageType.MsgAppResp, term, index: 1_000, reject: true };
}

function reportAfter(sent: readonly Partial<Message>[], lastIndex: number): PeerProgressReport {
  const tracker = new PeerAckTracker({ firstIndex: () => 1, lastIndex: () => lastIndex, term: () => 0 });
  for (const message of sent) tracker.note(newMessage({ to: A, ...message, from: SELF }));
  return tracker.reportOn(SELF);
}

/** Checks `OWN` against the reports of A, which received `sent`, and optionally of B, which received nothing. */
function check(
  sent: readonly Partial<Message>[],
  a: { readonly lastIndex: number } = { lastIndex: 100 },
  b?: { readonly lastIndex: number },
): string | undefined {
  const reports = new Map([[A, reportAfter(sent, a.lastIndex)]]);
  if (b !== undefined) reports.set(B, reportAfter([], b.lastIndex));
  return checkLogRegression(OWN, reports);
}
