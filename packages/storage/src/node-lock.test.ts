import assert from "node:assert/strict";
import { type ChildProcess, type ChildProcessByStdio, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readdirSync, readSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { hasCode } from "@quorate/base";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { lockByAddon, lockByCommand } from "./node-file-lock.ts";
import { lockDataDir } from "./node-lock.ts";

const base = tempFolder();
let scripts = 0;

/** Runs a script as a process of its own; `inside` is a command that starts it somewhere else. */
function startNode(script: string, inside: readonly string[]): ChildProcessByStdio<null, Readable, null> {
  // A file: threads that it starts take over what its command line says of a script.
  const file = join(base, `script-${++scripts}.mjs`);
  writeFileSync(file, script);
  const [command = "", ...args] = [...inside, process.execPath, file];
  return spawn(command, args, { stdio: ["ignore", "pipe", "inherit"] });
}

type Ways = "addon" | "command";

/** Another process that takes the lock and keeps it. Resolves once it has reported the result. */
async function holder(
  root: string,
  { inside = [], ways = ["addon", "command"] }: { readonly inside?: readonly string[]; readonly ways?: Ways[] } = {},
): Promise<{ readonly child: ChildProcess; readonly said: string }> {
  const script = `
    import { lockDataDir } from ${moduleOf("node-lock")};
    import { lockByAddon as addon, lockByCommand as command } from ${moduleOf("node-file-lock")};
    try {
      await lockDataDir(${JSON.stringify(root)}, [${ways.join(", ")}]);
      console.log("held");
      setInterval(() => {}, 60_000);
    } catch (error) {
      console.log(error.code + ": " + error.message);
    }`;
  const child = startNode(script, inside);
  const [chunk] = (await once(child.stdout, "data")) as [Uint8Array];
  return { child, said: new TextDecoder().decode(chunk).trim() };
}

function moduleOf(name: string): string {
  return JSON.stringify(new URL(`./${name}.ts`, import.meta.url).href);
}

/** What starts a process in a network of its own, as a container has. */
const ELSEWHERE = ["unshare", "--net"];

describe("storage/node-lock", () => {
  it("makes the directory, for its owner only", async () => {
    const root = join(base, "made/by/lock");
    const lock = await lockDataDir(root);
    assert.equal(statSync(root).mode & 0o777, 0o700);
    await lock.release();
  });

  it("is held once, whatever name the directory is called by", async () => {
    const root = join(base, "twice");
    const lock = await lockDataDir(root);
    symlinkSync(root, join(base, "alias"));
    for (const name of [root, `${root}/`, join(base, "alias")]) {
      await assert.rejects(
        lockDataDir(name),
        (error) => hasCode(error, "Locked") && error.message === `${name} is in use by another process`,
      );
    }
    await (await lockDataDir(join(base, "other"))).release();
    await lock.release();
    await (await lockDataDir(root)).release();
  });

  it("refuses a second process with a clear message", async () => {
    const root = join(base, "processes");
    const lock = await lockDataDir(root);
    const { child, said } = await holder(root);
    assert.equal(said, `Locked: ${root} is in use by another process`);
    if (child.exitCode === null) await once(child, "exit");
    await lock.release();
  });

  it("is free as soon as its holder was killed", async () => {
    const root = join(base, "killed");
    const { child, said } = await holder(root);
    assert.equal(said, "held");
    await assert.rejects(lockDataDir(root), (error) => hasCode(error, "Locked"));
    child.kill("SIGKILL");
    await once(child, "exit");
    await (await lockDataDir(root)).release();
  });

  it("does not open its file for appending, which Windows could not lock", async () => {
    const byReading = (fd: number): boolean => readSync(fd, new Uint8Array(1), 0, 1, 0) === 0;
    await (await lockDataDir(join(base, "readable"), [byReading])).release();
  });

  it("is held by the file alone where there are no names of sockets", async () => {
    const root = join(base, "nameless");
    const lock = await lockDataDir(root, [lockByAddon], "darwin");
    await assert.rejects(lockDataDir(root, [lockByAddon], "darwin"), (error) => hasCode(error, "Locked"));
    await lock.release();
    const lockless = (): undefined => undefined;
    await assert.rejects(
      lockDataDir(root, [lockless], "darwin"),
      (error) => hasCode(error, "BadDataDir") && error.message === `${root} cannot be locked on this system`,
    );
    await (await lockDataDir(root, [lockless], "linux")).release();
    assert.deepEqual(readdirSync(root), []);
  });

  it("leaves nothing in the directory", async () => {
    const root = join(base, "clean");
    await (await lockDataDir(root)).release();
    assert.deepEqual(readdirSync(root), []);
  });

  const noNetworks = { skip: skipWithoutLinux("network namespaces", [...ELSEWHERE, "true"]) };
  const noCommand = { skip: skipWithoutLinux("flock", ["flock", "--version"]) };
  const ways: [string, Ways][] = [
    ["by the addon", "addon"],
    ["by the command, where there is no addon", "command"],
  ];
  for (const [name, way] of ways) {
    it(`is held across network namespaces ${name}`, noCommand.skip === false ? noNetworks : noCommand, async () => {
      const root = join(base, `networks-${way}`);
      const { child, said } = await holder(root, { inside: ELSEWHERE, ways: [way] });
      assert.equal(said, "held");
      const ownWay = way === "addon" ? lockByAddon : lockByCommand;
      await assert.rejects(lockDataDir(root, [ownWay]), (error) => hasCode(error, "Locked"));
      child.kill("SIGKILL");
      await once(child, "exit");
      await (await lockDataDir(root, [ownWay])).release();
    });
  }

  it("is refused while somebody writes the log who has no such hold", async () => {
    const root = join(base, "log");
    const wal = join(root, "member/wal");
    mkdirSync(wal, { recursive: true });
    const segment = openSync(join(wal, "0000000000000000-0000000000000000.wal"), "w");
    assert.equal(lockByAddon(segment), true);
    await assert.rejects(lockDataDir(root), (error) => hasCode(error, "Locked"));
    closeSync(segment);
    await (await lockDataDir(root)).release();
  });

  it("is refused while a member has the backend open whose hold is of another kind", noNetworks, async () => {
    const root = join(base, "mixed");
    const folder = join(root, "member/backend/0000000000000000");
    mkdirSync(folder, { recursive: true });
    const script = `
      import { openLmdbBackend } from ${moduleOf("index")};
      await openLmdbBackend({ file: ${JSON.stringify(join(folder, "db.lmdb"))}, mapSizeBytes: 2 ** 24, onFailure: () => {} });
      console.log("open");
      setInterval(() => {}, 60_000);`;
    const child = startNode(script, ELSEWHERE);
    await once(child.stdout, "data");
    await assert.rejects(lockDataDir(root), (error) => hasCode(error, "Locked"));
    child.kill("SIGKILL");
    await once(child, "exit");
    await (await lockDataDir(root)).release();
  });

  it("goes to one of many who ask at once, and go, and ask again", async () => {
    const root = join(base, "crowd");
    let holders = 0;
    const ask = async (): Promise<boolean> => {
      const lock = await lockDataDir(root).catch((error: unknown) => {
        assert.ok(hasCode(error, "Locked"));
      });
      if (lock === undefined) return false;
      assert.equal(++holders, 1);
      await nextTurn();
      holders--;
      await lock.release();
      return true;
    };
    for (let round = 0; round < 20; round++) {
      const held = await Promise.all(Array.from({ length: 5 }, ask));
      assert.ok(held.includes(true));
    }
  });
});
