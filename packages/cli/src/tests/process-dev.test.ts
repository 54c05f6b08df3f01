/** `quorate dev` as a user runs it. The raft example's test covers the choice of default ports. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { runQuorate, SERVER_MAIN } from "@quorate/harness";
import {
  canListen,
  freePortRange,
  request,
  type Spawned,
  spawnLogged,
  spawnNode,
  tempFolder,
  waitUntil,
} from "@quorate/testkit";

function dev(t: TestContext, dir: string, ...flags: string[]): Spawned {
  const spawned = spawnNode([SERVER_MAIN, "dev", dir, ...flags], join(tempFolder(), "dev.log"));
  t.after(() => spawned.stop("SIGTERM"));
  return spawned;
}

function welcome({ output }: Spawned): Promise<string> {
  return waitUntil("the welcome is printed", 60_000, () => (output().includes("Ctrl-C stops") ? output() : undefined));
}

async function refuses({ exited, output }: Spawned, message: RegExp): Promise<void> {
  assert.notEqual((await exited).code, 0);
  assert.match(output(), message);
}

/** Runs the suggested commands whose lines match. */
function tryOut(text: string, wanted: RegExp): string {
  const lines = text.match(/^ {2}.*/gm)!.filter((line) => wanted.test(line));
  const script = ['quorate() { "$NODE" "$MAIN" "$@"; }', ...lines].join("\n").replaceAll(" bin/", " ");
  const env = { NODE: process.execPath, MAIN: SERVER_MAIN, PATH: dirname(process.execPath) };
  const { status, stdout, stderr } = spawnSync("/bin/sh", ["-ec", script], { env, encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  return stdout;
}

describe("cli/process-dev", () => {
  it("starts a cluster whose suggested commands work, stops it on Ctrl-C, and keeps its data", async (t) => {
    const [dir, port] = [join(tempFolder(), "data"), await freePortRange(4)];
    const first = dev(t, dir, "--members=2", `--port=${port}`);
    assert.match(tryOut(await welcome(first), /./), /^OK\nhello, quorummember-1\t.*\nmember-2\t[\s\S]*No problems/);
    const statusFor = async (Origin) => (await request(port, "PUT", "/kv/page", { headers: { Origin } })).status;
    assert.deepEqual([await statusFor("http://localhost:5173"), await statusFor("http://other.example")], [204, 403]);
    await refuses(dev(t, dir), new RegExp(`port ${port} is in use: .* running already`));
    await refuses(dev(t, dir, "--members=3"), /created with --members 2/);
    first.child.kill("SIGINT");
    assert.deepEqual(await first.exited, { code: 0, signal: null });
    for (let i = 0; i < 4; i++) assert.ok(await canListen(port + i));

    const second = dev(t, dir);
    const text = await welcome(second);
    assert.equal(tryOut(text, /export| get /), "hello, quorum");
    tryOut(text.replace("quorate status", "quorate member remove member-2 || true"), /export|remove/);
    await refuses(second, /member 2 ended .*member-2\.log/);
    assert.match(readFileSync(join(dir, "member-1.log"), "utf8"), /received signal/);
    assert.ok(await canListen(port));
  });

  it("shows why a member has refused to start", async (t) => {
    const dir = tempFolder();
    mkdirSync(join(dir, "member-1/proxy"), { recursive: true });
    const spawned = dev(t, dir, "--members=1", `--port=${await freePortRange(2)}`);
    await refuses(spawned, /member 1 ended .*holds the data of an old etcd proxy.*member-1\.log/);
  });

  it("starts read replicas, and starts them again beside an added one", async (t) => {
    const [dir, port] = [join(tempFolder(), "data"), await freePortRange(6)];
    const first = dev(t, dir, "--members=1", "--replicas=1", `--port=${port}`);
    const before = tryOut(await welcome(first), /export|status/);
    await first.stop("SIGTERM");
    await refuses(dev(t, dir, "--replicas=0"), /has --replicas 1, which can only grow/);
    const text = await welcome(dev(t, dir, "--replicas=2"));
    assert.ok(text.includes(`replicas are at 127.0.0.1:${port + 2},127.0.0.1:${port + 4}\n`), text);
    const [row] = /^replica-1\t.*\treplica\t/m.exec(before)!;
    assert.match(tryOut(text, /export|status/), new RegExp(`${row}.*\nreplica-2\t.*\treplica\t[^]*No problems`));
  });

  it("replaces a replica whose directory is gone, and continues without one that is removed", async (t) => {
    const [dir, port] = [join(tempFolder(), "data"), await freePortRange(4)];
    const first = dev(t, dir, "--members=1", "--replicas=1", `--port=${port}`);
    await welcome(first);
    await first.stop("SIGTERM");
    rmSync(join(dir, "replica-1"), { recursive: true });
    const second = dev(t, dir);
    assert.doesNotMatch(await welcome(second), /ended/);
    assert.equal(runQuorate("member", "remove", "replica-1", `--endpoints=127.0.0.1:${port}`).status, 0);
    await second.stop("SIGTERM");
    const text = await welcome(dev(t, dir));
    assert.match(text, /replica 1 ended/);
    assert.match(tryOut(text, /export|status/), /No problems/);
  });

  it("suggests its own path if npm started it outside the checkout, and leaves no member if it is killed", async (t) => {
    const [cwd, port] = [tempFolder(), await freePortRange(2)];
    const command = [process.execPath, SERVER_MAIN, "dev", "--members=1", `--port=${port}`];
    const spawned = spawnLogged(command, join(cwd, "dev.log"), { cwd, env: { ...process.env, npm_command: "exec" } });
    t.after(() => spawned.stop("SIGTERM"));
    const text = await welcome(spawned);
    assert.match(text, /^ {2}node .*installed\.cjs'? put /m);
    assert.equal(tryOut(text, /export| put /), "OK\n");
    await spawned.stop("SIGKILL");
    // A member writes this file at the end of a graceful stop.
    const copy = join(/logs are in (.*)/.exec(text)![1]!, "member-1/member/snap/db");
    await waitUntil("the member stops", 60_000, async () => (existsSync(copy) && (await canListen(port))) || undefined);
  });

  it("names a port that is in use, and creates nothing", async (t) => {
    const [dir, port] = [join(tempFolder(), "data"), await freePortRange(2)];
    const server = createServer();
    await new Promise<void>((done) => server.listen(port + 1, "127.0.0.1", done));
    t.after(() => server.close());
    await refuses(dev(t, dir, "--members=1", `--port=${port}`), new RegExp(`port ${port + 1} is in use: .*--port`));
    await refuses(dev(t, dir, "--port=65534"), /exceed 65535/);
    await refuses(dev(t, dir, "--members=0"), /--members must be 1 to 9/);
    assert.equal(existsSync(dir), false);
  });
});
