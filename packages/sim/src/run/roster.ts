/**
 * Who there is and was: a slot is a place, an identity is what a cluster knows a member by. A replaced member has the slot of the old
 * one, and a peer URL and an id of its own.
 */
import { assert } from "@quorate/base";
import { bootstrapMemberId, clusterId, encodeContext, newMember } from "@quorate/machine";
import type { Peer } from "@quorate/raft";
import { sha1 } from "@quorate/storage";
import type { SimMember } from "../member/sim-member.ts";
import type { Slot } from "./plan.ts";

const TOKEN = "simulation";

export class Roster {
  readonly clusterId: bigint;
  /** The founders, as each of them is told of them. */
  readonly founders: readonly Peer[];
  readonly #slots: number;
  readonly #bySlot: (SimMember | undefined)[];
  readonly #byId = new Map<bigint, SimMember>();
  readonly #generations: number[];

  constructor(voters: number, spares: number) {
    this.#slots = voters + spares;
    this.#bySlot = Array.from({ length: this.#slots }, () => undefined);
    this.#generations = Array.from({ length: this.#slots }, () => 0);
    const urls = Array.from({ length: voters }, (_, slot) => this.peerUrl(slot));
    const ids = urls.map((url) => bootstrapMemberId([url], TOKEN, sha1));
    this.clusterId = clusterId(ids, sha1);
    this.founders = ids.map((id, slot) => {
      const member = newMember({ id, peerUrls: [urls[slot]!] });
      return { id, context: encodeContext({ member, isPromote: false }) };
    });
  }

  /** Members that hold a slot now, by slot. */
  get current(): SimMember[] {
    return this.#bySlot.filter((member) => member !== undefined);
  }

  byId(id: bigint): SimMember | undefined {
    return this.#byId.get(id);
  }

  inSlot(slot: Slot): SimMember | undefined {
    return this.#bySlot[slot % this.#slots];
  }

  /** The first slot that nobody holds. */
  get freeSlot(): Slot | undefined {
    const slot = this.#bySlot.indexOf(undefined);
    return slot < 0 ? undefined : slot;
  }

  /** A URL that no member had before; asked for once for each new member of the slot. */
  peerUrl(slot: Slot): string {
    const generation = this.#generations[slot]!++;
    return `http://m${slot + 1}-${generation}:2380`;
  }

  place(member: SimMember): void {
    assert(this.#bySlot[member.slot] === undefined, "a slot holds one member");
    this.#bySlot[member.slot] = member;
    this.#byId.set(member.id, member);
  }

  /** The slot is free; its member is remembered. */
  vacate(member: SimMember): void {
    if (this.#bySlot[member.slot] === member) this.#bySlot[member.slot] = undefined;
  }
}
