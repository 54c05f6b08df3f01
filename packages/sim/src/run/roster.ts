/**
 * The current and former members, by slot and by id. A replacement has the slot of the old member, but its own peer URL
 * and id.
 */
import { assert } from "@quorate/base";
import { bootstrapMemberId, clusterId, encodeContext, newMember } from "@quorate/machine";
import type { Peer } from "@quorate/raft";
import { sha1 } from "@quorate/storage";
import type { SimMember } from "../member/sim-member.ts";
import type { Slot } from "../plan/plan.ts";

const TOKEN = "simulation";

export class Roster {
  readonly clusterId: bigint;
  /** The initial members, as passed to each of them at bootstrap. */
  readonly founders: readonly Peer[];
  /** These slots hold only read replicas, and no other slot holds one. */
  readonly replicaSlots: readonly Slot[];
  /** These are the ids of the current and former read replicas. */
  readonly replicaIds: bigint[] = [];
  readonly #slots: number;
  readonly #bySlot: (SimMember | undefined)[];
  readonly #byId = new Map<bigint, SimMember>();
  readonly #generations: number[];

  constructor(voters: number, spares: number, replicas = 0, token = "") {
    this.#slots = voters + spares + replicas;
    this.replicaSlots = Array.from({ length: replicas }, (_, i) => voters + spares + i);
    this.#bySlot = Array.from({ length: this.#slots }, () => undefined);
    this.#generations = Array.from({ length: this.#slots }, () => 0);
    const urls = Array.from({ length: voters }, (_, slot) => this.peerUrl(slot));
    const ids = urls.map((url) => bootstrapMemberId([url], TOKEN + token, sha1));
    this.clusterId = clusterId(ids, sha1);
    this.founders = ids.map((id, slot) => {
      const member = newMember({ id, peerUrls: [urls[slot]!] });
      return { id, context: encodeContext({ member, isPromote: false }) };
    });
  }

  /** The members that occupy a slot, in slot order. */
  get current(): SimMember[] {
    return this.#bySlot.filter((member) => member !== undefined);
  }

  get withoutReplicas(): SimMember[] {
    return this.current.filter(({ id }) => !this.isReplica(id));
  }

  isReplica(id: bigint): boolean {
    return this.replicaIds.includes(id);
  }

  byId(id: bigint): SimMember | undefined {
    return this.#byId.get(id);
  }

  inSlot(slot: Slot): SimMember | undefined {
    return this.#bySlot[slot % this.#slots];
  }

  get freeSlot(): Slot | undefined {
    const slot = this.#bySlot.indexOf(undefined);
    return slot < 0 || this.replicaSlots.includes(slot) ? undefined : slot;
  }

  /** Returns a URL that no member has had. Call it once for each new member of the slot. */
  peerUrl(slot: Slot): string {
    const generation = this.#generations[slot]!++;
    return `http://m${slot + 1}-${generation}:2380`;
  }

  place(member: SimMember): void {
    assert(this.#bySlot[member.slot] === undefined, "a slot holds one member");
    this.#bySlot[member.slot] = member;
    this.#byId.set(member.id, member);
    if (this.replicaSlots.includes(member.slot)) this.replicaIds.push(member.id);
  }

  /** Frees the member's slot. It can still be found by id. */
  vacate(member: SimMember): void {
    if (this.#bySlot[member.slot] === member) this.#bySlot[member.slot] = undefined;
  }
}
