/** A cluster whose members each have a disk of their own and run under the trap. It remembers all of its writes. */
import assert from "node:assert/strict";
import { join } from "node:path";
import {
  haveEqualHashes,
  LabCluster,
  type LabLoad,
  LabMember,
  newPlace,
  put,
  SERVER_MAIN,
  startSteadyLoad,
} from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { isSmallFile } from "@quorate/storage";
import type { Disk } from "./disk.ts";
import { WITHIN_MS } from "./programs.ts";
import type { Condition, Round } from "./round.ts";

const PAUSE_MS = 5;

export class DiskCluster extends LabCluster {
  readonly #round: Round;
  readonly #disks = new Map<LabMember, Disk>();
  readonly #loads: LabLoad[] = [];

  /** Has no members yet. */
  constructor(round: Round, size: number, flags: readonly string[] = []) {
    super({ mode: "spawned", size, flags, root: round.folder, withinMs: WITHIN_MS });
    this.#round = round;
    round.onClose(() => Promise.all([this.stopWrites(), this.dispose()]));
  }

  /** Returns a running cluster that has acknowledged some writes. */
  static async withData(round: Round, size: number, flags: readonly string[] = []): Promise<DiskCluster> {
    const cluster = new DiskCluster(round, size, flags);
    await cluster.bootAll();
    await cluster.write(20);
    return cluster;
  }

  override async place(): Promise<LabMember> {
    const disk = await this.#round.newDisk();
    const place = await newPlace(disk.path, `m${this.members.length + 1}`);
    const logFile = join(this.root, `${place.name}.log`);
    const member = new LabMember(place, "spawned", undefined, { logFile, withinMs: WITHIN_MS });
    this.setSyncs(member, "real");
    this.members.push(member);
    this.#disks.set(member, disk);
    return member;
  }

  /** It applies from the member's next start. */
  setSyncs(member: LabMember, syncs: "real" | "skipped"): void {
    const variables = syncs === "skipped" ? ["POWER_SKIP_SYNCS=1"] : [];
    member.use([...this.#round.trap.wrapper, ...variables, process.execPath, SERVER_MAIN]);
  }

  diskOf(member: LabMember): Disk {
    return this.#disks.get(member)!;
  }

  /** Writes new keys at each running member, until the cut or `stopWrites`. */
  startWrites(): LabLoad {
    const clients = this.running.flatMap(({ client }) => [client, client]);
    const load = startSteadyLoad(clients, `load${this.#loads.length}/`, PAUSE_MS);
    this.#loads.push(load);
    return load;
  }

  async stopWrites(): Promise<void> {
    await Promise.all(this.#loads.map((load) => load.stop()));
  }

  async write(count: number): Promise<void> {
    const load = this.startWrites();
    await this.#round.until("writes are acknowledged", () => load.acknowledged >= count);
    await load.stop();
  }

  /** Makes the store so large that its exports, imports and defragmentations need their own threads. */
  async grow(): Promise<void> {
    const { client } = await this.leader();
    const value = "x".repeat(1024 * 1024);
    for (let i = 0; isSmallFile(i * value.length); i++) await client.ok(KVService.put, put(`large/${i}`, value));
  }

  async cut(victims: readonly LabMember[], isDone: Condition): Promise<void> {
    const disks = victims.map((member) => this.diskOf(member));
    const processes = victims.map((member) => member.process);
    await this.#round.cut(disks, processes, isDone);
    await Promise.all([this.stopWrites(), ...victims.map((member) => member.ended())]);
  }

  /** Starts initial members again, and verifies the cluster. */
  async recover(members: readonly LabMember[], flags: readonly string[] = []): Promise<void> {
    for (const member of members) await this.boot(member, flags);
    await this.verify();
  }

  /** Each running member must accept a write, have every acknowledged one, and have the same hash as the others. */
  async verify(): Promise<void> {
    await this.leader();
    for (const member of this.running) {
      await writeAt(member);
      assert.deepEqual(await this.lostWrites(member), [], `${member.place.name} has lost acknowledged writes`);
    }
    assert.ok(await this.wait("all members serve", () => haveEqualHashes(this.running)), "the hashes differ");
  }

  /** Only a read that gets no result, as during an election, is repeated. */
  async lostWrites(member: LabMember): Promise<string[]> {
    const read = (): Promise<string[][]> => Promise.all(this.#loads.map((load) => load.lostWrites(member.client)));
    return (await member.waitAlive("it serves reads", () => read().catch(() => undefined))).flat();
  }
}

/** Waits until the member acknowledges a write, and returns its revision. */
export function writeAt(member: LabMember): Promise<number> {
  return member.waitAlive(`${member.place.name} accepts a write`, async () => {
    const { response } = await member.client.call(KVService.put, put("probe", ""));
    return response?.header?.revision;
  });
}

/** Whether its current process has logged that it serves. Unlike a request, this cannot hang. */
export function hasServed(member: LabMember): boolean {
  return member.process.output().includes("ready to serve client requests");
}
