/**
 * A host on ports that the test controls. The test triggers each turn; the log, the peers and the opening of a received
 * snapshot record their calls, and complete when the test says so.
 */
import { MemoryBackend, messageOf, Prng, silentLogger } from "@quorate/base";
import { encodeContext, newMember, openMachine } from "@quorate/machine";
import type { MemberOptions } from "@quorate/member";
import { type Message, MessageType, newConfState, newMessage, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import { MemoryStorage } from "@quorate/raft";
import { MemberHost } from "../member-host.ts";
import type { Opened } from "../ports.ts";
import { ServedMember } from "../served-member.ts";

export const OWN_ID = 0xan;
export const OTHER_ID = 0xbn;
const TERM = 5;

type Rows = MemoryBackend;

export class LoneHost {
  readonly host: MemberHost<Rows, Rows>;
  readonly served: ServedMember<Rows, Rows>;
  /** The calls of the ports and the notifications, in order. */
  readonly noted: string[] = [];
  /** Pending log operations: call one to complete it. */
  readonly writes: (() => void)[] = [];
  readonly sent: Message[] = [];
  readonly images: Rows[] = [];
  readonly opening: { readonly index: number; readonly opened: (opened: Opened<Rows>) => void }[] = [];
  nowMs = 0;
  #turns: (() => void)[] = [];

  constructor(voters: readonly bigint[] = [OWN_ID]) {
    const backend = new MemoryBackend();
    const bootstrap = voters.map((id) => {
      const member = newMember({ id, peerUrls: [`http://peer-${id}:2380`] });
      return { id, context: encodeContext({ member, isPromote: false }) };
    });
    const start = {
      log: new MemoryStorage(),
      machine: openMachine(backend),
      backend,
      snapshotIndex: 0,
      confState: newConfState(),
      bootstrap,
    };
    this.host = new MemberHost<Rows, Rows>(OPTIONS, start, {
      log: {
        save: (_state, entries, mustSync, done) =>
          this.#write(`save ${entries.length}${mustSync ? " synced" : ""}`, done),
        saveSnapshot: ({ metadata }, done) => this.#write(`save snapshot ${metadata.index}`, done),
        read: (_lo, _hi, use) => use(undefined),
        release: (index) => void this.noted.push(`release ${index}`),
      },
      peers: {
        send: (messages) => void this.sent.push(...messages),
        sendSnapshot: ({ snapshot }, image) => {
          this.noted.push(`send snapshot ${snapshot?.metadata.index}`);
          this.images.push(image);
        },
        addPeer: (id) => void this.noted.push(`add ${id}`),
        updatePeer: (id) => void this.noted.push(`update ${id}`),
        removePeer: (id) => void this.noted.push(`remove ${id}`),
        removeAllPeers: () => void this.noted.push("remove all"),
        activeSince: () => 0,
      },
      backends: {
        takeImage: (use) => use({ rows: this.host.backend, applied: this.host.backend.committed, image: backend }),
        open: ({ index }, opened) => void this.opening.push({ index, opened }),
        replaced: (_old, { index }) => void this.noted.push(`replaced by ${index}`),
        sizeBytes: () => 0,
        sizeInUseBytes: () => 0,
      },
      now: () => this.nowMs,
      timers: { after: () => () => undefined },
      schedule: (turn) => void this.#turns.push(turn),
      logger: silentLogger,
    });
    this.served = new ServedMember(this.host);
  }

  start(): this {
    this.host.start({
      afterStep: () => this.served.afterStep(),
      leadChanged: () => void this.noted.push("lead changed"),
      askVersions: () => undefined,
      removed: () => void this.noted.push("removed"),
      failed: (error) => void this.noted.push(`failed: ${messageOf(error)}`),
    });
    return this;
  }

  /** One turn of the event loop. */
  turn(): void {
    for (const turn of this.#turns.splice(0)) turn();
  }

  /** Runs turns until idle, with a log that completes at once. */
  settle(): this {
    while (this.#turns.length > 0 || this.writes.length > 0) {
      for (const done of this.writes.splice(0)) done();
      this.turn();
    }
    return this;
  }

  /** Starts the host, makes it the leader of a cluster of one, and applies its initial entries. */
  lead(): this {
    this.start().host.push({ kind: "campaign" });
    return this.settle();
  }

  /** The leader sends the state at `index`. */
  receiveSnapshot(index: number): void {
    const confState = newConfState({ voters: [OWN_ID, OTHER_ID] });
    const snapshot = newSnapshot({ metadata: newSnapshotMetadata({ index, term: TERM, confState }) });
    const message = { type: MessageType.MsgSnap, from: OTHER_ID, to: OWN_ID, term: TERM, snapshot };
    this.host.push({ kind: "receive", message: newMessage(message) });
  }

  #write(what: string, done: () => void): void {
    this.noted.push(what);
    this.writes.push(done);
  }
}

/** The rows of a received image at `index`. */
export function rowsAt(index: number): Opened<Rows> {
  const backend = new MemoryBackend();
  backend.commit({ index, term: TERM });
  return { backend, machine: openMachine(backend) };
}

const OPTIONS: MemberOptions = {
  id: OWN_ID,
  name: "own",
  clientUrls: ["http://own:2379"],
  tickMs: 100,
  electionTicks: 10,
  preVote: true,
  snapshotCount: 1_000,
  snapshotCatchUpEntries: 10,
  maxRequestBytes: 1_000,
  quotaBytes: Number.POSITIVE_INFINITY,
  backendBatchMs: 100,
  backendBatchLimit: 1_000,
  compactionBatchRows: 1_000,
  compactionPauseMs: 10,
  autoCompaction: { mode: "off" },
  startedAtMs: 1_700_000_000_000,
  random: new Prng(1),
};
