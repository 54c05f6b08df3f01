/** Tests that the example's loop and the overlapping loop of quorate/replicate give the same guarantees. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger, silentTrace } from "@quorate/base";
import {
  ConfChangeType,
  type Entry,
  type Message,
  MessageType,
  messageTypeName,
  newConfChange,
  newConfState,
  newEntry,
  newMessage,
  newSnapshot,
  newSnapshotMetadata,
  type Snapshot,
} from "@quorate/proto";
import { type Node, type Ready, startNode } from "@quorate/raft";
import { newMembers, nodeHost, ReadyLoop, SizedLog } from "@quorate/replicate";
import { Channel } from "./channel.ts";
import type { Commit, ProposeRequest } from "./kv-store.ts";
import { RaftNode, type RaftNodeDeps, SNAPSHOT_CATCH_UP_ENTRIES } from "./raft-node.ts";

const text = (value: string): Uint8Array => new TextEncoder().encode(value);
const url = (id: bigint): string => `http://127.0.0.1:${id}`;

const LOOPS = ["RaftNode", "ReadyLoop"] as const;
type Loop = (typeof LOOPS)[number];

type Held = { readonly resolve: () => void; readonly reject: (error: Error) => void };

/**
 * A raft node with in-memory fakes of all its dependencies. `events` records its actions in order. A disk operation
 * completes at once or, with `isHolding`, when the test resolves or rejects it.
 */
class Harness {
  readonly events: string[] = [];
  readonly sent: Message[] = [];
  readonly snapshotsSent: Message[] = [];
  readonly snapshotsSaved: Snapshot[] = [];
  readonly held: Held[] = [];
  readonly storage = new SizedLog();
  readonly members = newMembers();
  readonly proposeC = new Channel<ProposeRequest>("proposeC");
  readonly node: Node;
  readonly raftNode: RaftNode | ReadyLoop;
  readonly commitsSaved: (number | undefined)[] = [];
  isHolding = false;
  getSnapshot: () => Promise<Uint8Array> = () => Promise.resolve(text("state"));
  readonly #turns: (() => void)[] = [];

