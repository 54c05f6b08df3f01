import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeContext, newMember, REPLICA_FORMAT } from "@quorate/machine";
import { ConfChangeType, type Message, MessageType, newConfChange, newEntry, newMessage } from "@quorate/proto";
import { Trio } from "../testing/trio.ts";
import { FEED_MS } from "./replica-feed.ts";

const REPLICA = 4n;
const { MsgApp, MsgAppResp, MsgHeartbeat, MsgHeartbeatResp, MsgProp, MsgReadIndex, MsgReadIndexResp } = MessageType;

/** Three voters and a replica that has the whole log. The test responds for the replica. */
class Fed {
  readonly trio = new Trio({ maxRequestBytes: 200_000 });
  readonly leader = this.trio.get(1n).member;

  constructor() {
    this.trio.tick(15);
    this.trio.down.add(REPLICA);
    const member = newMember({ id: REPLICA, peerUrls: ["http://replica:2380"], isLearner: true, isReplica: true });
    const context = encodeContext({ member, isPromote: false, replicaFormat: REPLICA_FORMAT });
    this.change({ type: ConfChangeType.ConfChangeAddLearnerNode, context });
    this.trio.tick();
    this.ack();
    this.trio.pass(FEED_MS);
    this.trio.isRecording = true;
  }

  get last(): number {
    return this.leader.logBounds.last;
  }

  change(fields: Parameters<typeof newConfChange>[0]): void {
    const change = newConfChange({ id: this.leader.nextId(), nodeId: REPLICA, ...fields });
    this.trio.run(1n, { kind: "changeMembership", change, waiter: [] });
  }

  event(fields: Partial<Message>) {
    const message = newMessage({ from: REPLICA, to: 1n, term: this.leader.term, ...fields });
    return { kind: "receive", message } as const;
  }

  ack(index = this.last): void {
    this.trio.run(1n, this.event({ type: MsgAppResp, index }));
  }

  /** Puts, and lets the commit index leave, which waits briefly in a rapid stream. */
  put(bytes = 10): void {
    this.trio.put(bytes);
    this.trio.pass(6);
  }

  /** The messages for the replica since the last call. */
  sent(): Message[] {
    return this.trio.sent.splice(0).filter(({ to }) => to === REPLICA);
  }

  /** The number of entries of each append since the last call, and how many of the leader's it leaves uncommitted. */
  appends(): number[][] {
    const appends = this.sent().filter(({ type }) => type === MsgApp);
    return appends.map(({ entries, commit }) => [entries.length, this.last - commit]);
  }
}

describe("member/replication/replica-feed", () => {
  it("sends a nearby replica each write at once, in one message with its commit", () => {
    const fed = new Fed();
    for (let i = 0; i < 3; i++) {
      fed.put();
      assert.deepEqual(fed.appends(), [[1, 0]]);
      fed.ack();
    }
  });

  it("merges the writes that follow an unacknowledged one, until the acknowledgement or the end of the interval", () => {
    for (const release of [(fed: Fed) => fed.ack(fed.last - 3), (fed: Fed) => fed.trio.pass(FEED_MS)]) {
      const fed = new Fed();
      for (let i = 0; i < 4; i++) fed.put();
      assert.deepEqual(fed.appends(), [[1, 3]]);
      assert.ok(fed.trio.get(1n).step().stepAgainMs! < FEED_MS);
      release(fed);
      const [merged, ...others] = fed.sent();
      assert.deepEqual([merged!.index, merged!.commit, others], [fed.last - 3, fed.last, []]);
      assert.deepEqual(
        merged!.entries.map(({ index }) => fed.last - index),
        [2, 1, 0],
      );
    }
  });

  it("sends an entry that is not committed with the next heartbeat", () => {
    const fed = new Fed();
    fed.trio.down.add(2n).add(3n);
    fed.put();
    assert.deepEqual(fed.appends(), []);
    fed.trio.tick();
    assert.deepEqual(fed.appends(), [[1, 1]]);
  });

  it("does not hold a large append", () => {
    const fed = new Fed();
    fed.put();
    fed.sent();
    fed.put(100_000);
    assert.deepEqual(fed.appends(), [[1, 1]]);
  });

  it("sends the held entries before a read index, and no heartbeat to confirm it", () => {
    const fed = new Fed();
    fed.put();
    fed.sent();
    fed.put();
    const entries = [newEntry({ data: new Uint8Array(8) })];
    fed.trio.run(1n, fed.event({ type: MsgReadIndex, term: 0, entries }));
    assert.deepEqual(
      fed.sent().map(({ type, commit, index }) => [type, type === MsgApp ? commit : index]),
      [
        [MsgApp, fed.last],
        [MsgReadIndexResp, fed.last],
      ],
    );
    fed.trio.tick(2);
    assert.equal(fed.sent().filter(({ type }) => type === MsgHeartbeat).length, 2);
  });

  it("does not delay a write through the replica", () => {
    const fed = new Fed();
    fed.put();
    fed.sent();
    fed.trio.run(1n, fed.event({ type: MsgProp, term: 0, entries: [newEntry()] }));
    assert.equal(fed.sent().at(-1)?.commit, fed.last);
  });

  it("tells a replica that its removal is committed", () => {
    const fed = new Fed();
    fed.put();
    fed.change({ type: ConfChangeType.ConfChangeRemoveNode });
    fed.trio.pass(6);
    assert.equal(fed.leader.machine.parts.cluster.replicaCount, 0);
    assert.equal(fed.sent().at(-1)?.commit, fed.last);
  });

  it("steps for a replica's response only if something can follow from it", () => {
    const fed = new Fed();
    const mayWait = (fields: Partial<Message>): boolean => fed.leader.mayWait(fed.event(fields));
    fed.put();
    const ack = { type: MsgAppResp, index: fed.last };
    assert.deepEqual([ack, { type: MsgHeartbeatResp }].map(mayWait), [true, true]);
    const urgent = [{ ...ack, reject: true }, { ...ack, term: 99 }, { type: MsgReadIndex }];
    assert.deepEqual(urgent.map(mayWait), [false, false, false]);
    fed.put();
    assert.ok(!mayWait(ack), "the next append waits for it");
    fed.trio.run(1n, { kind: "unreachable", id: REPLICA });
    assert.ok(!mayWait({ type: MsgHeartbeatResp }), "it lets the leader probe");
  });
});
