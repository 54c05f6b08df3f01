/** A member that cannot start logs one clear line, exits with a non-zero code, and writes nothing. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import {
  get,
  LabCluster,
  LabMember,
  pairs,
  put,
  SERVER_MAIN,
  spawnMember,
  suiteCluster,
  urlOf,
} from "@quorate/harness";
import { ClusterService, KVService } from "@quorate/proto";
import { type Exit, etcdBinary, freePort, skipWithoutEtcd, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { UNFINISHED_RESTORE } from "../data-dir/node-data-checks.ts";

const FAILED = 1;
const BAD_FLAG = 2;
/** The command that starts a process in its own network namespace, with a loopback. */
const ELSEWHERE = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
const NEEDS_NETNS = { skip: skipWithoutLinux("network namespaces", [...ELSEWHERE, "true"]) };
const NEEDS_ROOT = { skip: skipWithoutLinux("root", ["sh", "-c", "test $(id -u) = 0"]) };

describe("server/process-refusals", () => {
  let root: string;
  /** A member that has stopped, and what it left. */
  let used: string;
  let ports: { readonly clientPort: number; readonly peerPort: number };

  before(async () => {
    root = mkdtempSync(join(tmpdir(), "quorate-refusals-"));
    ports = { clientPort: await freePort(), peerPort: await freePort() };
    used = join(root, "used");
    const member = new LabMember({ name: "m1", ...ports, dataDir: used }, "spawned");
    await member.start([`--initial-cluster=m1=${urlOf(ports.peerPort)}`]);
    await member.ready();
    await member.client.ok(KVService.put, put("a", "1"));
    await member.stop();
  });
  after(() => rmSync(root, { recursive: true, force: true }));

  const flagsFor = (dataDir: string, { clientPort, peerPort } = ports): string[] => [
    "--name=m1",
    `--data-dir=${dataDir}`,
    `--listen-client-urls=${urlOf(clientPort)}`,
    `--advertise-client-urls=${urlOf(clientPort)}`,
    `--listen-peer-urls=${urlOf(peerPort)}`,
    `--initial-advertise-peer-urls=${urlOf(peerPort)}`,
    `--initial-cluster=m1=${urlOf(peerPort)}`,
  ];
  let runs = 0;
  /** Runs the member until it exits. Returns its log lines at level error and above. */
  const run = async (
    flags: readonly string[],
    program?: readonly string[],
  ): Promise<Exit & { readonly said: string[]; readonly text: string }> => {
    const logFile = join(root, `run-${++runs}.log`);
    const { exited, child } = spawnMember(flags, logFile, program);
    const hung = setTimeout(() => child.kill("SIGKILL"), 60_000);
    const exit = await exited;
    clearTimeout(hung);
    const text = readFileSync(logFile, "utf8");
    const lines = text.split("\n").filter((line) => /^\{"level":"(error|panic|fatal)"/.test(line));
    return { ...exit, said: lines, text };
  };
  const refuses = async (flags: readonly string[], pattern: RegExp, program?: readonly string[]): Promise<void> => {
    const { code, said, text } = await run(flags, program);
    assert.equal(code, FAILED, text);
    assert.equal(said.length, 1, text);
    assert.match(said[0] ?? "", pattern);
    assert.doesNotMatch(text, /^ {4}at /m, "a stack trace is no clear line");
  };
  const refusesUnchanged = async (dataDir: string, pattern: RegExp): Promise<void> => {
    const before = contentOf(dataDir);
    await refuses(flagsFor(dataDir), pattern);
    assert.deepEqual(contentOf(dataDir), before);
  };

  /** A copy of what the stopped member left. */
  const copyOfUsed = (name: string): string => {
    const dir = join(root, name);
    cpSync(used, dir, { recursive: true });
    return dir;
  };

  it("refuses an unknown flag, with Go's exit code and without a log line", async () => {
    const dataDir = join(root, "flag");
    const { code, text } = await run([...flagsFor(dataDir), "--no-such-flag=1"]);
    assert.equal(code, BAD_FLAG);
    assert.match(text, /flag provided but not defined: -no-such-flag/);
    assert.ok(!existsSync(dataDir));
  });

  it("refuses flags that contradict each other", async () => {
    const dataDir = join(root, "contradiction");
    await refuses([...flagsFor(dataDir), "--election-timeout=100"], /election-timeout/);
    assert.ok(!existsSync(dataDir));
  });

  it("refuses a name that the initial cluster does not have", async () => {
    const dataDir = join(root, "nameless");
    await refuses(
      [...flagsFor(dataDir), "--name=other"],
      /couldn't find local name \\"other\\" in the initial cluster configuration/,
    );
    assert.ok(!existsSync(dataDir));
  });

  it("refuses peer URLs that differ from the initial cluster's", async () => {
    const dataDir = join(root, "otherwise");
    await refuses([...flagsFor(dataDir), "--initial-advertise-peer-urls=http://127.0.0.1:1"], /--initial-cluster has/);
    assert.ok(!existsSync(dataDir));
  });

  for (const which of ["clientPort", "peerPort"] as const) {
    it(`refuses a taken ${which === "clientPort" ? "port for clients" : "port for peers"}`, async (t) => {
      const dataDir = join(root, `taken-${which}`);
      const holder = createServer();
      await new Promise<void>((done) => holder.listen(ports[which], "127.0.0.1", done));
      t.after(() => holder.close());
      await refuses(flagsFor(dataDir), new RegExp(`listen tcp 127.0.0.1:${ports[which]}.*EADDRINUSE`));
      assert.ok(!existsSync(dataDir));
    });
  }

  it("refuses a data directory that is a file", async () => {
    const dataDir = join(root, "file");
    writeFileSync(dataDir, "mine");
    await refuses(flagsFor(dataDir), /file/);
    assert.equal(readFileSync(dataDir, "utf8"), "mine");
  });

  it("refuses a data directory below a file", async () => {
    await refuses(flagsFor("/dev/null/data"), /\/dev\/null\/data/);
  });

  it("refuses the data directory of an etcd member whose backend is damaged", async () => {
    const dataDir = join(root, "etcd");
    mkdirSync(join(dataDir, "member/snap"), { recursive: true });
    mkdirSync(join(dataDir, "member/wal"));
    writeFileSync(join(dataDir, "member/snap/db"), new Uint8Array(8_192));
    await refusesUnchanged(dataDir, /member\/snap\/db cannot be imported/);
  });

  it("refuses the remains of a killed restore instead of starting empty", async () => {
    const dataDir = join(root, "half-restored");
    mkdirSync(join(dataDir, UNFINISHED_RESTORE, "member/wal"), { recursive: true });
    await refusesUnchanged(dataDir, /holds a restore that was not finished/);
  });

  it("refuses a data directory with an invalid log", async () => {
    const dataDir = join(root, "no-log");
    mkdirSync(join(dataDir, "member/wal"), { recursive: true });
    mkdirSync(join(dataDir, "member/snap"));
    writeFileSync(join(dataDir, "member/wal/0000000000000000-0000000000000000.wal"), "this is not a log".repeat(100));
    await refusesUnchanged(dataDir, /no-log/);
  });

  it("refuses a log with a flipped bit, and reports where", async () => {
    const dataDir = copyOfUsed("damaged-log");
    const [wal] = segmentsOf(dataDir);
    const bytes = readFileSync(wal);
    // Within the first records, and not at the end, where a torn write would be repaired.
    bytes[200]! ^= 0x10;
    writeFileSync(wal, bytes);
    await refusesUnchanged(dataDir, /damaged-log/);
  });

  it("rebuilds a missing backend from a complete log", async () => {
    const dataDir = copyOfUsed("no-backend");
    rmSync(join(dataDir, "member/backend"), { recursive: true });
    const member = new LabMember({ name: "m1", ...ports, dataDir }, "spawned");
    await member.start([]);
    const { raftAppliedIndex } = await member.ready();
    assert.ok(raftAppliedIndex > 0);
    await member.stop();
  });

  it("refuses a backend without a log, and does not bootstrap next to it", async () => {
    const dataDir = copyOfUsed("lost-log");
    for (const path of segmentsOf(dataDir)) rmSync(path);
    await refusesUnchanged(dataDir, /lost-log/);
  });

  it("refuses to start empty beside a member's data, and names the path that was meant", async () => {
    const inner = join(copyOfUsed("inner"), "member");
    await refusesUnchanged(
      inner,
      /inner\/member\/wal.*probably meant --data-dir=[^ ]*\/inner;.*on purpose, use another directory"/,
    );
    const left = copyOfUsed("only-history");
    for (const name of ["wal", "snap", "backend"]) rmSync(join(left, "member", name), { recursive: true });
    await refusesUnchanged(left, /start empty on purpose.*member\/history\.json/);
    rmSync(join(left, "member/history.json"));
    const member = new LabMember({ name: "m1", ...ports, dataDir: left }, "spawned");
    await member.start([`--initial-cluster=m1=${member.peerUrl}`]);
    await member.ready();
    await member.stop();
  });

  for (const [way, flags, waits] of [
    ["--join", [], "waiting to join the cluster"],
    ["--restore-from and no backup", [`--restore-from=${tempFolder()}`], "there is none, and"],
  ]) {
    it(`lets no peer found an empty cluster beside its misplaced data, with ${way}`, async (t) => {
      const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 2, flags });
      const [slipped, empty] = cluster.members;
      const meant = join(slipped.place.dataDir, "m1");
      cpSync(used, meant, { recursive: true });
      for (const member of cluster.members) await cluster.boot(member, [`--join=${cluster.clientUrls}`, "--replace"]);
      await slipped.logged(waits);
      await empty.logged("waiting for the other members");
      assert.match(slipped.log, new RegExp(`"warn".*does not use.*${meant}/member/wal`));
      assert.ok(!existsSync(join(empty.place.dataDir, "member/wal")));
    });
  }

  it("refuses to start empty beside data in a child folder of another name", async () => {
    copyOfUsed("nested/data");
    await refusesUnchanged(join(root, "nested"), /meant --data-dir=[^ ]*nested\/data;.*move away [^ ]*data\/member"/);
  });

  it("refuses a backend that is cut short", async () => {
    const dataDir = copyOfUsed("short-backend");
    const [generation = ""] = readdirSync(join(dataDir, "member/backend"));
    const file = join(dataDir, "member/backend", generation, "db.lmdb");
    const bytes = readFileSync(file);
    writeFileSync(file, bytes.subarray(0, 8_192 + 100));
    await refuses(flagsFor(dataDir), /short-backend/);
  });

  it("refuses a directory that another process uses, and leaves that one alone", async (t) => {
    const dataDir = copyOfUsed("twice");
    const member = new LabMember({ name: "m1", ...ports, dataDir }, "spawned");
    await member.serveFor(t);
    const [clientPort, peerPort] = [await freePort(), await freePort()];
    await refuses(
      [
        ...flagsFor(dataDir),
        `--listen-client-urls=${urlOf(clientPort)}`,
        `--advertise-client-urls=${urlOf(clientPort)}`,
        `--listen-peer-urls=${urlOf(peerPort)}`,
      ],
      /twice/,
    );
    await member.client.ok(KVService.put, put("a", "2"));
  });

  it(
    "refuses a directory that a member uses in another network, as a second container would",
    NEEDS_NETNS,
    async (t) => {
      const dataDir = copyOfUsed("networks");
      const member = new LabMember({ name: "m1", ...ports, dataDir }, "spawned");
      await member.serveFor(t);
      await refuses(flagsFor(dataDir), /networks is in use by another process/, [
        ...ELSEWHERE,
        process.execPath,
        SERVER_MAIN,
      ]);
      await member.client.ok(KVService.put, put("a", "3"));
    },
  );

  it("refuses a directory that an etcd uses, and keeps an etcd out of its own", {
    skip: skipWithoutEtcd(),
  }, async (t) => {
    const etcd = etcdBinary() ?? "";
    const [clientPort, peerPort] = [await freePort(), await freePort()];
    const etcdDir = join(root, "of-etcd");
    const elsewhere = (dataDir: string): string[] => flagsFor(dataDir, { clientPort, peerPort });
    const theirs = new LabMember({ name: "m1", clientPort, peerPort, dataDir: etcdDir }, "spawned", [etcd]);
    await theirs.serveFor(t, [`--initial-cluster=m1=${theirs.peerUrl}`]);
    await theirs.loggedReady();
    await refuses(flagsFor(etcdDir), /of-etcd is in use by another process/);
    await theirs.stop();

    const dataDir = copyOfUsed("etcd-comes");
    const member = new LabMember({ name: "m1", ...ports, dataDir }, "spawned");
    await member.serveFor(t);
    const { code, text } = await run(elsewhere(dataDir), [etcd]);
    assert.equal(code, FAILED);
    assert.match(text, /file already locked/);
    await member.client.ok(KVService.put, put("a", "4"));
    // What that etcd left does not stop this member from coming back.
    await member.kill();
    await member.start([]);
    await member.ready();
    assert.deepEqual(pairs((await member.client.ok(KVService.range, get("a"))).kvs), ["a=4"]);
  });

  it("accepts a volume with foreign files", async () => {
    const dataDir = join(root, "volume");
    mkdirSync(join(dataDir, "lost+found"), { recursive: true });
    chmodSync(dataDir, 0o755);
    writeFileSync(join(dataDir, "letters"), "mine");
    const member = new LabMember({ name: "m1", ...ports, dataDir }, "spawned");
    await member.start([`--initial-cluster=m1=${member.peerUrl}`]);
    await member.ready();
    await member.stop();
    assert.deepEqual(readdirSync(dataDir).sort(), ["letters", "lost+found", "member"]);
    assert.match(member.log, /"found invalid file under data directory","filename":"letters"/);
    assert.match(member.log, /"check file permission","error":"directory .*volume.* with the permission 755;/);
  });

  it("refuses a directory that it may not write", NEEDS_ROOT, async () => {
    const dataDir = copyOfUsed("not-mine");
    const before = contentOf(dataDir);
    const somebody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", process.execPath, SERVER_MAIN];
    chmodSync(root, 0o755);
    await refuses(flagsFor(dataDir), /not-mine.*EACCES: permission denied/, somebody);
    chmodSync(dataDir, 0o755);
    await refuses(flagsFor(dataDir), /not-mine.*EACCES: permission denied/, somebody);
    assert.deepEqual(contentOf(dataDir), before);
  });

  it("refuses a disk that is full, and starts once there is space", NEEDS_ROOT, async (t) => {
    const folder = mountSmall(t, root, "full", 512 * 1024);
    const dataDir = join(folder, "data");
    await refuses(flagsFor(dataDir), /no space left for/);
    assert.ok(!existsSync(dataDir));
    // With a WAL that was created elsewhere, the backend needs only a little space, but more than none.
    const walDir = join(copyOfUsed("full-wal"), "member/wal");
    await refuses([...flagsFor(dataDir), `--wal-dir=${walDir}`], /no space left for/);
    assert.ok(!existsSync(dataDir));
    execFileSync("mount", ["-o", "remount,size=16M", folder]);
    const member = new LabMember({ name: "m1", ...ports, dataDir }, "spawned");
    await member.start([`--wal-dir=${walDir}`]);
    await member.ready();
    await member.stop();
  });

  describe("joining a cluster", () => {
    const cluster = suiteCluster({ mode: "spawned", size: 1, flags: ["--strict-reconfig-check=false"] });

    const refusesJoin = async (member: LabMember, flags: readonly string[], pattern: RegExp): Promise<void> => {
      await cluster.join(member, cluster.members.slice(0, 1), flags);
      const { code } = (await member.ended()) as Exit;
      const said = member.log.split("\n").filter((line) => /^\{"level":"(error|panic|fatal)"/.test(line));
      assert.equal(code, FAILED, member.log);
      assert.equal(said.length, 1, member.log);
      assert.match(said[0] ?? "", pattern);
      assert.ok(!existsSync(member.place.dataDir));
    };

    it("refuses to join if no member responds", async () => {
      const [clientPort, peerPort] = [await freePort(), await freePort()];
      const dataDir = join(root, "lonely");
      const flags = [...flagsFor(dataDir), "--initial-cluster-state=existing"];
      await refuses(
        [...flags, `--initial-cluster=m1=${urlOf(ports.peerPort)},m2=${urlOf(peerPort)},m3=${urlOf(clientPort)}`],
        /could not retrieve cluster information from the given URLs/,
      );
      assert.ok(!existsSync(dataDir));
    });

    it("refuses to join a cluster that it was not added to", async () => {
      const member = await cluster.place();
      await refusesJoin(member, [], /member count is unequal/);
    });

    it("refuses to join a cluster that expects another member", async () => {
      const [other, member] = [await cluster.place(), await cluster.place()];
      const learner = { peerURLs: [other.peerUrl], isLearner: true };
      const { member: added } = await cluster.members[0]!.client.ok(ClusterService.memberAdd, learner);
      assert.ok(added !== undefined);
      await refusesJoin(member, [], /unmatched member while checking PeerURLs/);
      await refusesJoin(other, ["--advertise-version=3.0.0"], /incompatible with current running cluster/);
    });
  });
});

function segmentsOf(dataDir: string): [string, ...string[]] {
  const folder = join(dataDir, "member/wal");
  const [first, ...rest] = readdirSync(folder)
    .filter((name) => name.endsWith(".wal"))
    .map((name) => join(folder, name));
  assert.ok(first !== undefined);
  return [first, ...rest];
}

/** Every file below a folder with its length and content. */
function contentOf(folder: string): Map<string, string> {
  const content = new Map<string, string>();
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const path = join(folder, name);
    // LMDB's table of readers names the last process that looked.
    if (name.endsWith(".lmdb-lock")) content.set(name, "a table of readers");
    else if (statSync(path).isFile()) content.set(name, readFileSync(path).toString("latin1"));
    else content.set(name, "a folder");
  }
  return content;
}

function mountSmall(t: TestContext, root: string, name: string, bytes: number): string {
  const folder = join(root, name);
  mkdirSync(folder);
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=${bytes}`, "none", folder]);
  t.after(() => void execFileSync("umount", [folder]));
  return folder;
}
