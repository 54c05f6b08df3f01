import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Message, MessageType, newEntry, newMessage } from "@quorate/proto";
import { DeferredCommits } from "./deferred-commits.ts";

const commitOnly = (commit: number, to = 2n): Message =>
  newMessage({ type: MessageType.MsgApp, to, term: 1, index: 9, logTerm: 1, commit });
const append = (to = 2n): Message => ({ ...commitOnly(5, to), entries: [newEntry({ index: 10, term: 1 })] });
const heartbeat = (to = 2n): Message => newMessage({ type: MessageType.MsgHeartbeat, to, term: 1, commit: 5 });

/** What is sent at the end of a step with these messages, and when the rest is due. */
function step(
  commits: DeferredCommits,
  nowMs: number,
  ...sent: readonly Message[]
): { readonly messages: Message[]; readonly stepAgainMs: number | undefined } {
  const effects = { messages: [] as Message[], stepAgainMs: undefined as number | undefined };
  for (const message of sent) commits.post(message, effects.messages);
  commits.release(nowMs, effects);
  return effects;
}

describe("member/replication/deferred-commits", () => {
  it("tells of a commit index after a moment where nothing else is said", () => {
    const commits = new DeferredCommits();
    const [first, second] = [commitOnly(5), commitOnly(6)];
    assert.deepEqual(step(commits, 100, first), { messages: [], stepAgainMs: 1 });
    assert.deepEqual(step(commits, 100.75, second), { messages: [], stepAgainMs: 0.25 }, "a newer one waits no longer");
    assert.deepEqual(step(commits, 101), { messages: [second], stepAgainMs: undefined });
    assert.deepEqual(step(commits, 102), { messages: [], stepAgainMs: undefined });
  });

  it("leaves it out where an append with entries says it, for that follower alone", () => {
    const commits = new DeferredCommits();
    const [entries, other] = [append(2n), commitOnly(5, 3n)];
    assert.deepEqual(step(commits, 100, commitOnly(5, 2n), other, entries).messages, [entries]);
    assert.deepEqual(step(commits, 101).messages, [other]);
  });

  it("waits only while appends follow commits within that moment", () => {
    const commits = new DeferredCommits();
    const commit = commitOnly(5);
    step(commits, 100, commit);
    step(commits, 107, append());
    assert.deepEqual(step(commits, 108, commit), { messages: [commit], stepAgainMs: undefined });
    step(commits, 108.5, append());
    assert.deepEqual(step(commits, 109, commit), { messages: [], stepAgainMs: 1 });
  });

  it("sends it before any other message", () => {
    const commits = new DeferredCommits();
    const [first, beat] = [commitOnly(5), heartbeat()];
    assert.deepEqual(step(commits, 100, first), { messages: [], stepAgainMs: 1 });
    assert.deepEqual(step(commits, 100.5, beat), { messages: [first, beat], stepAgainMs: undefined });
  });

  it("keeps no follower waiting whose clients wait for its entries", () => {
    const commits = new DeferredCommits();
    commits.proposedBy(2n);
    const before = commitOnly(9);
    assert.deepEqual(step(commits, 100, before).messages, [before], "their index is not known yet");
    const entries = append();
    assert.deepEqual(step(commits, 101, entries).messages, [entries]);
    const [other, theirs, later] = [commitOnly(9), commitOnly(10), commitOnly(11)];
    assert.deepEqual(step(commits, 102, other).messages, [other]);
    assert.deepEqual(step(commits, 103, theirs).messages, [theirs]);
    assert.deepEqual(step(commits, 104, later).messages, [], "nobody waits any more");
  });
});
