import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { openStore } from "@quorate/mvcc";
import { SingleMember } from "../testing/index.ts";
import { awaitPhysicalCompaction } from "./physical-compaction.ts";

const APPLIED = { index: 1, term: 1 };
const REVISION = 3;

/** A member whose compaction is scheduled, with a commit under way from before any row was deleted. */
function compacting(): SingleMember {
  const member = new SingleMember();
  const { store } = member.machine.parts;
  while (store.currentRev < REVISION) {
    const txn = store.write();
    txn.putBytes(Uint8Array.of(1, 2), { keyStart: 0, keyEnd: 1, valueStart: 1, valueEnd: 2, lease: 0n }, false);
    txn.end();
  }
  store.compact(REVISION);
  member.backend.startCommit(APPLIED);
  return member;
}

function deleteRows({ machine }: SingleMember): void {
  while (!machine.parts.store.stepCompaction(10));
}

/** Starts the wait. The function that it returns runs the timer, and tells whether the wait is over. */
function startWait(member: SingleMember, call = { isFinished: false }): () => boolean {
  const due: (() => void)[] = [];
  const after = (_ms: number, wake: () => void) => {
    due.push(wake);
    return () => {};
  };
  Object.assign(member, { timers: { ...member.timers, after } });
  let isDone = false;
  awaitPhysicalCompaction(member, REVISION, call, () => {
    isDone = true;
  });
  return () => {
    due.pop()?.();
    return isDone;
  };
}

describe("api/physical-compaction", () => {
  it("waits for the commit that holds the deletions, and for no later one", () => {
    const member = compacting();
    const { backend } = member;
    const isDone = startWait(member);
    deleteRows(member);
    assert.equal(isDone(), false);
    backend.finishCommit();
    assert.equal(isDone(), false);
    backend.startCommit(APPLIED);
    assert.equal(isDone(), false);
    member.machine.parts.lessor.grant(1n, 60);
    backend.finishCommit();
    assert.equal(isDone(), true);
    assert.equal(openStore(backend.crash(false)).finishedCompactRev, REVISION);
  });

  it("asks for the commit that it waits for, even if that holds only a later write", () => {
    const member = compacting();
    deleteRows(member);
    member.backend.commit(APPLIED);
    member.machine.parts.lessor.grant(1n, 60);
    assert.equal(startWait(member)(), false);
    assert.equal(member.backend.isCommitUrgent, true);
  });

  it("starts over when a snapshot replaces the backend", () => {
    const [member, installed] = [compacting(), compacting()];
    deleteRows(member);
    const isDone = startWait(member);
    installed.backend.commit(APPLIED);
    Object.assign(member, { backend: installed.backend, machine: installed.machine });
    assert.equal(isDone(), false);
    deleteRows(member);
    member.backend.commit(APPLIED);
    assert.equal(isDone(), true);
  });

  it("stops when the call has ended", () => {
    const call = { isFinished: false };
    const isDone = startWait(compacting(), call);
    assert.equal(isDone(), false);
    call.isFinished = true;
    assert.equal(isDone(), true);
  });
});
