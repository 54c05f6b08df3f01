/**
 * What a member does about its disk when that fills up. One member's disk is its own trouble as long as most members have room: it hands its
 * office over while it still can, and with a full disk it leaves, clients and peers alike, until there is room. Where most have none, nobody would
 * be better served elsewhere: all stay, and refuse what grows. It owns how this member stands; it writes nothing.
 */
import type { DiskSpace } from "@quorate/member";
import type { DiskRoom } from "./disk-watch.ts";

export type DiskStewardDeps = {
  /** Whether more than half of the voters have room, this one aside. */
  readonly haveOthersRoom: () => Promise<boolean>;
  readonly isLeader: () => boolean;
  /** Hands leadership to a member that has room. */
  readonly handOver: () => Promise<void>;
  /** Sends clients to other members; resolves when their calls have ended. */
  readonly leaveClients: () => Promise<void>;
  readonly welcomeClients: () => void;
  /** The member hears how it stands with its disk. */
  readonly tell: (stance: DiskSpace) => void;
};

export class DiskSteward {
  readonly #deps: DiskStewardDeps;
  #stance: DiskSpace = "enough";
  #refusesGrowth = false;
  #isActing = false;

  constructor(deps: DiskStewardDeps) {
    this.#deps = deps;
  }

  get stance(): DiskSpace {
    return this.#stance;
  }

  /** Requests that grow the store have no place to go: neither here nor with others. */
  get refusesGrowth(): boolean {
    return this.#refusesGrowth;
  }

  /** To be called after each look at the disk; one that comes while the last is acted on is left out. */
  async looked(room: DiskRoom): Promise<void> {
    if (this.#isActing || (room === "enough" && this.#stance === "enough")) return;
    this.#isActing = true;
    try {
      await this.#act(room);
    } finally {
      this.#isActing = false;
    }
  }

  async #act(room: DiskRoom): Promise<void> {
    const { haveOthersRoom, isLeader, handOver, leaveClients } = this.#deps;
    if (room === "enough") return this.#stand("enough", false);
    const isOwnTrouble = await haveOthersRoom();
    if (!isOwnTrouble) return this.#stand(room, true);
    // Said first: two members with little room must not hand the office to and fro.
    if (this.#stance === "enough") this.#stand("low", false);
    if (isLeader()) await handOver();
    if (room === "low") return this.#stand("low", false);
    if (isLeader()) return this.#stand("full", true);
    if (this.#stance === "away") return;
    await leaveClients();
    this.#stand("away", false);
  }

  #stand(stance: DiskSpace, refusesGrowth: boolean): void {
    const before = this.#stance;
    this.#refusesGrowth = refusesGrowth;
    this.#stance = stance;
    if (stance === before) return;
    if (before === "away") this.#deps.welcomeClients();
    this.#deps.tell(stance);
  }
}
