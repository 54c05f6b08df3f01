/** `quorate lock` with a program: nothing that the program starts runs without the lock. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import type { Client } from "@quorate/client";
import { suiteCluster } from "@quorate/harness";
import { skipWithoutLinux, tempFolder, until } from "@quorate/testkit";
import { Ctl, type Running, skipWithoutTerminal } from "../testing/node-ctl.ts";

/** Names each signal that it gets, and runs until the file $1 exists, or its folder is gone. */
const WORKER = `
for name in HUP INT QUIT TERM USR1 USR2 ALRM; do trap "echo got $name" $name; done
ulimit -c 0
echo started
while [ ! -e "$1" ] && [ -e "$0" ]; do sleep 0.05; done
echo finished`;

describe("cli/process-program-tree", { skip: skipWithoutLinux("/proc"), concurrency: 2, timeout: 120_000 }, () => {
  const folder = tempFolder();
  const onTerminal = { skip: skipWithoutTerminal() };
  const cluster = suiteCluster({ mode: "spawned", size: 1 });
  let db: Client;
  let ctl: Ctl;

  before(async () => {
    writeFileSync(join(folder, "worker"), WORKER);
    writeFileSync(join(folder, "no-addons.cjs"), 'process.dlopen = () => { throw new Error("no addons"); };');
    db = await cluster.connect({ timeoutMs: 10_000, connectTimeoutMs: 5_000 });
    ctl = new Ctl({ ETCDCTL_ENDPOINTS: cluster.clientUrls.join() });
  });

  const wordsFor = (name: string, script: string): string[] => {
    const line = `ulimit -c 0; ${script.replace("WORKER", `/bin/sh ${folder}/worker ${folder}/${name}`)}`;
    return ["lock", name, "--ttl=20", "--", "sh", "-c", line];
  };
  const withoutAddons = (): Ctl => ctl.with({ NODE_OPTIONS: `--require ${join(folder, "no-addons.cjs")}` });
  const finish = (name: string): void => writeFileSync(join(folder, name), "");

  /** The program has exited, and its worker has not. Returns the exit code. */
  async function holdsUntilFinished(holder: Running, name: string): Promise<number | null> {
    await Promise.race([holder.shows(/The lock is held until/), once(holder.child, "exit")]);
    const held = await db.count({ prefix: `${name}/` });
    finish(name);
    const { code, out } = await holder.ended;
    assert.equal(held, 1);
    assert.match(out, /finished/);
    assert.equal(await db.count({ prefix: `${name}/` }), 0);
    return code;
  }

  it("holds the lock while a worker is stopping after its shell", async () => {
    const holder = ctl.start(...wordsFor("term", "WORKER; echo done"));
    await holder.shows(/started/);
    holder.child.kill("SIGTERM");
    await holder.shows(/got TERM/);
    assert.equal(await holdsUntilFinished(holder, "term"), 143);
  });

  it("forwards every signal that would end it", async () => {
    const holder = ctl.start(...wordsFor("signals", "exec WORKER"));
    await holder.shows(/started/);
    for (const name of ["QUIT", "USR2", "USR1", "ALRM", "HUP", "INT", "TERM", "TERM"] as const) {
      holder.child.kill(`SIG${name}`);
      await holder.shows(new RegExp(`got ${name}`));
    }
    assert.equal(await db.count({ prefix: "signals/" }), 1);
    finish("signals");
    assert.equal((await holder.ended).code, 0);
  });

  it("waits for an orphan without the program's environment", async () => {
    assert.equal(await holdsUntilFinished(ctl.start(...wordsFor("bare", "env -i WORKER & exit 7")), "bare"), 7);
  });

  it("waits for an orphan where addons are missing", async () => {
    assert.equal(await holdsUntilFinished(withoutAddons().start(...wordsFor("plain", "WORKER &")), "plain"), 0);
  });

  it("leaves a daemon running after a normal exit", async () => {
    const holder = ctl.start(...wordsFor("daemon", "setsid WORKER &"));
    assert.deepEqual(await once(holder.child, "exit"), [0, null]);
    finish("daemon");
    assert.match((await holder.ended).out, /^started\nfinished\n$/);
  });

  it("reaps the orphans that it adopts", async () => {
    const holder = ctl.start(...wordsFor("reap", "(sleep 0.1 & echo orphan $!); WORKER"));
    await holder.shows(/started/);
    const [, pid] = /orphan (\d+)/.exec(holder.bytes.toString())!;
    await until(() => !existsSync(`/proc/${pid}`), "the orphan to be reaped");
    finish("reap");
    await holder.ended;
  });

  it("kills orphans and daemons when the lock is lost", async () => {
    const holder = ctl.start(...wordsFor("lost", "(setsid WORKER &); sleep 60"));
    await holder.shows(/started/);
    await db.delete({ prefix: "lost/" });
    await holder.shows(/got TERM/);
    // The output closes only when the worker, which shares it, has exited too.
    const { code, out } = await holder.ended;
    assert.deepEqual([code, out], [6, "started\ngot TERM\n"]);
  });

  it("stops the program before the lease expires, if it is killed itself", async () => {
    const holder = ctl.start(...wordsFor("killed", "WORKER; echo done"));
    await holder.shows(/started/);
    holder.child.kill("SIGKILL");
    await holder.shows(/got TERM/);
    assert.equal((await holder.ended).out, "started\ngot TERM\n");
    assert.equal(await db.count({ prefix: "killed/" }), 1);
  });

  it("lets the program read the terminal, and get Ctrl-C once", onTerminal, async () => {
    const holder = ctl.onTerminal(...wordsFor("tty", 'echo name?; read name; echo "hello $name"; exec WORKER'));
    await holder.shows(/name\?/);
    holder.child.stdin.write("you\n");
    await holder.shows(/hello you\s+started/);
    holder.child.stdin.write("\x03");
    await holder.shows(/got INT/);
    finish("tty");
    const { code, out } = await holder.ended;
    assert.deepEqual([code, out.match(/got \w+/g)], [0, ["got INT"]]);
  });

  it("ends background jobs, which ignore Ctrl-C, at the second one", onTerminal, async () => {
    const holder = ctl.onTerminal(...wordsFor("jobs", "WORKER & wait"));
    await holder.shows(/started/);
    holder.child.stdin.write("\x03");
    await holder.shows(/The lock is held until/);
    holder.child.stdin.write("\x03");
    await holder.shows(/got TERM/);
    finish("jobs");
    assert.equal((await holder.ended).code, 130);
  });
});
