/** A single-member cluster that a test can restore while clients are running. It keeps its flags and its cluster ID. */
import assert from "node:assert/strict";
import { cpSync, rmSync } from "node:fs";
import { join } from "node:path";
import { LabCluster, type LabMember, restoreFlags, spawnMember, urlOf } from "@quorate/harness";
import { freePort } from "@quorate/testkit";
import { saveSnapshot } from "../admin/node-save-snapshot.ts";
import type { Client, ClientOptions } from "../api.ts";
import { connect } from "../transport/node-connect.ts";
import { PATIENT_MS, SINGLE_FLAGS, type Target } from "./node-suite.ts";

export const PATIENT: ClientOptions = { timeoutMs: PATIENT_MS, connectTimeoutMs: PATIENT_MS };
/** The credentials of root, which are ignored while auth is disabled. */
export const ROOT: ClientOptions = { user: "root", password: "secret" };

export class Restorable {
  readonly member: LabMember;
  readonly endpoint: string;
  readonly #cluster: LabCluster;
  readonly #program: readonly string[] | undefined;
  readonly #backup: string;

  private constructor(cluster: LabCluster, program: readonly string[] | undefined) {
    this.#cluster = cluster;
    this.#program = program;
    this.#backup = join(cluster.root, "backup");
    this.member = cluster.members[0]!;
    this.endpoint = this.member.clientUrl;
  }

  static async start(lab: Target["lab"], flags: readonly string[] = []): Promise<Restorable> {
    const cluster = await LabCluster.start({ ...lab, size: 1, flags: [...SINGLE_FLAGS, "--bcrypt-cost=4", ...flags] });
    await cluster.members[0]!.loggedReady();
    return new Restorable(cluster, lab.program);
  }

  async asRoot<T>(work: (db: Client) => Promise<T>, endpoint: string = this.endpoint): Promise<T> {
    const db = await connect({ ...PATIENT, ...ROOT, endpoints: [endpoint], sync: false });
    try {
      return await work(db);
    } finally {
      await db.close({ force: true });
    }
  }

  async save(): Promise<void> {
    await this.asRoot((db) => saveSnapshot(this.#backup, db.maintenance.snapshot()));
  }

  /**
   * @param unseen a function that writes to the restored cluster before the test's clients can reach it.
   * @param raises whether Quorate raises the revision, as by default. Otherwise it reuses revisions, as etcd does.
   */
  async restore(unseen?: (db: Client) => Promise<unknown>, raises = false): Promise<void> {
    await this.#erase();
    const tool = this.#program?.map((word) => word.replace(/etcd$/, "etcdutl"));
    const flags = tool === undefined && !raises ? ["--keep-revisions"] : [];
    const command = ["snapshot", "restore", this.#backup, ...restoreFlags(this.member), ...flags];
    const restore = spawnMember(command, `${this.#backup}.log`, tool);
    assert.equal((await restore.exited).code, 0, restore.output());
    if (unseen !== undefined) {
      const hidden = urlOf(await freePort());
      await this.#boot([`--listen-client-urls=${hidden}`]);
      await this.asRoot(unseen, hidden);
      await this.member.kill();
    }
    await this.#boot();
  }

  async restart(): Promise<void> {
    await this.member.stop();
    await this.#boot();
  }

  /** Copies the directory of the stopped member, which includes its history ID. */
  async copyFiles(): Promise<void> {
    await this.member.stop();
    cpSync(this.member.place.dataDir, this.#backup, { recursive: true });
    await this.#boot();
  }

  async putFilesBack(): Promise<void> {
    await this.#erase();
    cpSync(this.#backup, this.member.place.dataDir, { recursive: true });
    await this.#boot();
  }

  stop(): Promise<void> {
    return this.#cluster.stop();
  }

  async #erase(): Promise<void> {
    await this.member.kill();
    rmSync(this.member.place.dataDir, { recursive: true });
  }

  async #boot(flags: readonly string[] = []): Promise<void> {
    await this.#cluster.boot(this.member, flags);
    await this.member.loggedReady();
  }
}
