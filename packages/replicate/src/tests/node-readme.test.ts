import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { freePort, type Reply, request, type Spawned, spawnNode, tempFolder, until, waitUntil } from "@quorate/testkit";

const PACKAGE = join(import.meta.dirname, "../..");
const ROOT = join(PACKAGE, "../..");
const page = readFileSync(join(PACKAGE, "README.md"), "utf8");
/** Generous: only a failing test waits this long. */
const WITHIN_MS = 60_000;

/** It is only compiled. */
const TYPES = `
import { jsonCodec, type Logger, simulate, type ReplicaOptions, type SimulationOptions, startReplica, type StateMachine, StorageError } from "quorate/replicate";
type Command = { kind: "sell"; seats: number[] } | { kind: "count" };
declare const machine: () => StateMachine<number, Command>;
await simulate({ seed: 1, machine, codec: jsonCodec<Command>(), command: (n) => (n(2) ? { kind: "sell", seats: [1] } : { kind: "count" }) });
declare const adder: () => StateMachine<number, number[]>;
await simulate({ seed: 1, machine: adder, command: () => [1, 2], codec: { encode: (c) => Uint8Array.from(c), decode: (b) => [...b] } });
export const generic = <C,>(options: SimulationOptions<C>) => simulate(options);
declare const place: Pick<ReplicaOptions<unknown>, "id" | "members" | "storage" | "transport">;
declare const kept: () => Promise<StateMachine<number> & { suspend(): void; resume(): boolean }>;
const rest = { snapshot: () => new Uint8Array(), restore() {} };
export const results: number[] = [
  await (await startReplica({ ...place, machine: kept, quickRestart: (own) => own })).propose(new Uint8Array()),
  await (await startReplica({ ...place, machine: () => ({ ...rest, apply: (c) => c.length }) })).propose(new Uint8Array()),
  await (await startReplica({ ...place, machine: { ...rest, apply: (c) => c.length } })).propose(new Uint8Array()),
];
export const logger: Logger = console;
export const isCorrupt = (error: unknown) => error instanceof StorageError && error.code === "Corrupt";
`;

function program(name: string): string {
  const text = page.split(new RegExp(`\`\`\`[jt]s ${name}\n`))[1]?.split("```")[0];
  assert.ok(text !== undefined, `the page has no program ${name}`);
  return text;
}

/** The README's bank, run as processes in a folder that has only the package. */
class Bank {
  readonly folder = tempFolder();
  readonly processes = new Map<number, Spawned>();
  readonly #ports: number[] = [];

  async prepare(): Promise<void> {
    mkdirSync(join(this.folder, "node_modules"));
    symlinkSync(ROOT, join(this.folder, "node_modules/quorate"), "junction");
    const peerPorts: number[] = [];
    for (let id = 1; id <= 4; id++) {
      this.#ports.push(await freePort());
      peerPorts.push(await freePort());
    }
    const fixed = `\${${7000} + member}`;
    // Frequent snapshots make the replicas restore, which the default would not do in a short test.
    const bank = program("bank.mjs").replace("  codec:", "  snapshotEvery: 100, codec:");
    assert.ok(bank.includes(fixed) && bank.includes("snapshotEvery"));
    writeFileSync(join(this.folder, "bank.mjs"), bank.replace(fixed, `\${[${peerPorts}][member - 1]}`));
  }

  start(id: number): void {
    const args = ["bank.mjs", `${id}`, `${this.#ports[id - 1]}`];
    this.processes.set(id, spawnNode(args, join(this.folder, `${id}.log`), this.folder));
  }

  async end(id: number, signal: NodeJS.Signals): Promise<string> {
    const { stop, output } = this.processes.get(id) as Spawned;
    this.processes.delete(id);
    await stop(signal);
    return output();
  }

