/**
 * One raft member with in-memory storage and an application that only records, for tests that step messages by hand and
 * inspect the output.
 */
import { hasCode } from "@quorate/base";
import { type ConfState, type Entry, type Message, MessageType, newMessage, ProtoError } from "@quorate/proto";
import {
  type Config,
  confChangeAsV2,
  confChangeOfEntry,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  MemoryStorage,
  type NodeId,
  RaftError,
  RawNode,
  type Ready,
  StateType,
  storedHardState,
} from "@quorate/raft";
import { DEFAULT_RAFT_CONFIG, recordingLogger, snapshotAt } from "./raft-fixtures.ts";

export type RawMemberInit = Partial<Omit<Config, "storage" | "logger">> & {
  readonly voters?: readonly NodeId[];
  readonly learners?: readonly NodeId[];
  /** Continues on this storage instead of an empty one. */
  readonly storage?: MemoryStorage;
  /** Ignores undecodable entries and invalid changes, for tests with hostile input. */
  readonly isTolerant?: boolean;
};

/** Bound on Readys in a row: a member that never becomes idle fails its test. */
const MAX_READYS = 1000;

export class RawMember {
  readonly raw: RawNode;
  readonly storage: MemoryStorage;
  /** Log lines, with their level. */
  readonly lines: string[] = [];
  /** The messages sent, oldest first. */
  readonly sent: Message[] = [];
  readonly applied: Entry[] = [];
  /** What `applyConfChange` returned, in order. */
  readonly confStates: ConfState[] = [];
  readonly #async: boolean;
  readonly #isTolerant: boolean;

  constructor({ voters, learners, storage, isTolerant = false, ...config }: RawMemberInit = {}) {
    this.storage = storage ?? storageWith(voters ?? [1n], learners ?? []);
    this.#isTolerant = isTolerant;
    this.#async = config.asyncStorageWrites ?? false;
    this.raw = new RawNode({
      ...DEFAULT_RAFT_CONFIG,
      ...config,
      storage: this.storage,
      logger: recordingLogger(this.lines),
    });
  }

  /** A member that has won its election, with no pending work. */
  static leader(init: RawMemberInit = {}): RawMember {
    const member = new RawMember(init);
    member.elect();
    return member;
  }

  /** Campaigns, and wins with the vote of member 2 unless its own is enough. */
  elect(): void {
    this.raw.campaign();
    this.settle();
    if (this.raw.basicStatus().raftState !== StateType.Leader)
      this.#respond({ type: MessageType.MsgVoteResp, from: 2n });
  }

  /** A peer acknowledges the log up to `index`; then settles. */
  acknowledge(from: NodeId, index: number = this.storage.lastIndex()): void {
    this.#respond({ type: MessageType.MsgAppResp, from, index });
  }

  /** Handles Readys until the node is idle, and returns them. */
  settle(): Ready[] {
    const readys: Ready[] = [];
    while (this.raw.hasReady()) {
      if (readys.length === MAX_READYS) throw new Error(`${MAX_READYS} Readys without becoming idle`);
      const ready = this.raw.ready();
      readys.push(ready);
      if (this.#async) for (const m of ready.messages) this.#dispatch(m);
      else this.#work(ready);
    }
    return readys;
  }

  /** Takes what was sent so far. */
  take(): Message[] {
    return this.sent.splice(0);
  }

  #respond(init: Partial<Message>): void {
    const { id, hardState } = this.raw.basicStatus();
    this.raw.step(newMessage({ to: id, term: hardState.term, ...init }));
    this.settle();
  }

  #work(ready: Ready): void {
    this.storage.save(ready);
    this.sent.push(...ready.messages);
    for (const entry of ready.committedEntries) this.#apply(entry);
    this.raw.advance();
  }

  #dispatch(m: Message): void {
    if (m.to === LOCAL_APPEND_THREAD) {
      this.storage.save({ hardState: storedHardState(m), snapshot: m.snapshot, entries: m.entries });
    } else if (m.to === LOCAL_APPLY_THREAD) {
      for (const entry of m.entries) this.#apply(entry);
    } else {
      this.sent.push(m);
      return;
    }
    for (const response of m.responses) {
      if (response.to === this.raw.basicStatus().id) this.#stepOwn(response);
      else this.sent.push(response);
    }
  }

  /** At the largest terms and indexes, a member rejects its own responses. */
  #stepOwn(response: Message): void {
    try {
      this.raw.step(response);
    } catch (error) {
      if (!this.#isTolerant || !(error instanceof RaftError)) throw error;
    }
  }

  #apply(entry: Entry): void {
    this.applied.push(entry);
    try {
      const change = confChangeOfEntry(entry);
      if (change !== undefined) this.confStates.push(this.raw.applyConfChange(confChangeAsV2(change)));
    } catch (error) {
      if (!this.#isTolerant || !(hasCode(error, "InvalidConfChange") || error instanceof ProtoError)) throw error;
    }
  }
}

/** A storage with only a configuration. */
export function storageWith(voters: readonly NodeId[], learners: readonly NodeId[] = []): MemoryStorage {
  const storage = new MemoryStorage();
  storage.applySnapshot(snapshotAt(0, 0, { voters: [...voters], learners: [...learners] }));
  return storage;
}
