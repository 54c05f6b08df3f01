/**
 * Three members under load, each etcd or Quorate: replaces one kind with the other, and sends an operator's requests.
 * Every wait is for a condition.
 */
import { messageOf } from "@quorate/base";
import { type Metadata, type MethodDescriptor, NO_METADATA } from "@quorate/grpc";
import { CallError, type LabPlace } from "@quorate/harness";
import {
  ClusterService,
  KVService,
  MaintenanceService,
  newHashKVRequest,
  newMemberAddRequest,
  newMemberPromoteRequest,
  newMemberRemoveRequest,
  newMoveLeaderRequest,
  newRangeRequest,
  newStatusRequest,
  type StatusResponse,
} from "@quorate/proto";
import { waitUntil } from "@quorate/testkit";
import { System } from "../common/system.ts";
import type { Side, Sides } from "./lines.ts";
import { MEMBERS } from "./plan.ts";

/** A member that is running or about to restart. */
export type Seat = { readonly place: LabPlace; readonly id: bigint; side: Side; isUp: boolean };

/** Generous, for busy machines; only a failing round waits this long. */
const PATIENCE_MS = 300_000;
const CALL_MS = 30_000;

export type ClusterOptions = {
  readonly sides: Sides;
  /** Called when a member has exited, so that its WAL can be read. */
  readonly onEnded: (dataDir: string) => void;
};

export class MixedCluster {
  readonly system: System;
  readonly seats: Seat[] = [];
  readonly #options: ClusterOptions;
  /** How often HashKV was equal on all members. */
  hashes = 0;
  changes = 0;

  private constructor(system: System, options: ClusterOptions) {
    this.system = system;
    this.#options = options;
  }

  /** Three members of etcd. */
  static async start(options: ClusterOptions): Promise<MixedCluster> {
    const system = new System(options.sides.etcd, MEMBERS);
    const cluster = new MixedCluster(system, options);
    try {
      await system.startAll();
      for (const { place } of system.members) {
        const { header } = await cluster.ask(place, MaintenanceService.status, newStatusRequest());
        cluster.seats.push({ place, id: header?.memberId ?? 0n, side: "etcd", isUp: true });
      }
    } catch (error) {
      await system.stop();
      throw error;
    }
    return cluster;
  }

  get running(): readonly Seat[] {
    return this.seats.filter(({ isUp }) => isUp);
  }

  of(side: Side): Seat[] {
    return this.seats.filter((seat) => seat.side === side);
  }

  /**
   * One call to one member.
   * @throws CallError
   */
  ask<Req, Res>(
    { name }: LabPlace,
    method: MethodDescriptor<Req, Res>,
    request: Req,
    metadata: Metadata = NO_METADATA,
  ): Promise<Res> {
    return this.system.member(name).client.ok(method, request, { metadata, timeoutMs: CALL_MS });
  }

  /** Polls until `probe` returns a value. A failed call is retried; a crashed member fails the wait. */
  wait<T>(what: string, probe: () => Promise<T | undefined>): Promise<T> {
    let last = "";
    const look = async (): Promise<T | undefined> => {
      const deaths = this.system.deaths();
      if (deaths !== "") throw new Error(deaths);
      try {
        return await probe();
      } catch (error) {
        if (!(error instanceof CallError)) throw error;
        last = messageOf(error);
        return undefined;
      }
    };
    return waitUntil(what, PATIENCE_MS, look).catch((error: unknown) => {
      throw new Error(`${messageOf(error)}${last === "" ? "" : `; the last answer was ${last}`}`);
    });
  }

  /** The status of each running member, in order. */
  statuses(): Promise<StatusResponse[]> {
    return this.wait("all members answer", () =>
      Promise.all(this.running.map(({ place }) => this.ask(place, MaintenanceService.status, newStatusRequest()))),
    );
  }

  /** The leader that all running members agree on. */
  leader(): Promise<Seat> {
    return this.wait("the members agree on a leader", async () => {
      const found = await this.statuses();
      const [first] = found;
      if (found.some(({ leader }) => leader !== first?.leader)) return undefined;
      return this.running.find(({ id }) => id === first?.leader);
    });
  }

  async lead(seat: Seat): Promise<void> {
    await this.wait(`${seat.place.name} leads`, async () => {
      const leader = await this.leader();
      if (leader === seat) return true;
      await this.ask(leader.place, MaintenanceService.moveLeader, newMoveLeaderRequest({ targetID: seat.id }));
      return undefined;
    });
  }

  /** Waits until all running members have applied what any of them has applied now. */
  async caughtUp(): Promise<number> {
    const wanted = Math.max(...(await this.statuses()).map(({ raftAppliedIndex }) => raftAppliedIndex));
    await this.wait(`all members have applied entry ${wanted}`, async () => {
      const found = await this.statuses();
      return found.every(({ raftAppliedIndex }) => raftAppliedIndex >= wanted) ? true : undefined;
    });
    return wanted;
  }

