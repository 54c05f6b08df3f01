/**
 * Sends one put through the model and records the cluster at its trace points. The tour shows only these recordings:
 * a step that does not happen has none, and fails the tour.
 */
import { assert } from "@quorate/base";
import { Cluster } from "../model/cluster.ts";
import type { MemberId } from "../model/settings.ts";
import type { ClusterState } from "../model/state.ts";
import { STEPS, type Step } from "./steps.ts";

export const LEADER: MemberId = 1;
/** The member to which the leader sends first. */
export const FOLLOWER: MemberId = 2;
/** With this seed the follower gets the entry first, and its acknowledgement is one of those that commit it. */
const SEED = 10;
/** By then the election is over, and the answers to the leader's first heartbeats have arrived. */
const SETTLE_MS = 130;
const LONGEST_WRITE_MS = 100;
/** These are recorded at once. What follows them in the same event, a new Ready, belongs to a later picture. */
const RECORDED_AT_ONCE: readonly number[] = [13];

export type Frame = {
  readonly step: Step;
  readonly member: MemberId;
  /** Since step 1. */
  readonly elapsedMs: number;
  /** What the step left behind: the cluster before the next step, or when the member had nothing more to do. */
  readonly state: ClusterState;
};

/** The frames of all steps, in order of time. */
export function recordTour(): readonly Frame[] {
  return run((frames) => frames.length === STEPS.length).frames;
}

/** A cluster to play with, stopped as soon as possible after this step. */
export function clusterAfter(number: number): Cluster {
  return run((frames) => frames.some(({ step }) => step.number === number)).cluster;
}

function run(isDone: (frames: readonly Frame[]) => boolean): { cluster: Cluster; frames: readonly Frame[] } {
  const frames: Frame[] = [];
  let isRecording = false;
  /** The newest frame follows the cluster until the next step, or until the end of the current event. */
  let isOpen = false;
  const update = (): void => {
    if (isOpen) frames.push({ ...frames.pop()!, state: cluster.state() });
  };
  const emit = (point: string, id: bigint): void => {
    if (!isRecording) return;
    const member = Number(id);
    const step = STEPS.find((s) => s.point === point && member === (s.side === "follower" ? FOLLOWER : LEADER));
    if (step === undefined || frames.some((frame) => frame.step === step)) {
      update();
      return;
    }
    frames.push({ step, member, elapsedMs: cluster.now - SETTLE_MS, state: cluster.state() });
    isOpen = !RECORDED_AT_ONCE.includes(step.number);
  };
  const cluster = new Cluster(SEED, { active: true, emit });
  cluster.campaign(LEADER);
  cluster.advance(SETTLE_MS);
  isRecording = true;
  cluster.put(LEADER, "greeting", "hello");
  for (;;) {
    update();
    isOpen = false;
    if (isDone(frames)) break;
    assert(cluster.runNext(SETTLE_MS + LONGEST_WRITE_MS), "the write passes all steps of the walkthrough");
  }
  isRecording = false;
  return { cluster, frames };
}
