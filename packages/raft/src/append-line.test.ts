import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Message, newEntry, newHardState, newMessage, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import { type Append, AppendLine } from "./append-line.ts";

describe("raft/append-line", () => {
  it("submits appends at once, and reports them in order once they are durable", () => {
    const log = new HeldLog();
    const [a, b] = [append({ index: 1 }), append({ index: 2 })];
    log.line.add(a);
    log.line.add(b);
    assert.deepEqual(log.writes, ["save 1 sync", "save 2 sync"]);
    assert.deepEqual(log.finish(0), [a]);
    assert.deepEqual(log.finish(1), [a, b]);
  });

  it("delays the responses of a commit-only append until earlier appends are durable", () => {
    const log = new HeldLog();
    const [entry, commit] = [append({ index: 1 }), append({ commit: 1, responses: [newMessage()] })];
    log.line.add(entry);
    log.line.add(commit);
    assert.deepEqual(log.finish(1), []);
    assert.deepEqual(log.finish(0), [entry, commit]);
  });

  it("does not report a commit-only append without responses", () => {
    const log = new HeldLog();
    log.line.add(append({ commit: 1 }));
    assert.deepEqual(log.finish(0), []);
    assert.deepEqual(log.writes, ["save - lazy"]);
  });

  it("holds later appends until a received snapshot is saved", () => {
    const log = new HeldLog();
    const [snapshot, entry, second] = [append({ snapshot: 10 }), append({ index: 11 }), append({ snapshot: 20 })];
    for (const one of [snapshot, entry, second]) log.line.add(one);
    assert.deepEqual(log.writes, ["snapshot 10"]);
    assert.deepEqual(log.finish(0), []);
    assert.deepEqual(log.writes, ["snapshot 10", "save - sync"]);
    assert.deepEqual(log.finish(1), [snapshot]);
    assert.deepEqual(log.writes.slice(2), ["save 11 sync"]);
    log.finish(2);
    assert.deepEqual(log.writes.slice(3), ["snapshot 20"]);
    log.finish(3);
    assert.deepEqual(log.finish(4), [snapshot, entry, second]);
  });

  it("saves the commit index of a received snapshot before the entries after it", () => {
    const log = new HeldLog();
    log.line.add(append({ snapshot: 10, commit: 10, index: 11 }));
    assert.deepEqual(log.finish(0), []);
    assert.deepEqual(log.writes.slice(1), ["save - sync"]);
    assert.deepEqual(log.finish(1), []);
    assert.deepEqual(log.writes.slice(2), ["save 11 sync"]);
    assert.equal(log.finish(2).length, 1);
  });

  it("calls whenDurable once earlier appends are durable, without waiting for later ones", () => {
    const log = new HeldLog();
    const calls: string[] = [];
    log.line.whenDurable(() => calls.push("nothing yet"));
    log.line.add(append({ index: 1 }));
    log.line.whenDurable(() => calls.push("one"));
    log.line.add(append({ index: 2 }));
    assert.deepEqual(calls, ["nothing yet"]);
    log.finish(0);
    assert.deepEqual(calls, ["nothing yet", "one"]);
  });

  it("works with a log that completes synchronously", () => {
    const reported: Append[] = [];
    const log = {
      save: (_1: unknown, _2: unknown, _3: boolean, done: () => void) => done(),
      saveSnapshot: (_: unknown, done: () => void) => done(),
    };
    const line = new AppendLine(log, (one) => reported.push(one));
    const appends = [append({ index: 1 }), append({ snapshot: 10, index: 11 }), append({ index: 12 })];
    for (const one of appends) line.add(one);
    assert.deepEqual(reported, appends);
  });
});

/** A fake log that records each write, and completes it when the test calls `finish`. */
class HeldLog {
  readonly writes: string[] = [];
  readonly reported: Append[] = [];
  readonly line: AppendLine;
  readonly #done: (() => void)[] = [];

  constructor() {
    this.line = new AppendLine(
      {
        save: (_state, entries, mustSync, done) =>
          this.#hold(`save ${entries[0]?.index ?? "-"} ${mustSync ? "sync" : "lazy"}`, done),
        saveSnapshot: ({ metadata }, done) => this.#hold(`snapshot ${metadata.index}`, done),
      },
      (one) => void this.reported.push(one),
    );
  }

  finish(n: number): Append[] {
    this.#done[n]?.();
    return this.reported;
  }

  #hold(what: string, done: () => void): void {
    this.writes.push(what);
    this.#done.push(done);
  }
}

type Init = {
  readonly index?: number;
  readonly commit?: number;
  readonly snapshot?: number;
  readonly responses?: readonly Message[];
};

function append({ index, commit, snapshot, responses = [] }: Init): Append {
  return {
    snapshot:
      snapshot === undefined
        ? undefined
        : newSnapshot({ metadata: newSnapshotMetadata({ index: snapshot, term: 1 }), data: new Uint8Array(1) }),
    hardState: commit === undefined ? undefined : newHardState({ term: 1, commit }),
    entries: index === undefined ? [] : [newEntry({ index, term: 1 })],
    mustSync: index !== undefined || snapshot !== undefined,
    responses,
  };
}