  /**
   * Compares the hash of the keyspace at one revision.
   * @throws if members have diverged.
   */
  async compareHashes(): Promise<void> {
    await this.caughtUp();
    await this.wait("all members hash one revision", async () => {
      const seats = this.running;
      const revision = Math.min(...(await this.statuses()).map(({ header }) => header?.revision ?? 0));
      const request = newHashKVRequest({ revision });
      const found = await Promise.all(seats.map(({ place }) => this.ask(place, MaintenanceService.hashKV, request)));
      const [first] = found;
      // A compaction came in between.
      if (found.some(({ compactRevision }) => compactRevision !== first?.compactRevision)) return undefined;
      if (found.some(({ hash }) => hash !== first?.hash)) {
        // In an empty keyspace etcd's hash includes rows that a compaction has yet to remove. A lasting difference
        // times out.
        if (await this.#isEmptyAt(seats[0]!.place, revision)) return undefined;
        const each = found.map(({ hash }, i) => `${hash} on ${seats[i]!.place.name} (${seats[i]!.side})`);
        throw new Error(`PARTED: at revision ${revision} the keyspace hashes to ${each.join(", ")}`);
      }
      this.hashes++;
      return true;
    });
  }

  async #isEmptyAt(place: LabPlace, revision: number): Promise<boolean> {
    const all = newRangeRequest({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), revision, countOnly: true });
    // A failed request does not count as empty.
    const answer = await this.ask(place, KVService.range, all).catch(() => undefined);
    return answer?.count === 0;
  }

  /** Terminates a member; its seat stays. */
  async end(seat: Seat, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    seat.isUp = false;
    await this.system.terminate(seat.place.name, signal);
    this.#options.onEnded(seat.place.dataDir);
  }

  /** Restarts a member that has exited, with the binary of `side`. */
  async restart(seat: Seat, side: Side = seat.side): Promise<void> {
    await this.system.restart(seat.place.name, this.#options.sides[side]);
    seat.side = side;
    seat.isUp = true;
  }

  /** Starts the other binary on a member's data directory. */
  async changeInPlace(seat: Seat, to: Side): Promise<void> {
    await this.end(seat, "SIGTERM");
    await this.restart(seat, to);
    this.changes++;
  }

  /** A new member takes the place of another. */
  async replace(old: Seat, to: Side, learnsFirst: boolean): Promise<void> {
    const seat = await this.add(to, learnsFirst);
    if (learnsFirst) await this.promote(seat);
    await this.caughtUp();
    await this.remove(old);
    this.changes++;
  }

  async add(side: Side, isLearner: boolean): Promise<Seat> {
    const member = await this.system.place();
    const { place, peerUrl } = member;
    const request = newMemberAddRequest({ peerURLs: [peerUrl], isLearner });
    const id = await this.wait(`${place.name} is added`, async () => {
      const [helper] = this.running;
      // A response may have been lost.
      const { members } = await this.ask(helper!.place, ClusterService.memberList, { linearizable: true });
      const known = members.find(({ peerURLs }) => peerURLs.includes(peerUrl));
      return known?.ID ?? (await this.ask(helper!.place, ClusterService.memberAdd, request)).member?.ID;
    });
    const others = this.seats.map((seat) => this.system.member(seat.place.name));
    await this.system.startMember(member, others, this.#options.sides[side]);
    const seat = { place, id, side, isUp: true };
    this.seats.push(seat);
    return seat;
  }

  promote({ place, id }: Seat): Promise<true> {
    return this.wait(`${place.name} is promoted`, async () => {
      const [helper] = this.running;
      const { members } = await this.ask(helper!.place, ClusterService.memberList, { linearizable: true });
      if (members.find(({ ID }) => ID === id)?.isLearner === false) return true;
      await this.ask(helper!.place, ClusterService.memberPromote, newMemberPromoteRequest({ ID: id }));
      return undefined;
    });
  }

  /** Removes a member, which then exits by itself. */
  async remove(seat: Seat): Promise<void> {
    const { place, id } = seat;
    this.system.mayEnd(place.name);
    this.seats.splice(this.seats.indexOf(seat), 1);
    await this.wait(`${place.name} is removed`, async () => {
      const [helper] = this.running;
      const { members } = await this.ask(helper!.place, ClusterService.memberList, { linearizable: true });
      if (!members.some(({ ID }) => ID === id)) return true;
      await this.ask(helper!.place, ClusterService.memberRemove, newMemberRemoveRequest({ ID: id }));
      return undefined;
    });
    await this.system.ended(place.name);
    this.#options.onEnded(place.dataDir);
  }
}
