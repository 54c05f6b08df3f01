/**
 * Decides what a member does when its disk fills up. If the member always refused writes, one small disk could stop a
 * healthy cluster. If it always stopped serving, no member would be left when all disks fill up together. So the member
 * first checks whether a majority of the voters has space. If so, a leader tries to transfer its leadership.
 *
 *     measured  a majority has space             next state  the member then
 *     enough    (not asked)                      enough      serves normally
 *     low       yes                              low         keeps serving
 *     full      yes                              away        stops serving clients and peers
 *     full      yes, but the member still leads  full        refuses requests that add data
 *     low       no                               low         refuses requests that add data
 *     full      no                               full        refuses requests that add data
 *
 * These transitions apply in every state. A member that leaves "away" accepts clients again.
 */
import { assert } from "@quorate/base";
import type { DiskSpace } from "@quorate/member";
import type { DiskLevel } from "./monitor.ts";

export type DiskActions = {
  readonly isLeader: () => boolean;
  /** Transfers leadership, preferably to a member that has space. Calls back whether or not that succeeded. */
  readonly transferLeadership: (done: () => void) => void;
  /** Sends clients to other members. Calls back when their calls have ended. */
  readonly suspendClients: (done: () => void) => void;
  readonly resumeClients: () => void;
  /** Passes the new state to the member. */
  readonly onState: (state: DiskSpace) => void;
};

type DiskPolicyDeps = DiskActions & { readonly checkMajority: (done: (hasSpace: boolean) => void) => void };

export class DiskPolicy {
  readonly #deps: DiskPolicyDeps;
  /** The state that the member was last given through `onState`. */
  #state: DiskSpace = "enough";
  /** The result of the last completed update. It is true only in the states "low" and "full". */
  #refusesGrowth = false;
  /** True while `update` waits for the peers' responses, for a leadership transfer, or for client calls to end. */
  #isActing = false;

  constructor(deps: DiskPolicyDeps) {
    this.#deps = deps;
  }

  get state(): DiskSpace {
    return this.#state;
  }

  /**
   * Whether requests that add data are refused, because the disk is short of space and other members cannot take over.
   */
  get refusesGrowth(): boolean {
    return this.#refusesGrowth;
  }

  /** Acts on a measured disk level. The call is ignored while the previous update is still in progress. */
  update(level: DiskLevel): void {
    if (this.#isActing) return;
    if (level === "enough") return this.#finish("enough", false);
    this.#isActing = true;
    const { checkMajority, isLeader, transferLeadership } = this.#deps;
    checkMajority((hasSpace) => {
      if (!hasSpace) return this.#finish(level, true);
      // A member in the state "low" avoids becoming the leader. Enter that state first, so that two members that are
      // low on space do not pass the leadership back and forth.
      if (this.#state === "enough") this.#enter("low");
      if (isLeader()) transferLeadership(() => this.#stepAside(level));
      else this.#stepAside(level);
    });
  }

  #stepAside(level: "low" | "full"): void {
    assert(this.#state !== "enough", "a member knows that its disk is low before it steps aside");
    if (level === "low") this.#finish("low", false);
    else if (this.#deps.isLeader()) this.#finish("full", true);
    else if (this.#state === "away") this.#finish("away", false);
    else this.#deps.suspendClients(() => this.#finish("away", false));
  }

  #finish(state: DiskSpace, refusesGrowth: boolean): void {
    this.#isActing = false;
    assert(
      !refusesGrowth || state === "low" || state === "full",
      "only a member that stays without space refuses growth",
    );
    this.#refusesGrowth = refusesGrowth;
    if (state !== this.#state) this.#enter(state);
  }

  #enter(state: DiskSpace): void {
    if (this.#state === "away") this.#deps.resumeClients();
    this.#state = state;
    this.#deps.onState(state);
  }
}
