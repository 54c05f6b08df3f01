/**
 * Decides which ticks reach raft. A member that is low on disk space or has just stepped down skips ticks, so that
 * other members campaign first.
 */
import { type RawNode, StateType } from "@quorate/raft";
import type { DiskSpace } from "../events.ts";

/** A member that is low on space waits this many times longer to campaign. */
const LOW_DISK_PATIENCE = 3;
/**
 * A leader that steps down skips ticks for this many election timeouts, so that the others can elect a successor even
 * after one split vote.
 */
const ABSTAINED_ELECTIONS = 4;

export class ElectionClock {
  readonly #node: RawNode;
  readonly #electionTicks: number;
  /** Counts the ticks spent as a follower that is low on disk space. Only some of them are passed to raft. */
  #patientTicks = 0;
  /** The ticks that raft has received since the last message from a leader. */
  #silentTicks = 0;
  /** How many more ticks are skipped because the member has stepped down. */
  #abstainedTicks = 0;

  constructor(node: RawNode, electionTicks: number) {
    this.#node = node;
    this.#electionTicks = electionTicks;
  }

  tick(disk: DiskSpace): void {
    if (disk === "away") return;
    if (this.#abstainedTicks > 0) return void this.#abstainedTicks--;
    const isPatient = disk !== "enough" && this.#node.basicStatus().raftState === StateType.Follower;
    if (isPatient && ++this.#patientTicks % LOW_DISK_PATIENCE !== 0) return;
    this.#node.tick();
    // Forget a leader that has been silent for two election timeouts. Raft itself forgets a silent leader only by
    // campaigning. A learner or a joining member never campaigns, so it would report the old leader forever.
    if (++this.#silentTicks === 2 * this.#electionTicks) this.#node.forgetLeader();
  }

  heardLeader(): void {
    this.#silentTicks = 0;
    this.#abstainedTicks = 0;
  }

  /**
   * Gives up leadership, and delays this member's next campaign. Without the delay, this member could win again,
   * because it has the longest log.
   */
  stepDown(): void {
    if (this.#node.basicStatus().raftState !== StateType.Leader) return;
    this.#node.stepDown();
    this.#abstainedTicks = ABSTAINED_ELECTIONS * this.#electionTicks;
  }
}
