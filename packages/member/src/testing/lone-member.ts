/** A cluster of one member whose disk completes at once or on request, for tests of the effects of single steps. */
import { MemoryBackend, Prng } from "@quorate/base";
import { encodeContext, type Machine, newMember, openMachine } from "@quorate/machine";
import {
  encodeInternalRaftRequest,
  encodeUtf8,
  type InternalRaftRequestBody,
  type Message,
  newConfState,
  newInternalRaftRequest,
  newMessage,
  newPutRequest,
  newRequestHeader,
  type Snapshot,
} from "@quorate/proto";
import { MemoryStorage } from "@quorate/raft";
import type { Append, Effects, MemberEvent, Settled } from "../events.ts";
import { Member } from "../member.ts";
import type { MemberOptions } from "../member-options.ts";

export const LONE_ID = 0xabcn;
export const PEER = 2n;
export const TICK_MS = 100;

/** The responses that a waiter got, in order. */
export type Answers = Settled[];

export class LoneMember {
  readonly backend: MemoryBackend = new MemoryBackend();
  readonly member: Member<Answers>;
  nowMs = 0;
  backendBytes = 0;
  /** Appends that the disk has not finished. */
  pending: Append[] = [];
  /** The last snapshot that a step wanted saved. */
  saved: Snapshot | undefined = undefined;

  constructor(options: Partial<MemberOptions> = {}, peers: readonly bigint[] = [LONE_ID]) {
    const { backend } = this;
    const machine = openMachine(backend, { lessor: LESSOR });
    const bootstrap = peers.map((id) => {
      const member = newMember({ id, peerUrls: [`http://peer-${id}:2380`] });
      return { id, context: encodeContext({ member, isPromote: false }) };
    });
    this.member = new Member<Answers>(
      { ...OPTIONS, random: new Prng(1), ...options },
      { log: new MemoryStorage(), machine, backend, snapshotIndex: 0, confState: newConfState(), bootstrap },
      { backendBytes: () => this.backendBytes, activeSince: () => 0 },
    );
  }

  /** One step; its appends wait for `sync`. */
  step(...events: readonly MemberEvent<Answers>[]): Effects<Answers> {
    const effects = this.member.step(this.nowMs, events);
    this.pending.push(...effects.appends);
    this.saved = effects.saveSnapshot ?? this.saved;
    for (let i = 0; i < effects.waiters.length; i++) effects.waiters[i]!.push(effects.settled[i]!);
    return effects;
  }

  /** Steps until the disk and the member have nothing left to do. */
  settle(...events: readonly MemberEvent<Answers>[]): void {
    let effects = this.step(...events);
    while (this.pending.length > 0 || effects.more) effects = this.sync();
  }

  /** The disk finishes what it was given so far. */
  sync(): Effects<Answers> {
    const done = this.pending;
    this.pending = [];
    return this.step(...done.map((append) => ({ kind: "appended", append }) as const));
  }

  /** Makes the member the leader, and applies the first entry of its term. */
  elect(): this {
    this.settle({ kind: "campaign" });
    return this;
  }

  /** Lets time pass in ticks, with a disk that answers at once. */
  pass(ms: number): void {
    for (let left = ms; left > 0; left -= TICK_MS) {
      this.nowMs += Math.min(TICK_MS, left);
      this.settle({ kind: "tick" });
    }
  }

  /** The event of a request, and the list for its response. */
  request(body: InternalRaftRequestBody): { readonly event: MemberEvent<Answers>; readonly answers: Answers } {
    const id = this.member.nextId();
    const data = encodeInternalRaftRequest(newInternalRaftRequest({ header: newRequestHeader({ ID: id }), body }));
    const answers: Answers = [];
    return { event: { kind: "propose", id, data, waiter: answers }, answers };
  }

  /** Proposes a request, steps until the member is idle, and returns the responses. */
  ask(body: InternalRaftRequestBody): Answers {
    const { event, answers } = this.request(body);
    this.settle(event);
    return answers;
  }
}

/** A put of the key "k". */
export function put(value: string): InternalRaftRequestBody {
  return { kind: "put", value: newPutRequest({ key: encodeUtf8("k"), value: encodeUtf8(value) }) };
}

/** The arrival of a message, by default from `PEER`. */
export function receive(init: Partial<Message>): MemberEvent<Answers> {
  return { kind: "receive", message: newMessage({ from: PEER, to: LONE_ID, ...init }) };
}

/** The error code of each failure, and the kind of every other response. */
export function codesOf(answers: Answers): string[] {
  return answers.map((answer) => (answer.kind === "failed" ? answer.code : answer.kind));
}

/** A machine that has applied everything up to `index`, and holds nothing. */
export function stateAt(index: number): { machine: Machine; backend: MemoryBackend } {
  const backend = new MemoryBackend();
  backend.commit({ index, term: 1 });
  return { machine: openMachine(backend, { lessor: LESSOR }), backend };
}

const LESSOR = { minTtlSeconds: 1, maxClockStepMs: 300, checkpointIntervalMs: undefined };

const OPTIONS: MemberOptions = {
  id: LONE_ID,
  name: "lone",
  clientUrls: ["http://lone:2379"],
  tickMs: TICK_MS,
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
