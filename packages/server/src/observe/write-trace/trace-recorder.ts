/**
 * Records the times at which this member receives, stores, commits and applies the entry of a traced put.
 *
 * A member works in steps. Each step handles one batch of events, such as received messages and completed writes. The
 * recorder timestamps a step's inputs before the step, and its outputs after the step. While no trace is running, the
 * only overhead is two checks per step.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { Effects, MemberEvent } from "@quorate/member";
import { type Entry, type Message, MessageType, type TraceEvent, TracePoint } from "@quorate/proto";

/** Limit on the traces that this member records at once, whichever members started them. */
const MAX_RECORDINGS = 16;
/** A recording is dropped after this time, in case the member that began the trace crashed before ending it. */
const ABANDONED_AFTER_MS = 30_000;
/** When a trace ends, how long to wait for this member to finish replicating and applying the traced entry. */
export const COMPLETION_MS = 5_000;
/**
 * The offset of the key in the entry of a traced put. Four bytes precede the key: the tag and length of the put, and
 * the tag and length of the key. A traced put is short, so each length takes one byte.
 */
const KEY_OFFSET = 4;

export type RecorderDeps = {
  readonly nowUs: () => number;
  readonly timers: Pick<Timers, "after">;
  readonly raft: () => { readonly commitIndex: number; readonly appliedIndex: number; readonly isLeader: boolean };
  readonly connectedPeers: () => readonly bigint[];
};

type Points = Readonly<Record<"forward" | "append" | "ack" | "commit", TracePoint>>;

export const SENT: Points = {
  forward: TracePoint.FORWARD_SENT,
  append: TracePoint.APPEND_SENT,
  ack: TracePoint.ACK_SENT,
  commit: TracePoint.COMMIT_SENT,
};
export const RECEIVED: Points = {
  forward: TracePoint.FORWARD_RECEIVED,
  append: TracePoint.APPEND_RECEIVED,
  ack: TracePoint.ACK_RECEIVED,
  commit: TracePoint.COMMIT_RECEIVED,
};

/** The events of one trace on one member. If an event repeats, only its first occurrence is kept. */
export class Recording {
  readonly events: TraceEvent[] = [];
  /** The log index of the traced entry, or 0 while it is unknown. */
  index = 0;
  readonly #key: Uint8Array;

  constructor(key: Uint8Array) {
    this.#key = key;
  }

  has(point: TracePoint, peer = 0n): boolean {
    return this.events.some((event) => event.point === point && event.peer === peer);
  }

  mark(point: TracePoint, atUs: number, peer = 0n): void {
    if (!this.has(point, peer)) this.events.push({ point, atUs, peer });
  }

  markIfAmong(entries: readonly Entry[], point: TracePoint, atUs: number, peer = 0n): void {
    const entry = entries.find(({ data }) => this.#key.every((byte, i) => data?.[KEY_OFFSET + i] === byte));
    if (entry === undefined) return;
    this.index ||= entry.index;
    this.mark(point, atUs, peer);
  }

  markMessage({ type, entries, index, commit, reject }: Message, points: Points, atUs: number, peer: bigint): void {
    if (type === MessageType.MsgProp) this.markIfAmong(entries, points.forward, atUs, peer);
    if (type === MessageType.MsgApp) this.markIfAmong(entries, points.append, atUs, peer);
    if (type === MessageType.MsgAppResp && !reject && this.isWithin(index)) this.mark(points.ack, atUs, peer);
    const tellsCommit = type === MessageType.MsgApp || type === MessageType.MsgHeartbeat;
    if (tellsCommit && this.isWithin(commit)) this.mark(points.commit, atUs, peer);
  }

  isWithin(lastIndex: number): boolean {
    return this.index > 0 && this.index <= lastIndex;
  }
}

type Running = { readonly recording: Recording; cancelTimer: Cancel; onEnd?: (recording: Recording) => void };

export class TraceRecorder {
  readonly #deps: RecorderDeps;
  /** The running traces, by the key of the traced put. */
  readonly #running = new Map<string, Running>();
  #stepStartUs = 0;

  constructor(deps: RecorderDeps) {
    this.#deps = deps;
  }

  /**
   * Starts recording the put of `key`, which must be ASCII. Returns undefined if too many traces are running, or if
   * this key is already being traced.
   */
  begin(key: string): Recording | undefined {
    if (this.#running.size >= MAX_RECORDINGS || this.#running.has(key)) return undefined;
    const recording = new Recording(Uint8Array.from(key, (char) => char.charCodeAt(0)));
    const cancelTimer = this.#deps.timers.after(ABANDONED_AFTER_MS, () => this.cancel(key));
    this.#running.set(key, { recording, cancelTimer });
    return recording;
  }

  /**
   * Ends a trace, and calls `done` with the recording. It first waits until this member has applied the traced entry. A
   * leader also waits until it has replicated the entry to all connected peers. If the wait exceeds `COMPLETION_MS`,
   * `done` gets the incomplete recording.
   */
  end(key: string, done: (recording: Recording | undefined) => void): void {
    const running = this.#running.get(key);
    if (running === undefined || running.onEnd !== undefined) return done(undefined);
    running.cancelTimer();
    running.cancelTimer = this.#deps.timers.after(COMPLETION_MS, () => this.cancel(key));
    running.onEnd = done;
    if (this.#isComplete(running.recording)) this.cancel(key);
  }

  /** Stops recording now. */
  cancel(key: string): void {
    const running = this.#running.get(key);
    this.#running.delete(key);
    running?.cancelTimer();
    running?.onEnd?.(running.recording);
  }

  readonly isTiming = (): boolean => this.#running.size > 0;

  readonly stepping = (events: readonly MemberEvent<unknown>[]): void => {
    if (this.#running.size === 0) return;
    const atUs = this.#deps.nowUs();
    this.#stepStartUs = atUs;
    for (const { recording } of this.#running.values()) {
      for (const event of events) {
        if (event.kind === "receive") recording.markMessage(event.message, RECEIVED, atUs, event.message.from);
        if (event.kind === "appended") recording.markIfAmong(event.append.entries, TracePoint.STORED, atUs);
      }
    }
  };

  readonly stepped = ({ appends, messages }: Pick<Effects<never>, "appends" | "messages">): void => {
    if (this.#running.size === 0) return;
    const atUs = this.#deps.nowUs();
    const { commitIndex, appliedIndex } = this.#deps.raft();
    for (const [key, { recording, onEnd }] of this.#running) {
      for (const { entries } of appends) recording.markIfAmong(entries, TracePoint.STORING, atUs);
      // One step can both commit and apply the entry. The commit comes first, so it gets the step's start time.
      if (recording.isWithin(commitIndex)) recording.mark(TracePoint.COMMITTED, this.#stepStartUs);
      if (recording.isWithin(appliedIndex)) recording.mark(TracePoint.APPLIED, atUs);
      for (const message of messages) recording.markMessage(message, SENT, atUs, message.to);
      if (onEnd !== undefined && this.#isComplete(recording)) this.cancel(key);
    }
  };

  #isComplete(recording: Recording): boolean {
    const isDoneWith = (peer: bigint): boolean =>
      recording.has(TracePoint.ACK_RECEIVED, peer) && recording.has(TracePoint.COMMIT_SENT, peer);
    const { raft, connectedPeers } = this.#deps;
    return recording.has(TracePoint.APPLIED) && (!raft().isLeader || connectedPeers().every(isDoneWith));
  }
}
