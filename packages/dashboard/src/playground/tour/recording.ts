/**
 * Sends one put and two gets through the model, and records the cluster's state at each trace point. The tour shows
 * only recorded states, so it fails if the model does not perform one of its steps.
 */
import { assert } from "@quorate/base";
import { decodeMessage, type Message, MessageType, messageTypeName } from "@quorate/proto";
import { Cluster } from "../model/cluster.ts";
import { BEFORE_READY } from "../model/running-member.ts";
import type { MemberId } from "../model/settings.ts";
import type { ClusterState, MemberState } from "../model/state.ts";
import { isRead, STEPS, type Step, type StepId } from "./steps.ts";

export const LEADER: MemberId = 1;
/** The follower that the tour shows. It is the first member to which the leader sends. */
export const FOLLOWER: MemberId = 2;
/** With this seed the follower sends the response that completes the quorum, both for the write and for the read. */
const SEED = 99;
/** After this time the election is over, and the answers to the leader's first heartbeats have arrived. */
const SETTLE_MS = 130;
const LONGEST_TOUR_MS = 150;
/**
 * For most steps of the write, the recorded state includes the changes that follow the step's trace point. The steps in
 * this list are recorded exactly at their trace points, because the changes that follow belong to other steps.
 */
const RECORDED_AT_ONCE: readonly StepId[] = [13, 20, 22];
const KEY = "greeting";

export type Frame = {
  readonly step: Step;
  readonly member: MemberId;
  /** The model time since step 1. */
  readonly elapsedMs: number;
  /** The state of the cluster after the step. */
  readonly state: ClusterState;
  /** The value that the latest get has returned, if any. */
  readonly value: string | undefined;
  /** These members have confirmed the leader for the linearizable read. The leader counts itself. */
  readonly readAcks: readonly MemberId[];
};

/** Returns the frames of all steps, in order of time. */
export function recordTour(): readonly Frame[] {
  return new Recording(STEPS.at(-1)!.id).frames;
}

/** Returns a cluster for the free play mode, which has run the tour until just after the given step. */
export function clusterAfter(id: StepId): Cluster {
  return new Recording(id).cluster;
}

class Recording {
  readonly frames: Frame[] = [];
  #isRecording = false;
  /**
   * True while the last recorded step is still in progress, so that changes of the cluster update its frame. A step
   * ends at the next step, at the next Ready, or at the end of the model's current event.
   */
  #isOpen = false;
  #value: string | undefined;
  readonly #readAcks = new Set([LEADER]);
  readonly cluster = new Cluster(SEED, { active: true, emit: (point, id) => this.#onTrace(point, Number(id)) });

  constructor(last: StepId) {
    this.cluster.campaign(LEADER);
    this.cluster.advance(SETTLE_MS);
    this.#isRecording = true;
    while (!this.frames.some(({ step }) => step.id === last)) {
      this.#runEvent();
      this.#update();
      this.#isOpen = false;
    }
    this.#isRecording = false;
  }

  /** If the next step begins with a client's request, sends that request. Otherwise runs the model's next event. */
  #runEvent(): void {
    const { id } = STEPS[this.frames.length]!;
    const respond = (value: string | undefined): void => {
      this.#value = value;
    };
    if (id === 1) this.cluster.put(LEADER, KEY, "hello");
    else if (id === "R1" || id === "R2") this.cluster.get(FOLLOWER, { key: KEY, isLinearizable: id === "R2", respond });
    else return assert(this.cluster.runNext(SETTLE_MS + LONGEST_TOUR_MS), `the tour reaches step ${id}`);
    assert(STEPS[this.frames.length]?.id !== id, `the request causes step ${id} at once`);
  }

  #onTrace(point: string, member: MemberId): void {
    if (!this.#isRecording) return;
    const state = this.cluster.state();
    if (point === "Peer.recvLoop") this.#countReadAck(decodeMessage(state.lastArrival!.packet.bytes));
    const remaining = STEPS.filter((step) => !this.frames.some((frame) => frame.step === step));
    const step = remaining.find((each) => isReportedBy(each, point, state.members[member - 1]!));
    if (step === undefined) {
      this.#update();
      if (point === BEFORE_READY) this.#isOpen = false;
      return;
    }
    const readAcks = [...this.#readAcks];
    this.frames.push({ step, member, elapsedMs: state.now - SETTLE_MS, state, value: this.#value, readAcks });
    this.#isOpen = !RECORDED_AT_ONCE.includes(step.id) && !isRead(step);
  }

  #countReadAck({ type, context, from }: Message): void {
    if (type === MessageType.MsgHeartbeatResp && context?.length) this.#readAcks.add(Number(from));
  }

  #update(): void {
    if (this.#isOpen) this.frames.push({ ...this.frames.pop()!, state: this.cluster.state() });
  }
}

/**
 * Returns true if this member's trace event `point` marks the given step of the tour. Raft emits no trace events for a
 * read, so the steps of a read are recognized by the message in raft's outbox.
 */
function isReportedBy(step: Step, point: string, { id, outbox }: MemberState): boolean {
  if (step.point !== point || id !== (step.side === "follower" ? FOLLOWER : LEADER)) return false;
  return point !== BEFORE_READY || outbox.some((m) => messageTypeName(m.type) === step.form && !isPlainHeartbeat(m));
}

function isPlainHeartbeat({ type, context }: Message): boolean {
  return type === MessageType.MsgHeartbeat && !context?.length;
}
