/**
 * Damages the backend of one of three member processes again and again, while clients write at the other two. The only
 * help that the member gets is a supervisor's: it is started again if it exits.
 */
import { closeSync, existsSync, ftruncateSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { join } from "node:path";
import type { Prng } from "@quorate/base";
import type { LabMember } from "@quorate/harness";
import {
  compactAll,
  haveEqualHashes,
  LabCluster,
  type LabLoad,
  moveLeader,
  scatteredPuts,
  startSteadyLoad,
} from "@quorate/harness";
import { KVService, MaintenanceService, newDefragmentRequest, newHashRequest } from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { drawDamage } from "../damage/damage-kinds.ts";

/** More than a start verifies before it serves. */
const BATCHES = 50;
const VALUE_BYTES = 800;
const REST_MS = 10;
const MAX_EXITS = 3;

export type Situation = { readonly isRunning: boolean; readonly isLeader: boolean };

export type RoundResult = {
  readonly damage: string;
  /** False if the damage hit nothing that is in use. */
  readonly isRepaired: boolean;
  /** How the process ended, if it did. LMDB reads through a map of the file, and may crash on a damaged page. */
  readonly exits: readonly (number | string)[];
  readonly writes: number;
  readonly failedWrites: readonly string[];
  readonly problems: readonly string[];
};

export class RepairTrial {
  readonly #cluster: LabCluster;
  readonly #victim: LabMember;
  readonly #others: readonly LabMember[];
  #rounds = 0;

  private constructor(cluster: LabCluster) {
    this.#cluster = cluster;
    this.#victim = cluster.members[0]!;
    this.#others = cluster.members.slice(1);
  }

  static async start(): Promise<RepairTrial> {
    const cluster = await LabCluster.start({ mode: "spawned", size: 3, flags: ["--snapshot-count=200"] });
    try {
      const { client } = await cluster.leader();
      for (let batch = 0; batch < BATCHES; batch++)
        await client.ok(KVService.txn, scatteredPuts(batch, 40, VALUE_BYTES));
      return new RepairTrial(cluster);
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  stop(): Promise<void> {
    return this.#cluster.stop();
  }

  async round(prng: Prng, { isRunning, isLeader }: Situation): Promise<RoundResult> {
    const victim = this.#victim;
    await moveLeader(this.#cluster.members, isLeader ? victim : this.#others[0]!);
    // Otherwise most pages may be free, and damage to them has no effect.
    await victim.client.ok(MaintenanceService.defragment, newDefragmentRequest());
    const repairsBefore = this.#repairs;
    const clients = this.#others.map(({ client }) => client);
    const writes = startSteadyLoad(clients, `round${++this.#rounds}/`, REST_MS);
    const exits: (number | string)[] = [];
    let damage: string;
    try {
      await victim.wait("writes are acknowledged", () => writes.acknowledged > 5 || undefined);
      if (!isRunning) await this.#stopVictim(exits);
      damage = damageBackend(prng, victim);
      if (isRunning) {
        await this.#untilSound(exits);
        // Only a start reads the headers and the free list, and notices that the file is gone.
        if (this.#repairs === repairsBefore) await this.#stopVictim(exits);
      }
      if (!victim.isRunning) await this.#cluster.boot(victim);
      await this.#untilSound(exits);
    } finally {
      await writes.stop();
    }
    const problems = await this.#check(writes);
    const isRepaired = this.#repairs > repairsBefore;
    return { damage, isRepaired, exits, writes: writes.acknowledged, failedWrites: writes.failures, problems };
  }

  get #repairs(): number {
    return this.#victim.log.split('"repaired the backend"').length - 1;
  }

  /** Also forgets its earlier repairs, after which it would back off for a minute each time. */
  async #stopVictim(exits: (number | string)[]): Promise<void> {
    const end = await this.#victim.stop();
    if ("signal" in end && end.signal !== "SIGTERM") exits.push(end.signal ?? end.code ?? 0);
    const record = join(this.#victim.place.dataDir, "member/repair.json");
    if (existsSync(record) && !readFileSync(record, "utf8").includes('"pending"')) rmSync(record);
  }

  /** Until the member serves, and can read all its rows. That read finds the damage, if nothing else has. */
  async #untilSound(exits: (number | string)[]): Promise<void> {
    const victim = this.#victim;
    await this.#cluster.wait("the damaged member is sound", async () => {
      if (victim.exitStatus !== undefined) {
        if (exits.push(victim.exitStatus) > MAX_EXITS) throw new Error(`it keeps exiting: ${exits.join(", ")}`);
        await victim.ended();
        await this.#cluster.boot(victim);
      }
      if (((await victim.status())?.leader ?? 0n) === 0n) return undefined;
      if (findBackend(dataDir(victim.place.dataDir)) === undefined) return true;
      return (await victim.client.call(MaintenanceService.hash, newHashRequest())).response;
    });
  }

  async #check(writes: LabLoad): Promise<string[]> {
    const cluster = this.#cluster;
    const problems: string[] = [];
    const isEqual = await cluster.wait("all members serve", () => haveEqualHashes(cluster.members));
    if (!isEqual) problems.push("the hashes differ");
    for (const member of cluster.members) {
      const lost = await writes.lostWrites(member.client);
      if (lost.length > 0) problems.push(`${member.place.name} has lost ${lost.length} writes, first ${lost[0]}`);
    }
    if (this.#rounds % 10 === 0) await compactAll(this.#others[0]!.client);
    return problems;
  }
}

/** Writes only the bytes that change, because the member may be writing others. */
function damageBackend(prng: Prng, { place }: LabMember): string {
  const file = findBackend(dataDir(place.dataDir))!;
  const whole = new Uint8Array(readFileSync(file));
  const bytes = whole.subarray(0, whole.findLastIndex((byte) => byte !== 0) + 1);
  const { description, content } = drawDamage(prng, file, { bytes, size: whole.length });
  if (content === undefined) {
    rmSync(file);
    return description;
  }
  const fd = openSync(file, "r+");
  try {
    if (content.size < whole.length) ftruncateSync(fd, content.size);
    for (let at = 0; at < content.bytes.length; at++)
      if (content.bytes[at] !== bytes[at]) writeSync(fd, content.bytes, at, 1, at);
  } finally {
    closeSync(fd);
  }
  return description;
}
