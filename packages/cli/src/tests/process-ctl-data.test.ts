/** The data commands as processes, against a member. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import type { Client } from "@quorate/client";
import { LabCluster, tlsFlags, urlOf, writeIn } from "@quorate/harness";
import { createCertificateAuthority, freePort, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { Ctl, skipWithoutTerminal } from "../testing/node-ctl.ts";

const ALL_BYTES = Uint8Array.from({ length: 256 }, (_, i) => i);
const HOSTILE = "a\x1b[2J\x07\x7f\u009b\u202e\rb";
const ESCAPED = String.raw`a\u001b[2J\u0007\u007f\u009b\u202e\rb`;
const ok = (out) => ({ code: 0, out, err: "" });
const jsonLines = ({ out }) => out.trimEnd().split("\n").map(JSON.parse);
const lineOf = (key, value = "") => `${JSON.stringify({ key, value })}\n`;

describe("cli/process-ctl-data", () => {
  const folder = tempFolder();
  const authority = createCertificateAuthority("ca");
  const onTerminal = { skip: skipWithoutTerminal() };
  let cluster: LabCluster;
  let db: Client;
  let ctl: Ctl;
  let tlsEndpoint: string;

  before(async () => {
    const tls = tlsFlags(authority.issue("member"));
    const flags = ["--max-txn-ops=50", "--max-request-bytes=200000", "--bcrypt-cost=4", ...tls];
    cluster = new LabCluster({ mode: "spawned", size: 1, flags });
    const member = await cluster.place();
    const url = urlOf(member.place.clientPort);
    tlsEndpoint = `127.0.0.1:${await freePort()}`;
    await cluster.boot(member, [`--listen-client-urls=${url},https://${tlsEndpoint}`]);
    await cluster.leader();
    db = await cluster.connect({ timeoutMs: 10_000, connectTimeoutMs: 5_000 });
    ctl = new Ctl({ ETCDCTL_ENDPOINTS: url });
  });
  after(() => cluster.stop());

  it("loads none of Node's large modules for a plain call", async () => {
    const report = 'process.on("exit", () => require("fs").writeSync(2, process.moduleLoadList.join("\\n")));';
    const NODE_OPTIONS = `--require ${writeIn(folder, "modules.cjs", report)}`;
    const { out, err } = await ctl.with({ NODE_OPTIONS }).run("put", "modules", "v");
    await db.delete("modules");
    assert.equal(out, "OK\n");
    assert.match(err, /^NativeModule net$/m);
    assert.doesNotMatch(
      err,
      /^NativeModule (tls|crypto|internal.crypto.webcrypto|zlib|dns|child_process|perf_hooks)$/m,
    );
  });

  it("moves exact bytes through pipes, and exits 1 for a missing key", async () => {
    assert.deepEqual(await ctl.pipe(ALL_BYTES, "put", "bytes"), ok("OK\n"));
    const get = ctl.start("get", "bytes");
    await get.ended;
    assert.deepEqual(get.bytes, Buffer.from(ALL_BYTES));
    const [json] = jsonLines(await ctl.run("get", "bytes", "--json"));
    assert.deepEqual([json.key, json.value], ["bytes", { base64: Buffer.from(ALL_BYTES).toString("base64") }]);
    assert.deepEqual(await ctl.run("get", "missing"), { code: 1, out: "", err: "" });
  });

  it("reads and deletes ranges with etcdctl's flags", async () => {
    const { revision } = await db.put("r/a", "1");
    await db.put("r/a", "2");
    await db.put("r/b", "3");
    assert.deepEqual(await ctl.run("get", "r/", "--prefix"), ok("r/a\n2\nr/b\n3\n"));
    assert.deepEqual(await ctl.run("get", "r/a", "r/c", `--rev=${revision}`, "--print-value-only"), ok("1\n"));
    assert.deepEqual(
      await ctl.run("get", "r/", "--prefix", "--order=DESCEND", "--limit=1", "--keys-only"),
      ok("r/b\n"),
    );
    const dry = await ctl.run("del", "--prefix", "r/", "--dry-run");
    assert.deepEqual(dry, { code: 0, out: "r/a\nr/b\n", err: "Would delete 2 keys.\n" });
    assert.deepEqual(await ctl.run("del", "--prefix", "r/", "--prev-kv"), ok("2\nr/a\n2\nr/b\n3\n"));
  });

  it("escapes control characters on a terminal, in every format", onTerminal, async () => {
    await db.put(`t/${HOSTILE}`, HOSTILE);
    await db.put("t/binary", Uint8Array.of(0x9b, 0x41));
    for (const line of ["get t/ --prefix", "ls t/", "dump t/", "history t/ --prefix", "get t/ --prefix -w simple"]) {
      const { code, out } = await ctl.onTerminal(...line.split(" ")).ended;
      assert.ok(code === 0 && out.includes(ESCAPED), out);
      // Progress erases its own line.
      assert.doesNotMatch(out.replaceAll("\r\n", "").replaceAll(/\r[\w ]*.\[K/g, ""), /[^ -~]/, line);
      if (line === "get t/ --prefix") assert.match(out, /^KEY +VALUE\r\n.*\r\nt\/binary +\\x9bA\r\n$/);
    }
    assert.deepEqual(await ctl.run("ls", "t/a"), ok(`t/${HOSTILE}\n`));
  });

  it("asks on a terminal before it deletes a prefix", onTerminal, async () => {
    await db.put("ask/a", "");
    for (const [keys, code, left] of [
      ["\r", 1, 1],
      ["\x03", 130, 1],
      ["y\r", 0, 0],
    ]) {
      const ended = await ctl
        .onTerminal("del", "ask/", "--prefix")
        .answer(/Delete 1 key with the prefix "ask\/"\?/, keys);
      assert.deepEqual([ended.code, await db.count({ prefix: "ask/" })], [code, left], ended.out);
    }
  });

  it("watches, runs a program for each change, and ends quietly when its reader is gone", async () => {
    const { revision } = await db.put("w/a", "1");
    const watch = ctl.start("watch", "w/", "--prefix", `--rev=${revision}`);
    await db.delete("w/a");
    await watch.shows(/^PUT\nw\/a\n1\nDELETE\nw\/a\n\n$/);
    watch.child.stdout.destroy();
    await db.put("w/a", "2");
    const { code, err } = await watch.ended;
    assert.deepEqual([code, err], [0, ""]);
    const script = 'echo "$ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $(cat)"; exit 7';
    const ran = await ctl.run("watch", "w/a", `--rev=${revision}`, "--", "sh", "-c", script);
    assert.deepEqual([ran.code, ran.out], [7, 'PUT\nw/a\n1\n"PUT" "w/a" 1\n']);
    const first = await ctl.run("watch", "w/a", "--initial", "--", "sh", "-c", script);
    assert.deepEqual([first.code, first.out], [7, 'PUT\nw/a\n2\n"PUT" "w/a" 2\n']);
  });

  it("prints a history up to a deletion, and what a compaction has left", async () => {
    const { revision: first } = await db.put("h", "1");
    await db.put("h", "2");
    await db.put("other", "");
    await db.delete("h");
    await db.put("other", "");
    const rest = `${first + 1}\tPUT\th\t2\n${first + 3}\tDELETE\th\t\n`;
    assert.deepEqual(await ctl.run("history", "h"), ok(`${first}\tPUT\th\t1\n${rest}`));
    await db.compact(first + 2);
    const err = `The versions before revision ${first + 2} have been compacted.\n`;
    assert.deepEqual(await ctl.run("history", "h"), { code: 0, out: rest, err });
    assert.equal((await ctl.run("history", "never")).code, 1);
  });

  it("runs a transaction in etcdctl's format, or names the wrong line", async () => {
    const text =
      'create("x y") = "0"\r\n\r\nput "x y" "\\xff\\n"\r\nput z \'--a b\'\r\n\r\nget z\r\ndel x --prefix\r\n';
    assert.deepEqual(await ctl.pipe(text, "txn"), ok("SUCCESS\n\nOK\n\nOK\n"));
    assert.deepEqual([...(await db.get("x y")).value], [0xff, 10]);
    const wrong = await ctl.pipe('\ndel z\nput z "open\n', "txn");
    assert.equal(wrong.code, 2);
    assert.match(wrong.err, /line 3: a quote is not closed/);
    assert.deepEqual(await ctl.pipe(text, "txn"), ok("FAILURE\n\nz\n--a b\n\n1\n"));
  });

  it("moves a prefix with binary keys and TTLs, within small transaction limits", async () => {
    const rows = Array.from({ length: 300 }, (_, i) => lineOf(`d/${i % 290}`, `${i}`.repeat(i < 20 ? 20_000 : 1)));
    assert.deepEqual(await ctl.run("load", writeIn(folder, "rows", rows.join(""))), ok("Loaded 300 keys.\n"));
    assert.equal((await db.get("d/0")).text(), "290");
    await db.put(Uint8Array.of(0x64, 0x2f, 0xff), ALL_BYTES, { ttl: 600 });
    const dumped = await ctl.run("dump", "d/", "--strip-prefix");
    assert.deepEqual(await ctl.pipe(dumped.out, "load", "--add-prefix=e/"), ok("Loaded 291 keys.\n"));
    const contentOf = async (prefix) =>
      (await db.range({ prefix })).entries.map((one) => [one.keyBytes.slice(2), one.value, one.lease === undefined]);
    assert.deepEqual(await contentOf("e/"), await contentOf("d/"));
  });

  it("changes nothing if a late line is malformed or too large", async () => {
    const good = Array.from({ length: 200 }, (_, i) => lineOf(`n/${i}`)).join("");
    for (const [bad, cause] of [
      ["{", "not valid JSON"],
      [lineOf("n/5x", "x".repeat(300_000)), "too large"],
    ]) {
      const { code, err } = await ctl.pipe(good + bad, "load");
      assert.match(err, new RegExp(`^Error: line 201: .*${cause}.*Nothing was changed`, "s"));
      assert.deepEqual([code > 1, await db.count({ prefix: "n/" })], [true, 0]);
    }
  });

  it("grants, keeps alive and revokes a lease", async () => {
    const [, id] = (await ctl.run("lease", "grant", "600")).out.match(/^lease (\w+) granted with TTL\(600s\)\n$/);
    await ctl.run("put", "leased", "v", `--lease=${id}`);
    const keeper = ctl.start("lease", "keep-alive", id);
    await keeper.shows(/keepalived/);
    assert.equal((await keeper.stop("SIGINT")).code, 0);
    assert.match((await ctl.run("lease", "timetolive", id, "--keys")).out, /attached keys\(\[leased\]\)/);
    assert.deepEqual(await ctl.run("lease", "revoke", id), ok(`lease ${id} revoked\n`));
    assert.equal(await db.get("leased"), undefined);
    assert.equal((await ctl.run("lease", "keep-alive", id, "--once")).code, 1);
  });

  it("runs a program under a lock, and releases it at every end", async () => {
    const holder = ctl.start("lock", "l", "--ttl=600");
    await holder.shows(/^l\/\w+\n/);
    assert.equal((await ctl.run("lock", "l", "--try", "true")).code, 1);
    const waiter = ctl.start("lock", "l", "--ttl=600", "--", "sh", "-c", "echo $ETCD_LOCK_REV; exit 9");
    await cluster.wait("a waiter", async () => (await db.count({ prefix: "l/" })) === 2 || undefined);
    const token = Math.max(...(await db.range({ prefix: "l/" })).entries.map((one) => one.createRevision));
    assert.equal((await holder.stop("SIGINT")).code, 0);
    assert.deepEqual(await waiter.ended, { code: 9, out: `${token}\n`, err: "" });
    assert.equal((await ctl.run("lock", "l", "--ttl=600", "no-such-program")).code, 127);
    const sleeper = ctl.start("lock", "l", "--ttl=600", "--", "sh", "-c", "echo started; exec sleep 600");
    await sleeper.shows(/started/);
    assert.equal((await sleeper.stop("SIGTERM")).code, 143);
    assert.equal(await db.count({ prefix: "l/" }), 0);
  });

  it("kills a program and its children when the lock is lost, even if they ignore SIGTERM", async () => {
    const holder = ctl.start(
      "lock",
      "lost",
      "--ttl=20",
      "--",
      "sh",
      "-c",
      "trap '' TERM; sleep 600 & echo started; wait",
    );
    await holder.shows(/started/);
    await db.delete({ prefix: "lost/" });
    // The output closes only when `sleep`, which shares it, has ended too.
    const { code, err } = await holder.ended;
    assert.deepEqual([code, err], [6, "Error: the lock was lost: the key of the lock was deleted\n"]);
  });

  it("elects leaders in turn", async () => {
    const listener = ctl.start("elect", "el", "--listen");
    const first = ctl.start("elect", "el", "one", "--ttl=600");
    await listener.shows(/\none\n/);
    const second = ctl.start("elect", "el", "two", "--ttl=600");
    await first.shows(/\none\n/);
    assert.equal((await first.stop("SIGTERM")).code, 0);
    await Promise.all([listener.shows(/\ntwo\n/), second.shows(/\ntwo\n/)]);
    await Promise.all([listener.stop("SIGINT"), second.stop("SIGINT")]);
    assert.equal((await ctl.run("elect", "el")).code, 1);
  });

  it("keeps its compiled code in the user's cache, and replaces a damaged one", async () => {
    const cached = ctl.with({ HOME: folder });
    assert.deepEqual(await cached.run("put", "cached", "v"), ok("OK\n"));
    const file = join(folder, ".cache/quorate", ...readdirSync(join(folder, ".cache/quorate")));
    const { ino } = statSync(file);
    assert.deepEqual(await cached.run("get", "cached"), ok("v"));
    assert.equal(statSync(file).ino, ino);
    truncateSync(file, 1_000);
    assert.deepEqual(await cached.run("get", "cached"), ok("v"));
    assert.ok(statSync(file).size > 1_000);
  });

  it("connects with TLS, and says what is missing without", async () => {
    const secure = ctl.with({ ETCDCTL_CACERT: writeIn(folder, "ca", authority.ca) });
    assert.deepEqual(await secure.run("--endpoints", tlsEndpoint, "put", "tls", "v"), ok("OK\n"));
    const untrusted = await ctl.run("--endpoints", `https://${tlsEndpoint}`, "get", "tls");
    assert.equal(untrusted.code, 3);
    assert.match(untrusted.err, /--cacert/);
  });

  describe("with auth", () => {
    const SECRET = "3141:5926";
    before(async () => {
      await db.auth.users.add("root", SECRET);
      await db.auth.roles.add("root");
      await db.auth.users.grantRole("root", "root");
      await db.put("private", "value");
      await db.auth.enable();
    });

    it("logs in by flags or variables, and says how", async () => {
      assert.match((await ctl.run("get", "private")).err, /--user/);
      assert.deepEqual(await ctl.run("--user", `root:${SECRET}`, "get", "private"), ok("value"));
      const root = ctl.with({ ETCDCTL_USER: "root", ETCDCTL_PASSWORD: SECRET });
      assert.deepEqual(await root.run("get", "private"), ok("value"));
      const wrong = await root.run("get", "private", `--user=root:x${SECRET}`);
      assert.deepEqual([wrong.code, wrong.err.includes(SECRET)], [4, false]);
      assert.match((await ctl.run("get", "private", "--user=root")).err, /no terminal .* ETCDCTL_PASSWORD/);
    });

    it("asks for a password without showing it", onTerminal, async () => {
      const { code, out } = await ctl.onTerminal("get", "private", "--user=root").answer(/Password: /, `${SECRET}\r`);
      assert.deepEqual([code, out], [0, "Password: \r\nvalue\r\n"]);
    });

    it("hides a password from ps", { skip: skipWithoutLinux("/proc") }, async () => {
      const holder = ctl.start("lock", "ps", "--user", `root:${SECRET}`);
      await holder.shows(/ps\//);
      const shown = readFileSync(`/proc/${holder.child.pid}/cmdline`, "utf8").replaceAll("\0", "");
      await holder.stop("SIGINT");
      assert.equal(shown, "quorate lock ps --user root:xxxxx");
    });
  });
});