  constructor(loop: Loop, id: bigint, peers: readonly bigint[], snapshotCount = 1_000_000) {
    const config = { id, electionTick: 10, heartbeatTick: 1, storage: this.storage, maxInflightMsgs: 64 };
    this.node = startNode(
      { ...config, maxSizePerMsg: 1 << 20, asyncStorageWrites: loop === "ReadyLoop" },
      peers.map((peer) => ({ id: peer, context: text(url(peer)) })),
      {
        schedule: (turn) => void this.#turns.push(turn),
        onReady: (ready: Ready) => this.raftNode.serveReady(ready),
        takesReady: () => this.raftNode instanceof RaftNode || this.raftNode.takesReady,
      },
    );
    const note = (event: string): void => void this.events.push(event);
    const commitC = new Channel<Commit>("commitC");
    commitC.receive((commit) => note(`commit ${commit.map(({ data }) => new TextDecoder().decode(data)).join(" ")}`));
    const deps: RaftNodeDeps = {
      memberId: id,
      node: this.node,
      log: this.storage,
      storage: {
        save: (hardState, entries, mustSync) => {
          if (hardState === undefined && entries.length === 0) return Promise.resolve();
          this.commitsSaved.push(hardState?.commit);
          return this.#disk(`save ${entries.length}${mustSync ? " sync" : ""}`);
        },
        saveSnapshot: (snapshot) => {
          this.snapshotsSaved.push(snapshot);
          return this.#disk(`saveSnapshot ${snapshot.metadata.index}`);
        },
        release: (index) => this.#disk(`release ${index}`),
      },
      peers: {
        send: (messages) => {
          this.sent.push(...messages);
          note(`send ${messages.map(({ type }) => messageTypeName(type)).join(" ")}`);
        },
        sendSnapshot: (m) => {
          this.snapshotsSent.push(m);
          note("sendSnapshot");
        },
        addPeer: (peer, at) => note(`addPeer ${peer} ${at}`),
        removePeer: (peer) => note(`removePeer ${peer}`),
      },
      members: this.members,
      proposeC: this.proposeC,
      commitC,
      snapshotCount,
      getSnapshot: () => this.getSnapshot(),
      recover: (data) => note(`recover ${new TextDecoder().decode(data)}`),
      onReadState: (context, index) => note(`readState ${new TextDecoder().decode(context)} ${index}`),
      onApplied: (index) => note(`applied ${index}`),
      onConfChange: (change, problem) => note(`confChange ${change} ${problem ?? "done"}`),
      onRemoved: () => note("removed"),
      onFatal: (error) => note(`fatal ${(error as Error).message}`),
      logger: silentLogger,
      trace: silentTrace,
    };
    const start = { confState: newConfState(), appliedIndex: 0, snapshotIndex: 0 };
    const publish = (entries: Commit): void => void commitC.send(entries);
    const host = { now: () => 0, nextTurn: (turn: () => void) => void this.#turns.push(turn), limits: nodeHost.limits };
    this.raftNode = loop === "RaftNode" ? new RaftNode(deps, start) : new ReadyLoop({ ...deps, publish }, start, host);
    if (this.raftNode instanceof RaftNode) this.raftNode.serveChannels();
    else
      this.proposeC.receive(({ data, dropped }) => this.node.propose(data, (error) => error && dropped(error.message)));
  }

  /** Runs turns until only held disk operations remain. */
  async settle(): Promise<void> {
    do {
      for (const turn of this.#turns.splice(0)) turn();
      await new Promise((done) => setImmediate(done));
    } while (this.#turns.length > 0);
  }

  /** What happened since the last call. */
  async happened(): Promise<string[]> {
    await this.settle();
    return this.events.splice(0);
  }

  propose(value: string): void {
    const dropped = (reason: string): void => void this.events.push(`dropped ${reason}`);
    this.proposeC.send({ data: text(value), dropped });
  }

  /** Makes this member the leader, by the votes of `voters`. */
  async lead(voters: readonly bigint[] = []): Promise<void> {
    await this.settle();
    this.node.campaign();
    await this.settle();
    const { term } = this.storage.initialState().hardState;
    for (const from of voters) this.node.step(newMessage({ type: MessageType.MsgVoteResp, from, to: this.id, term }));
    await this.settle();
    assert.equal(this.raftNode.isLeader, true);
    this.events.length = 0;
  }

  get id(): bigint {
    return this.node.status()?.id ?? 0n;
  }

  /** Steps an append from leader 1 at term 2, after the cluster's two bootstrap entries. */
  append(entries: readonly string[], commit = 2): void {
    const index = 2;
    const list = entries.map((value, i): Entry => newEntry({ term: 2, index: index + 1 + i, data: text(value) }));
    const m = { type: MessageType.MsgApp, from: 1n, to: 2n, term: 2, logTerm: 1, index, entries: list, commit };
    this.node.step(newMessage(m));
  }

  #disk(operation: string): Promise<void> {
    this.events.push(operation);
    if (!this.isHolding) return Promise.resolve();
    return new Promise((resolve, reject) => void this.held.push({ resolve, reject }));
  }
}

const appResp = (from: bigint, index: number, term = 2): Message =>
  newMessage({ type: MessageType.MsgAppResp, from, to: 1n, term, index });

function add(id: bigint, nodeId: bigint): { readonly kind: "v1"; readonly change: ReturnType<typeof newConfChange> } {
  const type = ConfChangeType.ConfChangeAddNode;
  return { kind: "v1", change: newConfChange({ id, type, nodeId, context: text(url(nodeId)) }) };
}

function remove(id: bigint, nodeId: bigint): ReturnType<typeof add> {
  return { kind: "v1", change: newConfChange({ id, type: ConfChangeType.ConfChangeRemoveNode, nodeId }) };
}

for (const loop of LOOPS)
  describe(`raftexample/raft-node: ${loop}`, () => {
    describe("the order of a Ready", () => {
      // ReadyLoop publishes one entry at a time, so that it can end a slice after any of them.
      const isSliced = loop === "ReadyLoop";
      const commits = isSliced ? ["commit a", "applied 3", "commit b"] : ["commit a b"];

      it("starts a new cluster with its members, from the log", async () => {
        const h = new Harness(loop, 1n, [1n, 2n]);
        assert.deepEqual(await h.happened(), [
          "save 2 sync",
          ...(isSliced ? ["applied 1"] : []),
          `addPeer 2 ${url(2n)}`,
          "applied 2",
        ]);
        assert.deepEqual(
          [...h.members.urls],
          [
            [1n, url(1n)],
            [2n, url(2n)],
          ],
        );
      });

      it("delays a follower's acknowledgement until the entries are saved", async () => {
        const h = new Harness(loop, 2n, [1n, 2n]);
        await h.happened();
        h.isHolding = true;
        h.append(["a", "b"], 4);
        assert.deepEqual(await h.happened(), ["save 2 sync"]);
        h.held[0]?.resolve();
        assert.deepEqual((await h.happened()).slice(0, commits.length + 2), [
          "send MsgAppResp",
          ...commits,
          "applied 4",
        ]);
      });

      it("does not count the leader's own copy before it is saved", async () => {
        const h = new Harness(loop, 1n, [1n]);
        await h.lead();
        h.isHolding = true;
        h.propose("a");
        assert.deepEqual(await h.happened(), ["save 1 sync"]);
        assert.equal(h.node.status()?.hardState.commit, 2);
        h.held[0]?.resolve();
        h.isHolding = false;
        assert.deepEqual(await h.happened(), ["save 0", "commit a", "applied 3"]);
      });

      it("publishes entries in order, changes of membership between them, and empty ones not at all", async () => {
        const h = new Harness(loop, 1n, [1n]);
        await h.lead();
        h.propose("a");
        h.propose("b");
        h.node.proposeConfChange(add(8n, 2n));
        h.propose("c");
        const events = (await h.happened()).filter((event) => !event.startsWith("save") && !event.startsWith("send"));
        const expected = [...commits, ...(isSliced ? ["applied 4"] : []), `addPeer 2 ${url(2n)}`, "confChange 8 done"];
        assert.deepEqual(events.slice(0, expected.length), expected);
      });

      it("reports read states with their contexts", async () => {
        const h = new Harness(loop, 1n, [1n]);
        await h.lead();
        h.node.readIndex(text("ctx"));
        assert.deepEqual(await h.happened(), ["readState ctx 2"]);
      });
    });

    describe("a disk that fails", () => {
      it("stops a follower: it responds to nothing and applies nothing", async () => {
        const h = new Harness(loop, 2n, [1n, 2n]);
        await h.happened();
        h.isHolding = true;
        h.append(["a"], 3);
        await h.happened();
        h.held[0]?.reject(new Error("no space left"));
        assert.deepEqual(await h.happened(), ["fatal no space left"]);
        h.isHolding = false;
        h.append(["a", "b"], 4);
        h.node.tick();
        assert.deepEqual(await h.happened(), []);
        assert.equal(h.raftNode.appliedIndex, 2);
      });

      it("stops a leader: it does not count its own copy, and sends nothing more", async () => {
        const h = new Harness(loop, 1n, [1n, 2n]);
        await h.lead([2n]);
        h.node.step(appResp(2n, 3));
        await h.happened();
        h.isHolding = true;
        h.propose("a");
        assert.deepEqual(await h.happened(), loop === "RaftNode" ? ["save 1 sync"] : ["save 1 sync", "send MsgApp"]);
        h.held[0]?.reject(new Error("sync failed"));
        assert.deepEqual(await h.happened(), ["fatal sync failed"]);
        h.node.step(appResp(2n, 4));
        h.propose("b");
        h.node.tick();
        assert.deepEqual(await h.happened(), []);
      });

      it("stops a member whose own snapshot cannot be created or saved", async () => {
        for (const isMade of [false, true]) {
          const h = new Harness(loop, 1n, [1n], 2);
          await h.lead();
          if (!isMade) h.getSnapshot = () => Promise.reject(new Error("out of memory"));
          h.propose("a");
          await h.settle();
          h.isHolding = isMade;
          h.propose("b");
          await h.settle();
          for (const { reject } of h.held) reject(new Error("out of memory"));
          await h.settle();
          assert.equal(h.events.filter((event) => event === "fatal out of memory").length, 1);
          h.events.length = 0;
          h.propose("c");
          assert.deepEqual(await h.happened(), []);
        }
      });
    });

    describe("snapshots", () => {
      const received = newSnapshot({
        // As a socket gives it.
        data: Buffer.from("..theirs").subarray(2),
        metadata: newSnapshotMetadata({ index: 9, term: 2, confState: newConfState({ voters: [1n, 2n, 3n] }) }),
      });
      const snapshotMessage = newMessage({ type: MessageType.MsgSnap, from: 1n, to: 2n, term: 2, snapshot: received });

      it("are on disk before anything else is saved, restored or answered", async () => {
        const h = new Harness(loop, 2n, [1n, 2n]);
        await h.happened();
        h.isHolding = true;
        h.node.step(snapshotMessage);
        assert.deepEqual(await h.happened(), ["saveSnapshot 9"]);
        assert.deepEqual(h.snapshotsSaved[0]?.data, text("theirs"));
        // The log takes ownership of the memory that it saves.
        assert.notEqual(h.snapshotsSaved[0]?.data?.buffer, received.data?.buffer);
        assert.equal(h.storage.snapshot().metadata.index, 0);
        h.held[0]?.resolve();
        assert.deepEqual(await h.happened(), ["save 0 sync"]);
        h.isHolding = false;
        h.held[1]?.resolve();
        const restored = ["recover theirs", "applied 9"];
        assert.deepEqual(
          await h.happened(),
          loop === "RaftNode"
            ? ["save 0 sync", "send MsgAppResp", ...restored, "release 9"]
            : [...restored, "send MsgAppResp"],
        );
        assert.equal(h.sent.at(-1)?.index, 9);
        assert.deepEqual([h.storage.firstIndex(), h.storage.lastIndex()], [10, 9]);
      });

      it("are followed by a synced HardState even if only the commit index moved, or a restart would ignore them", async () => {
        const h = new Harness(loop, 2n, [1n, 2n]);
        h.append([]);
        await h.happened();
        // Same term as before: nothing but the commit index is new.
        h.node.step(snapshotMessage);
        assert.deepEqual((await h.happened()).slice(0, 2), ["saveSnapshot 9", "save 0 sync"]);
      });

      it("change nothing when they cannot be saved", async () => {
        const h = new Harness(loop, 2n, [1n, 2n]);
        await h.happened();
        h.isHolding = true;
        h.node.step(snapshotMessage);
        await h.happened();
        h.held[0]?.reject(new Error("no space left"));
        assert.deepEqual(await h.happened(), ["fatal no space left"]);
        assert.equal(h.raftNode.appliedIndex, 2);
      });

      it("are taken every snapshotCount entries while Readys continue, and release the log before them", async () => {
        const h = new Harness(loop, 1n, [1n], 4);
        let finish: (data: Uint8Array) => void = () => {};
        h.getSnapshot = () => new Promise((resolve) => (finish = resolve));
        await h.lead();
        for (const value of ["a", "b"]) h.propose(value);
        await h.settle();
        h.propose("c");
        assert.ok((await h.happened()).includes("commit c"), "the store continues while a snapshot is made");
        finish(text("at 4"));
        assert.deepEqual(await h.happened(), ["saveSnapshot 4", "release 4"]);
        const [saved] = h.snapshotsSaved;
        assert.deepEqual([saved?.data, saved?.metadata.confState.voters], [text("at 4"), [1n]]);
        assert.equal(h.storage.snapshot().metadata.index, 4);
      });

      it(`leave ${SNAPSHOT_CATCH_UP_ENTRIES} entries in memory for followers that are a little behind`, async () => {
        const h = new Harness(loop, 1n, [1n], 100);
        await h.lead();
        for (let i = 0; i < SNAPSHOT_CATCH_UP_ENTRIES + 300; i++) {
          h.propose(`${i}`);
          if (i % 50 === 49) await h.settle();
        }
        await h.settle();
        const { index } = h.storage.snapshot().metadata;
        assert.ok(index > SNAPSHOT_CATCH_UP_ENTRIES + 100);
        assert.equal(h.storage.firstIndex(), index - SNAPSHOT_CATCH_UP_ENTRIES + 1);
      });

      it("go to a follower as they were saved, with a configuration that includes it", async () => {
        const h = new Harness(loop, 1n, [1n, 2n], 3);
        await h.lead([2n]);
        h.getSnapshot = () => Promise.resolve(text(`state at ${h.raftNode.appliedIndex}`));
        for (const [index, value] of [
          [4, "a"],
          [5, "b"],
          [6, "c"],
          [7, "d"],
        ] as const) {
          h.propose(value);
          await h.settle();
          h.node.step(appResp(2n, index));
          await h.settle();
        }
        h.node.proposeConfChange(add(8n, 3n));
        await h.settle();
        h.node.step(appResp(2n, 8));
        await h.settle();
        h.storage.compact(h.storage.snapshot().metadata.index);
        const file = h.storage.snapshot().metadata;
        assert.deepEqual(file.confState.voters, [1n, 2n]);
        // Member 3 is new and has nothing; raft must find that its log is gone.
        h.node.step({ ...appResp(3n, 7), reject: true, rejectHint: 0 });
        await h.settle();
        const [sent] = h.snapshotsSent;
        assert.deepEqual([sent?.to, sent?.snapshot?.metadata.index], [3n, file.index]);
        assert.deepEqual(sent?.snapshot?.metadata.confState, { ...file.confState, learners: [3n] });
        assert.deepEqual(sent?.snapshot?.data, text(`state at ${file.index}`));
      });
    });

    describe("changes of membership", () => {
      it("that are refused count as applied and change nothing", async () => {
        const h = new Harness(loop, 1n, [1n, 2n]);
        await h.lead([2n]);
        h.node.step(appResp(2n, 3));
        await h.happened();
        h.node.proposeConfChange(add(8n, 2n));
        await h.settle();
        h.node.step(appResp(2n, 4));
        const events = (await h.happened()).filter((event) => /^(confChange|addPeer|applied)/.test(event));
        assert.deepEqual(events, ["confChange 8 member 2 is in the cluster already", "applied 4"]);
        assert.deepEqual([...(h.node.status()?.progress.keys() ?? [])], [1n, 2n]);
      });

      it("cut the connection to a removed member, and tell a member of its own removal", async () => {
        for (const [gone, expected] of [
          [2n, "removePeer 2"],
          [1n, "removed"],
        ] as const) {
          const h = new Harness(loop, 1n, [1n, 2n]);
          await h.lead([2n]);
          h.node.step(appResp(2n, 3));
          await h.settle();
          h.node.proposeConfChange(remove(8n, gone));
          await h.happened();
          h.node.step(appResp(2n, 4));
          const events = await h.happened();
          assert.ok(events.includes(expected), events.join(", "));
          assert.ok(events.indexOf(expected) < events.indexOf("confChange 8 done"));
          assert.deepEqual([...h.members.removed], [gone]);
        }
      });
    });

    describe("stopping", () => {
      it("fails proposals that wait for a leader", async () => {
        const h = new Harness(loop, 1n, [1n, 2n]);
        await h.happened();
        h.propose("a");
        assert.deepEqual(await h.happened(), []);
        await h.raftNode.stop();
        assert.deepEqual(await h.happened(), ["dropped raft: stopped"]);
        assert.equal(h.raftNode.status(), undefined);
      });

      it("waits for a snapshot that is being saved, and handles no further Ready", async () => {
        const h = new Harness(loop, 1n, [1n], 2);
        let finish: (data: Uint8Array) => void = () => {};
        h.getSnapshot = () => new Promise((resolve) => (finish = resolve));
        await h.lead();
        let isStopped = false;
        const stopped = h.raftNode.stop().then(() => (isStopped = true));
        await h.settle();
        assert.equal(isStopped, false);
        finish(text("state"));
        await stopped;
        assert.ok(h.events.some((event) => event.startsWith("saveSnapshot")));
        h.events.length = 0;
        h.propose("a");
        assert.deepEqual(await h.happened(), ["dropped raft: stopped"]);
      });
    });
  });

describe("raftexample/raft-node: one Ready at a time", () => {
  it("saves, then sends, then publishes, and handles no other Ready before it has advanced", async () => {
    const h = new Harness("RaftNode", 1n, [1n, 2n]);
    await h.lead([2n]);
    h.node.step(appResp(2n, 3));
    await h.happened();
    h.isHolding = true;
    h.propose("a");
    assert.deepEqual(await h.happened(), ["save 1 sync"]);
    h.propose("b");
    h.propose("c");
    assert.deepEqual(await h.happened(), []);
    h.held[0]?.resolve();
    assert.deepEqual(await h.happened(), ["send MsgApp", "save 2 sync"]);
    h.node.step(appResp(2n, 4));
    h.held[1]?.resolve();
    assert.deepEqual(await h.happened(), ["send MsgApp", "save 0"]);
    h.held[2]?.resolve();
    assert.deepEqual(await h.happened(), ["send MsgApp", "commit a", "applied 4"]);
  });

  it("saves no commit index ahead of the entries that come with a snapshot", async () => {
    const h = new Harness("RaftNode", 2n, [1n, 2n]);
    await h.happened();
    const metadata = newSnapshotMetadata({ index: 9, term: 2, confState: newConfState({ voters: [1n, 2n] }) });
    const from = { from: 1n, to: 2n, term: 2 };
    const entries = [newEntry({ term: 2, index: 10, data: text("a") })];
    h.node.step(newMessage({ ...from, type: MessageType.MsgSnap, snapshot: newSnapshot({ metadata }) }));
    h.node.step(newMessage({ ...from, type: MessageType.MsgApp, index: 9, logTerm: 2, entries, commit: 10 }));
    assert.deepEqual((await h.happened()).slice(0, 3), ["saveSnapshot 9", "save 0 sync", "save 1 sync"]);
    assert.deepEqual(h.commitsSaved.slice(-2), [9, 10]);
    assert.equal(h.raftNode.appliedIndex, 10);
  });
});

describe("raftexample/raft-node: the overlapping steps of ReadyLoop", () => {
  it("sends a leader's appends while its own disk works, and applies only after", async () => {
    const h = new Harness("ReadyLoop", 1n, [1n, 2n]);
    await h.lead([2n]);
    h.node.step(appResp(2n, 3));
    await h.happened();
    h.isHolding = true;
    h.propose("a");
    assert.deepEqual(await h.happened(), ["save 1 sync", "send MsgApp"]);
    h.node.step(appResp(2n, 4));
    assert.deepEqual(await h.happened(), [], "both acknowledgements are needed");
    h.held[0]?.resolve();
    h.isHolding = false;
    assert.deepEqual(await h.happened(), ["save 0", "send MsgApp", "commit a", "applied 4"]);
  });

  it("commits with followers that are faster than the leader's disk, and applies once that has the entry", async () => {
    const h = new Harness("ReadyLoop", 1n, [1n, 2n, 3n]);
    await h.lead([2n]);
    for (const peer of [2n, 3n]) h.node.step(appResp(peer, 4));
    await h.settle();
    h.isHolding = true;
    h.propose("a");
    await h.happened();
    for (const peer of [2n, 3n]) h.node.step(appResp(peer, 5));
    assert.deepEqual(await h.happened(), ["save 0", "send MsgApp MsgApp"]);
    assert.equal(h.node.status()?.hardState.commit, 5);
    h.held[0]?.resolve();
    assert.deepEqual(await h.happened(), ["commit a", "applied 5"]);
  });

  it("gives the disk a few appends at a time, and then larger ones", async () => {
    const h = new Harness("ReadyLoop", 1n, [1n]);
    await h.lead();
    h.isHolding = true;
    for (let n = 0; n < 100; n++) {
      h.propose("a");
      await h.settle();
    }
    assert.deepEqual(await h.happened(), Array(64).fill("save 1 sync"));
    for (const { resolve } of h.held.splice(0)) resolve();
    assert.ok((await h.happened()).includes("save 36 sync"));
  });

  it("stops sending, even heartbeats, once its disk has hung for three election timeouts", async () => {
    const h = new Harness("ReadyLoop", 1n, [1n, 2n]);
    await h.lead([2n]);
    const { term } = h.storage.initialState().hardState;
    const heard = newMessage({ type: MessageType.MsgHeartbeatResp, from: 2n, to: 1n, term });
    const tick = async (): Promise<string[]> => {
      (h.raftNode as ReadyLoop).tick();
      h.node.tick();
      return h.happened();
    };
    h.isHolding = true;
    h.propose("a");
    await h.settle();
    for (let n = 1; n < 30; n++) {
      assert.ok((await tick()).join().includes("MsgHeartbeat"), `tick ${n}`);
      h.node.step(heard);
    }
    for (let n = 30; n < 35; n++) assert.deepEqual(await tick(), [], `tick ${n}`);
    for (const { resolve } of h.held) resolve();
    assert.ok((await tick()).some((event) => event.includes("MsgHeartbeat")));
  });
});
