/** Three members with instant network and disks. The test controls the clock, lost messages and snapshot transfers. */
import { assert, MemoryBackend } from "@quorate/base";
import {
  type Entry,
  type EntryBatch,
  encodeEntry,
  joinEncodedEntries,
  type Message,
  newPutRequest,
  type SnapshotMetadata,
} from "@quorate/proto";
import type { LogRange } from "@quorate/raftkit";
import type { MemberEvent } from "../events.ts";
import type { MemberOptions } from "../member-options.ts";
import { type Answers, LoneMember, stateAt, TICK_MS } from "./lone-member.ts";

const IDS = [1n, 2n, 3n];
/** Entries that one read of a disk returns. */
const READ_ENTRIES = 4;

export class Trio {
  /** Members that receive nothing. */
  readonly down: Set<bigint> = new Set();
  /** Every MsgSnap so far. None arrives before `deliverSnapshot`. */
  readonly snapshots: Message[] = [];
  /** Every other message that was sent while `isRecording`. */
  readonly sent: Message[] = [];
  isRecording = false;
  /** Every read of a disk so far. */
  readonly reads: LogRange[] = [];
  canRead = true;
  /** Each member's entries on disk, by index. */
  readonly #disks = new Map(IDS.map((id) => [id, new Map<number, Entry>()]));
  readonly #keepsDisks: boolean;
  readonly #members: readonly LoneMember[];

  /** Member 1 is the leader. */
  constructor(options: Partial<MemberOptions> = {}) {
    this.#keepsDisks = options.residentLogBytes !== undefined;
    this.#members = IDS.map((id) => new LoneMember({ ...options, id }, IDS));
    for (const id of IDS) this.run(id);
    this.run(1n, { kind: "campaign" });
    this.tick();
  }

  get(id: bigint): LoneMember {
    return this.#members[IDS.indexOf(id)]!;
  }

  /** Proposes a put with an unknown lease: it goes through the log, but does not fill the backends. */
  put(bytes: number, at = 1n): Answers {
    const value = newPutRequest({ key: Uint8Array.of(1), value: new Uint8Array(bytes), lease: 7n });
    const { event, answers } = this.get(at).request({ kind: "put", value });
    this.run(at, event);
    return answers;
  }

  /** Advances the clocks and steps every member. */
  pass(ms: number): void {
    for (const lone of this.#members) lone.nowMs += ms;
    for (const id of IDS) this.run(id);
  }

  tick(count = 1): void {
    for (let i = 0; i < count; i++) {
      this.pass(TICK_MS);
      for (const id of IDS) this.run(id, { kind: "tick" });
    }
  }

  /** Ends the latest transfer. Returns a function that ends the installation. */
  deliverSnapshot(): () => void {
    const message = this.snapshots.at(-1);
    assert(message?.snapshot !== undefined, "a snapshot is being sent");
    const metadata: SnapshotMetadata = message.snapshot.metadata;
    this.run(1n, { kind: "snapshotSent", id: message.to, outcome: "finish" });
    this.run(message.to, { kind: "receive", message });
    return () => this.run(message.to, { kind: "installed", metadata, ...stateAt(metadata.index) });
  }

  /** Steps a member, and then every member that receives a message, until nothing is left to do. */
  run(first: bigint, ...firstEvents: MemberEvent<Answers>[]): void {
    const queue = [{ id: first, events: firstEvents }];
    for (const { id, events } of queue) {
      if (this.down.has(id)) continue;
      const lone = this.get(id);
      const { messages, snapshots, saveSnapshot, readLog, appends, more } = lone.step(...events);
      if (lone.member.backend instanceof MemoryBackend) lone.member.backend.finishCommit();
      this.snapshots.push(...snapshots);
      if (this.isRecording) this.sent.push(...messages);
      if (this.#keepsDisks)
        for (const entry of appends.flatMap(({ entries }) => entries)) this.#disks.get(id)!.set(entry.index, entry);
      const next: MemberEvent<Answers>[] = lone.pending.splice(0).map((append) => ({ kind: "appended", append }));
      if (saveSnapshot !== undefined) next.push({ kind: "snapshotSaved", metadata: saveSnapshot.metadata });
      if (readLog !== undefined) next.push({ kind: "logRead", lo: readLog.lo, batch: this.#read(id, readLog) });
      if (more || next.length > 0) queue.push({ id, events: next });
      for (const message of messages) queue.push({ id: message.to, events: [{ kind: "receive", message }] });
    }
  }

  #read(id: bigint, { lo, hi }: LogRange): EntryBatch | undefined {
    this.reads.push({ lo, hi });
    const indexes = Array.from({ length: Math.min(READ_ENTRIES, hi - lo) }, (_, i) => lo + i);
    const encoded = indexes.map((index) => encodeEntry(this.#disks.get(id)!.get(index)!));
    return this.canRead ? joinEncodedEntries(encoded) : undefined;
  }
}