  get(id: number, path: string): Promise<Reply> {
    return request(this.#ports[id - 1] as number, "GET", path, { timeoutMs: WITHIN_MS });
  }

  /** Retries until the status is 200, and returns the body. */
  getOk(id: number, path: string): Promise<string> {
    return waitUntil(`${id} answers ${path}`, WITHIN_MS, async () => {
      const reply = await this.get(id, path).catch(() => undefined);
      return reply?.status === 200 ? reply.body : undefined;
    });
  }

  async balances(id: number): Promise<Record<string, number>> {
    return JSON.parse(await this.getOk(id, "/accounts")) as Record<string, number>;
  }
}

/** Deposits 1 into its own account in a loop, at each replica in turn. */
class Payer {
  acknowledged = 0;
  unknown = 0;
  isStopped = false;
  readonly done: Promise<void>;

  constructor(bank: Bank, name: string) {
    this.done = this.#pay(bank, name);
  }

  async #pay(bank: Bank, name: string): Promise<void> {
    for (let n = 0; !this.isStopped; n++) {
      const reply = await bank.get((n % 3) + 1, `/pay?from=cash&to=${name}&amount=1`).catch(() => undefined);
      if (reply?.status === 200) this.acknowledged++;
      else this.unknown++;
    }
  }
}

describe("replicate/readme", () => {
  const bank = new Bank();
  before(() => bank.prepare());
  after(async () => {
    for (const id of [...bank.processes.keys()]) await bank.end(id, "SIGKILL");
  });

  it("shows a bank that keeps every acknowledged payment while each replica is killed in turn", async () => {
    for (const id of [1, 2, 3]) bank.start(id);
    await bank.getOk(1, "/pay?from=cash&to=ann&amount=10");
    for (const id of [2, 3]) assert.equal(await bank.getOk(id, "/pay?from=cash&to=cy&amount=1&id=once"), "1\n");
    const refused = await bank.get(2, "/pay?from=ann&to=bob&amount=11");
    assert.deepEqual([refused.status, refused.body], [400, "ann has less than 11\n"]);
    const payers = ["x", "y", "z"].map((name) => new Payer(bank, name));
    for (const id of [1, 2, 3]) {
      await bank.end(id, "SIGKILL");
      const before = payers.map(({ acknowledged }) => acknowledged);
      await until(
        () => payers.every(({ acknowledged }, i) => acknowledged > (before[i] as number) + 20),
        `payments without replica ${id}`,
      );
      bank.start(id);
      await bank.getOk(id, "/accounts");
    }
    for (const payer of payers) payer.isStopped = true;
    await Promise.all(payers.map(({ done }) => done));
    const found = await bank.balances(1);
    for (const id of [2, 3]) assert.deepEqual(await bank.balances(id), found);
    assert.equal(found["ann"], 10);
    payers.forEach(({ acknowledged, unknown }, i) => {
      const balance = found["xyz"[i] as string] as number;
      assert.ok(balance >= acknowledged && balance <= acknowledged + unknown, `${acknowledged} <= ${balance}`);
    });
  });

  it("adds a fourth replica, removes another, and exits on a signal", async () => {
    assert.equal(await bank.getOk(2, "/add?member=4"), '"done"\n');
    bank.start(4);
    assert.deepEqual(await bank.balances(4), await bank.balances(2));
    const removed = bank.processes.get(1) as Spawned;
    await bank.get(2, "/remove?member=1");
    await removed.exited;
    bank.processes.delete(1);
    assert.match(removed.output(), /replica 1 ended: \{ reason: 'removed' \}/);
    assert.deepEqual(Object.keys(JSON.parse(await bank.getOk(4, "/status")).members), ["2", "3", "4"]);
    assert.match(await bank.end(4, "SIGTERM"), /replica 4 ended: \{ reason: 'stopped' \}/);
    assert.equal((await bank.balances(3))["ann"], 10);
  });

  it("has types that a strict program compiles against", () => {
    writeFileSync(join(bank.folder, "types.mts"), TYPES);
    const flags = ["--strict", "--module", "nodenext", "--target", "es2022", "--types", "node"];
    const args = [
      join(ROOT, "node_modules/typescript/bin/tsc"),
      ...flags,
      "--typeRoots",
      join(ROOT, "node_modules/@types"),
    ];
    const compiled = spawnSync(process.execPath, [...args, "types.mts"], { cwd: bank.folder, encoding: "utf8" });
    assert.equal(compiled.status, 0, compiled.stdout);
  });
});
