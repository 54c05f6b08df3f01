/**
 * The program as etcdctl: through a link of that name, with `-w fields`, and `endpoint`. With etcdctl 3.5 at hand, both
 * run against the same member, and must agree in standard output, exit code and the cluster's messages.
 */
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { before, describe, it } from "node:test";
import type { Client } from "@quorate/client";
import { suiteCluster, urlOf } from "@quorate/harness";
import { AlarmAction, AlarmType, MaintenanceService } from "@quorate/proto";
import { etcdBinary, freePort, skipWithoutEtcd, tempFolder } from "@quorate/testkit";
import { Ctl, type Ended, INSTALLED, Running } from "../testing/node-ctl.ts";

type Program = readonly string[];
type Options = { readonly input?: string; readonly varies?: RegExp; readonly until?: RegExp };

const folder = tempFolder();
const LINK = join(folder, "etcdctl");
symlinkSync(INSTALLED, LINK);
const OURS: Program = [process.execPath, LINK];
const ETCD = etcdBinary() ?? "etcd";
const THEIRS: Program = [ETCD.includes("/") ? join(dirname(ETCD), "etcdctl") : "etcdctl"];

const TOOK = /[\d.]+[\u00b5m]?s\b/g;
/** etcdctl 3.5 prints the term of a status a second time. */
const REPEATED_TERM = /(?<="RaftIndex" : \d+\n)"RaftTerm" : \d+\n/;
const REVISIONS = /(?<=[rR]evision"(:| : )|"version":|"Version" : )\d+/g;

describe("cli/process-ctl-etcdctl", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1, flags: ["--bcrypt-cost=4"] });
  let db: Client;
  let url = "";
  let dead = "";
  let memberId = 0n;

  function start(program: Program, line: string, env = {}): Running {
    // etcdctl refuses a flag together with its variable.
    const endpoints = line.includes("--endpoints") ? {} : { ETCDCTL_ENDPOINTS: url };
    const patience = line.includes("--command-timeout") ? {} : { ETCDCTL_COMMAND_TIMEOUT: "60s" };
    const words = line.split(" ").map((word) => (word === "''" ? "" : word));
    return new Running([...program, ...words], { XDG_CACHE_HOME: folder, ...endpoints, ...patience, ...env });
  }

  async function run(program: Program, line: string, { input = "", until }: Options = {}): Promise<Ended> {
    const running = start(program, line);
    running.child.stdin.end(input);
    return until === undefined ? running.ended : running.shows(until).then(() => running.stop("SIGINT"));
  }

  const setAlarm = (): Promise<unknown> =>
    db.call(MaintenanceService.alarm, { action: AlarmAction.ACTIVATE, memberID: memberId, alarm: AlarmType.NOSPACE });

  before(async () => {
    url = urlOf(cluster.members[0]!.place.clientPort);
    dead = `127.0.0.1:${await freePort()}`;
    db = await cluster.connect({ timeoutMs: 10_000, connectTimeoutMs: 5_000, sync: false });
    await db.put("k", "v");
    ({ memberId } = await db.maintenance.status());
  });

  it("counts every key under the name of an election or lock, as etcdctl does", async () => {
    await db.put("shop/config", "plain");
    assert.match((await run(OURS, "elect shop -l", { until: /plain\n/ })).out, /^shop\/config\n/);
    await db.delete("shop/config");
    const nested = await db.lock("shop/eu", { ttl: 600 });
    assert.equal((await run(OURS, "lock shop --try true")).code, 1);
    await nested.release();
  });

  it("prints as etcdctl through the link and with -w fields, and keeps quorate's other formats", async () => {
    const quorate = new Ctl({ ETCDCTL_ENDPOINTS: url, XDG_CACHE_HOME: folder });
    const [pair, missing, own, json, fields, released] = await Promise.all([
      run(OURS, "get k"),
      run(OURS, "get missing"),
      run(OURS, "get k --json"),
      run(OURS, "get k -w json"),
      quorate.run("get", "k", "-w", "fields"),
      quorate.run("get", "k", "-w", "json"),
    ]);
    assert.deepEqual([pair.out, missing], ["k\nv\n", { code: 0, out: "", err: "" }]);
    assert.match(json.out, new RegExp(`"member_id":${memberId},.*"kvs":\\[\\{"key":"aw==",`));
    assert.match(fields.out, /^"Key" : "k"$/m);
    assert.equal(released.out, '{"key":"k","value":"v","createRevision":2,"modRevision":2,"version":1}\n');
    assert.equal(own.out, released.out);
  });

  it("reports each endpoint, and why one is unhealthy", async () => {
    const quorate = new Ctl({ XDG_CACHE_HOME: folder });
    const [healthy, down] = await Promise.all([
      quorate.run("endpoint", "--cluster", "health", `--endpoints=${url}`, "--command-timeout=60s"),
      quorate.run("endpoint", "health", `--endpoints=${dead}`, "--command-timeout=300ms"),
    ]);
    assert.deepEqual([healthy.code, healthy.out.split(": ")[0], healthy.err], [0, `${url} is healthy`, ""]);
    assert.deepEqual([down.code, down.out], [1, ""]);
    assert.match(down.err, new RegExp(`^Warning: .*${dead}.*\n${dead} is unhealthy: .*\nError: unhealthy cluster\n$`));
  });

  it("prints an endpoint's term once", async () => {
    assert.equal((await run(OURS, "endpoint status -w fields")).out.match(/^"RaftTerm" : [1-9]/gm)?.length, 1);
  });

  it("changes nothing if it cannot print the result", async () => {
    assert.equal((await run(OURS, "del k -w table")).code, 4);
    assert.equal((await db.get("k"))?.text(), "v");
  });

  it("renews a lease until it is revoked", async () => {
    // The session keeps it alive however slowly the command starts.
    const session = await db.session({ ttl: 3 });
    const running = start(OURS, `lease keep-alive ${session.lease.toString(16)}`);
    await running.shows(/keepalived.*\n.*keepalived/);
    await session.close();
    const { code, out } = await running.ended;
    assert.deepEqual([code, out.endsWith(" expired or revoked.\n")], [0, true]);
  });

  describe("compared with etcdctl", { skip: skipWithoutEtcd() }, () => {
    function comparable({ code, out, err }: Ended, varies?: RegExp): object {
      const masked = (text: string): string => (varies === undefined ? text : text.replaceAll(varies, "#"));
      // etcdctl also logs, and the texts about a wrong command line are our own.
      const messages = err.match(/^(Error: (etcdserver|failed|unhealthy|context|watch)|Failed|\S+ is unhealthy).*/gm);
      return { code, out: masked(out.replace(REPEATED_TERM, "")), messages };
    }

    /** For commands that change nothing. */
    async function compare(lines: readonly string[], options: Options = {}): Promise<void> {
      await Promise.all(
        lines.map(async (line) => {
          const [ours, theirs] = await Promise.all([run(OURS, line, options), run(THEIRS, line, options)]);
          assert.deepEqual(
            { line, ...comparable(ours, options.varies) },
            { line, ...comparable(theirs, options.varies) },
          );
        }),
      );
    }

    /** Each program runs the whole script, which leaves the member as it was. `$ID` is the last lease. */
    async function compareScript(lines: readonly string[], options: Options = {}): Promise<void> {
      const transcripts: object[][] = [];
      for (const program of [OURS, THEIRS]) {
        const transcript: object[] = [];
        let id = "";
        for (const line of lines) {
          const ended = await run(program, line.replace("$ID", id), options);
          id = /^lease (\w+) granted/.exec(ended.out)?.[1] ?? id;
          transcript.push({ line, ...comparable(ended, options.varies) });
        }
        transcripts.push(transcript);
      }
      assert.deepEqual(transcripts[0], transcripts[1]);
    }

    const inFormats = (line: string, ...more: string[]): string[] =>
      ["simple", "json", "fields", ...more].map((format) => `${line} -w ${format}`);

    it("reads", async () => {
      const { lease } = await db.leases.grant(600);
      await db.put("k<", Uint8Array.of(0, 0x22, 0xc3, 0xa9, 0xff, 10), { lease });
      const id = lease.toString(16);
      await compare([
        ...inFormats("get k --prefix", "table"),
        ...["get '' --from-key --keys-only --order=DESCEND --limit 1", "get k --hex --print-value-only"],
        ...["get k z --count-only -w fields", "get k --rev 999", "get", "get k --prefix --from-key"],
        ...inFormats("member list", "table"),
        ...["member list -w json --hex", `move-leader ${memberId.toString(16)}`, "member remove 1"],
        "lease list",
        "lease list -w json",
        ...[
          "lease timetolive 1",
          "lease revoke 1",
          "lease keep-alive --once 1",
          `lease keep-alive --once ${id} -w json`,
        ],
      ]);
      await compare(inFormats(`lease timetolive ${id} --keys`), { varies: /(?<=remaining\(|"ttl":|"TTL" : )\d+/g });
    });

    it("writes", async () => {
      await db.put("w", "0");
      const input = 'value("k") = "v"\n\nput t "a b"\nget k\nget k --count-only\ndel u\n\n\n';
      const lines = [
        "put w 0 --prev-kv",
        "put d 1 -w json",
        "del d --prev-kv -w fields",
        "txn -i",
        "txn -w json",
        "del t",
      ];
      await compareScript(lines, { input, varies: REVISIONS });
      await compareScript(["lease grant 60", "lease revoke $ID"], { varies: /\b[0-9a-f]{16}\b/g });
    });

    it("watches, locks and elects", async () => {
      const { revision } = await db.put("watched", "1");
      await db.delete("watched");
      const watch = inFormats(`watch watched --prev-kv --rev ${revision}`);
      await compare(watch, { until: /DELETE\n(.*\n){4}|"type":1.*\n/ });
      await compareScript(["lock l", "elect e me"], { until: /\/\w+\n.*\n/, varies: /(?<=\/)\w+/g });
      await db.compact(revision);
      await compare(["watch k --rev 1", "compaction 1", "endpoint hashkv --rev 1"]);
    });

    it("asks endpoints, also dead ones and with an alarm", async () => {
      const down = `--endpoints=${dead} --command-timeout=200ms`;
      await compare([`endpoint status -w table ${down}`, `endpoint hashkv ${down}`, `get k ${down}`, `defrag ${down}`]);
      await setAlarm();
      await compare([
        "alarm list",
        "alarm list -w fields",
        "endpoint hashkv --cluster -w table",
        "endpoint hashkv -w json",
        "put k v",
      ]);
      await compare(["endpoint health", "endpoint health -w json"], { varies: TOOK });
      // The backend may be committed between the two requests.
      await compare(inFormats("endpoint status"), { varies: /[\d.]+ kB|(?<=(dbSize|InUse)":|Size" : )\d+/g });
      assert.equal((await run(OURS, "alarm disarm")).out, `memberID:${memberId} alarm:NOSPACE \n`);
      await compareScript(["defrag --cluster", "alarm disarm -w json"]);
    });

    it("changes members", async () => {
      const transcripts = [];
      for (const program of [OURS, THEIRS]) {
        // A URL of its own, because a member's id follows from it and is never used again.
        const peer = urlOf(await freePort());
        const added = await run(program, `member add new --learner --peer-urls=${peer}`);
        const id = /^Member +(\w+)/.exec(added.out)?.[1] ?? "";
        const { out } = await run(program, `member remove ${id}`);
        const lines = (added.out + out).replaceAll(id.padStart(16), "#").replaceAll(peer, "#");
        // Members are in the order of their ids.
        transcripts.push(lines.replace(/(new=#),([^"]*)/, "$2,$1"));
      }
      assert.equal(transcripts[0], transcripts[1]);
    });

    it("manages users and roles, and logs in", async () => {
      const grants = ["grant-permission r read a --prefix", "revoke-permission r a --prefix"].map(
        (one) => `role ${one}`,
      );
      await compareScript(["role add r", ...grants, "role delete r -w json"]);
      await db.auth.roles.add("r");
      await db.auth.roles.grant("r", "readwrite", { prefix: "a" });
      await db.auth.roles.grant("r", "write", { from: "x" });
      await db.auth.roles.grant("r", "read", { key: "k" });
      for (const line of ["user add root:pw", "user add u:pw", "user grant-role u r", "auth enable"])
        assert.equal((await run(OURS, line)).code, 0);
      const asRoot = ["role get r -w fields", "user get u --detail", "role list", "auth status"];
      await compare([...asRoot.map((line) => `${line} --user root:pw`), "get k", "get k --user root:no"]);
      await compare(["endpoint health", "endpoint health --user u:pw", "endpoint status --user u:no"], {
        varies: TOOK,
      });
    });
  });
});
