/** The administration commands and `status`, against Quorate and etcd. The tests of a cluster build on each other. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { describe, it } from "node:test";
import {
  ETCD_RELEASES,
  LabMember,
  newPlace,
  put,
  SERVER_MAIN,
  suiteCluster,
  tlsFlags,
  writeIn,
} from "@quorate/harness";
import { AlarmAction, AlarmType, KVService, MaintenanceService } from "@quorate/proto";
import { createCertificateAuthority, tempFolder } from "@quorate/testkit";
import { Ctl, type Ended } from "../testing/node-ctl.ts";

const QUOTA = 8_000_000;
const SERVERS = [
  { title: "Quorate", program: [process.execPath, SERVER_MAIN], skip: false },
  ...ETCD_RELEASES.filter(({ minor }) => minor !== "3.6").map((etcd) => ({ ...etcd, title: `etcd ${etcd.minor}` })),
];

/** Patient, except where a test waits for a timeout. */
const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });

function run(args: readonly string[], input = ""): Promise<Ended> {
  return ctl.pipe(input, ...args);
}

function expect({ code, out, err }: Ended, exitCode: number, ...patterns: RegExp[]): string {
  assert.equal(code, exitCode, out + err);
  for (const pattern of patterns) assert.match(out + err, pattern);
  return out;
}

/** Runs the commands that `status` has advised. */
async function follow(advice: string): Promise<string[]> {
  const lines = advice.match(/(?<=^ +quorate ).*/gm) ?? [];
  for (const line of lines) expect(await run(line.replaceAll("'", "").split(" ")), 0);
  return lines.map((line) => line.split(" ")[0]!);
}

for (const { title, program, skip } of SERVERS) {
  describe(`cli/process-admin with ${title}`, { skip }, () => {
    const flags = [`--quota-backend-bytes=${QUOTA}`, "--bcrypt-cost=4", "--strict-reconfig-check=false"];
    const cluster = suiteCluster({ mode: "spawned", size: 3, program, flags });
    const at = (member: LabMember, line: string, input?: string): Promise<Ended> =>
      run([...line.split(" "), `--endpoints=${member.clientUrl}`], input);
    const quorate = (line: string, input?: string): Promise<Ended> => at(cluster.members[0]!, line, input);
    const root = (line: string): Promise<Ended> => quorate(`${line} --user=root:se:cret`);
    const healthy = (): Promise<Ended> =>
      cluster.wait("status succeeds", () => quorate("status").then((ran) => (ran.code === 0 ? ran : undefined)));

    it("shows every member of a healthy cluster from one endpoint", async () => {
      expect(await healthy(), 0, /^m3\t\w+\thttp:\S+\t(leader|follower)\t3\.\S+\t\d+\t.* of 8.0 MB$/m, /No problems/);
      const report = JSON.parse(expect(await quorate("status --json"), 0));
      assert.deepEqual([report.members.length, report.members[2].quota, report.problems], [3, QUOTA, []]);
      expect(await quorate("member list -w table"), 0, /^ID +NAME/, /^\w+ +m2 +started +voter +http/m);
    });

    it("shows every member even if its first request for the list has timed out", async (t) => {
      let connections = 0;
      const relay = createServer((socket) => {
        socket.on("error", () => {});
        if (connections++ === 0) socket.resume();
        else pipeline(socket, connect(cluster.members[0]!.place.clientPort, "127.0.0.1"), socket, () => {});
      }).listen(0, "127.0.0.1");
      t.after(() => relay.close());
      await once(relay, "listening");
      const flags = [`--endpoints=127.0.0.1:${relay.address().port}`, "--command-timeout=4s", "--dial-timeout=1m"];
      assert.match((await run(["status", ...flags])).out, /^m3\t/m);
    });

    it("moves the leadership from a follower's endpoint", async () => {
      const [asked, next] = await cluster.followers();
      expect(await at(asked!, `move-leader ${next!.place.name}`), 0, /^Leadership transferred from m/);
      assert.equal(await cluster.leader(), next);
      expect(await at(asked!, `move-leader ${next!.place.name}`), 0, /leader already/);
      expect(await quorate("move-leader m9"), 2, /no member "m9"; the members are m\d \(/);
    });

    it("saves a snapshot that status and restore accept", async () => {
      const file = join(cluster.root, "saved.db");
      const { revision } = JSON.parse(expect(await quorate("put a b --json"), 0));
      expect(await quorate(`snapshot save ${file}`), 0, /^Snapshot saved at/);
      assert.equal(JSON.parse(expect(await run(["snapshot", "status", file, "-w", "json"]), 0)).revision, revision);
      expect(await run(["snapshot", "restore", file, `--data-dir=${file}.restored`]), 0);
    });

    it("gives advice that ends a NOSPACE alarm", async () => {
      const { client } = cluster.members[0]!;
      const value = "x".repeat(500_000);
      await cluster.wait("the quota is reached", async () => {
        await client.call(KVService.put, put("big", value));
        return (await cluster.members[0]!.status())?.errors.find((error) => error.includes("NOSPACE"));
      });
      await cluster.settled();
      expect(await quorate("alarm list"), 0, /^NOSPACE\t\w+\tm\d$/m);
      const advice = expect(await quorate("status"), 1, /Alarms: NOSPACE/);
      assert.deepEqual(await follow(advice), ["compact", "defrag", "alarm"]);
      expect(await healthy(), 0, /No problems/);
      expect(await quorate("put a c"), 0);
      expect(await quorate("compaction 2"), 4, /compacted already/);
      expect(await quorate("defrag"), 0, /^Defragmented m1: .* -> .*\n$/);
    });

    it("reports a CORRUPT alarm that names no member", async () => {
      const request = { action: AlarmAction.ACTIVATE, memberID: 0n, alarm: AlarmType.CORRUPT };
      await cluster.members[0]!.client.call(MaintenanceService.alarm, request);
      expect(await quorate("status"), 1, /no majority agrees/);
      expect(await quorate("alarm disarm"), 0, /^CORRUPT\t0\t-$/m);
      assert.equal(expect(await quorate("alarm list --json"), 0), '{"alarms":[]}\n');
    });

    it("adds a learner that starts with the printed flags, promotes it, and removes it", async () => {
      const added = new LabMember(await newPlace(cluster.root, "m4"), "spawned", program);
      cluster.members.push(added);
      expect(await quorate("member add m4"), 2, /--peer-urls is missing/);
      expect(await quorate(`member add m2 --peer-urls ${added.peerUrl}`), 2, /already/);
      const ran = await quorate(`member add m4 --learner --peer-urls ${added.peerUrl}`);
      const [, id] = /^Member (\w+) added/.exec(expect(ran, 0, /^ETCD_INITIAL_CLUSTER_STATE=existing$/m))!;
      expect(await quorate("status"), 1, new RegExp(`${id} was added but has not started`));
      await cluster.settled();
      await added.start(/--name .*/.exec(ran.err)![0].replaceAll("'", "").split(" "));
      const advice = expect(await healthy(), 0, /m4 is a learner/);
      expect(await quorate("defrag --cluster"), 0, /Skipped m4/, /(Defragmented m[123].*\n){3}/);
      await cluster.settled();
      assert.deepEqual(await follow(advice), ["member"]);
      expect(await quorate(`member update ${id} --peer-urls ${added.peerUrl}`), 0, /^Member m4 \(\w+\) updated/);
      expect(await quorate("member list"), 0, /m4\tstarted\tvoter/);
      expect(await quorate("member remove m4"), 0, /removed/);
      await added.kill();
      assert.doesNotMatch(expect(await quorate("member list"), 0), /m4/);
    });

    it("reports a frozen member", async (t) => {
      expect(await quorate("move-leader m1"), 0);
      const { child } = cluster.members[2]!.process;
      child.kill("SIGSTOP");
      t.after(() => child.kill("SIGCONT"));
      expect(await quorate("status --command-timeout=5s"), 1, /m3 cannot be reached: (it does not respond|no resp)/);
    });

    it("manages users and roles, and turns auth on", async () => {
      expect(await quorate("auth enable"), 4, /quorate user add root/);
      expect(await quorate("user add root:se:cret"), 0);
      expect(await quorate("user add alice", "first\r\n"), 0);
      expect(await quorate("user add robot --no-password"), 0);
      expect(await quorate("role add shop"), 0);
      expect(await quorate("role grant-permission shop readwrite shop/ --prefix"), 0);
      expect(await quorate("role grant-permission shop read a c"), 0);
      expect(await quorate("role grant-permission shop all a"), 2, /read, write or readwrite/);
      expect(await quorate("user grant-role alice shop"), 0);
      expect(await quorate("auth enable"), 0);
      expect(await quorate("put shop/1 x --user=alice:first"), 0);
      expect(await root("auth status"), 0, /Status: true/);
      expect(await root("user get alice --detail"), 0, /^shop\tread\trange\ta\tc\nshop\treadwrite\tprefix\tshop\/\n$/);
      expect(await root("role revoke-permission shop shop/ --prefix"), 0);
      expect(await root("role get shop"), 0, /^shop\tread\trange\ta\tc\n$/);
      expect(await quorate("user passwd alice --user=root:se:cret", "second"), 0);
      expect(await quorate("put shop/1 x --user=alice:second"), 4, /permission denied/);
      expect(await quorate(`snapshot save ${cluster.root}/denied.db --user=alice:second`), 4, /permission denied/);
      assert.deepEqual(
        readdirSync(cluster.root).filter((name) => name.includes("denied")),
        [],
      );
      expect(await root("user revoke-role alice shop"), 0);
      expect(await root("role delete shop"), 0);
      expect(await root("user delete alice"), 0);
      expect(await root("user list"), 0, /^robot\nroot\n$/);
      assert.doesNotMatch(expect(await root("role list"), 0), /shop/);
    });

    it("works with auth on and a dead member, and repeats no password", async () => {
      await cluster.members[2]!.kill();
      expect(await root("member list"), 0);
      const report = expect(
        await root("status"),
        1,
        /m3 cannot be reached: .*ECONNREFUSED/,
        /remove \w+ .*--user=root/,
      );
      assert.doesNotMatch(report, /cret|incomplete/);
      expect(await quorate("status"), 1, /incomplete without a login/, /\t(leader|follower)\t/);
      expect(await root("defrag --cluster"), 3, /not defragmented: cannot reach m3/, /(Defragmented.*\n){2}/);
    });

    it("works without a quorum, with auth on and off", async () => {
      const [first, second] = cluster.members as [LabMember, LabMember];
      const loseQuorum = async (): Promise<void> => {
        await second.kill();
        await cluster.wait("the leader is lost", async () => {
          const { out } = await quorate("status");
          return out.includes("leaderless") || undefined;
        });
      };
      await loseQuorum();
      expect(await root("status --command-timeout=5s"), 1, /The cluster has no leader/, /incomplete without a login/);
      await cluster.boot(second);
      await cluster.wait("auth is disabled", async () => (await root("auth disable")).code === 0 || undefined);
      await loseQuorum();
      expect(await at(first, "status"), 1, /1 of 3 voters respond/, /m2 cannot be reached/, /Alarms: none/);
      expect(await at(first, "status"), 1, /The best survivor is m1: /, /^ +--join=http:\S+$/m);
      const file = join(cluster.root, "last.db");
      writeFileSync(file, "newer");
      expect(await quorate(`snapshot save ${file}`), 3, /latest writes may be missing.*--consistency s/);
      assert.equal(readFileSync(file, "utf8"), "newer");
      expect(await quorate(`snapshot save ${file} --consistency s`), 0, /latest writes may be missing/);
      assert.ok(readFileSync(file).length > 4_096);
      await first.kill();
      expect(await quorate("status"), 1, /No member responds/, /ECONNREFUSED/);
    });
  });

  it(`cli/process-admin reports the certificates of ${title}`, { skip }, async (t) => {
    const dir = tempFolder();
    const authority = createCertificateAuthority("test CA");
    const issue = (name: string, leftMs: number): [string, string] => {
      const { cert, key } = authority.issue(name, undefined, { untilMs: Date.now() + leftMs });
      return [writeIn(dir, `${name}.crt`, cert), writeIn(dir, `${name}.key`, key)];
    };
    const [ca, server, peer] = [writeIn(dir, "ca.crt", authority.ca), issue("server", 864e5), issue("peer", -60_000)];
    const place = await newPlace(dir, "one");
    const [clientUrl, peerUrl] = [place.clientPort, place.peerPort].map((port) => `https://127.0.0.1:${port}`);
    const member = new LabMember(place, "spawned", program);
    t.after(() => member.dispose());
    await member.start([
      ...[`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`, `--listen-peer-urls=${peerUrl}`],
      ...[`--initial-advertise-peer-urls=${peerUrl}`, `--initial-cluster=one=${peerUrl}`, `--trusted-ca-file=${ca}`],
      ...[`--cert-file=${server[0]}`, `--key-file=${server[1]}`, "--client-cert-auth"],
      ...[`--peer-cert-file=${peer[0]}`, `--peer-key-file=${peer[1]}`, `--peer-trusted-ca-file=${ca}`],
    ]);
    const [cert, key] = issue("client", 864e5);
    const status = (): Promise<Ended> =>
      run(["status", `--endpoints=${clientUrl}`, `--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`]);
    const first = await member.waitAlive("it leads", async () => {
      const ran = await status();
      return /^one\t.*\tleader\t/m.test(ran.out) ? ran : undefined;
    });
    expect(first, 1, /The peer certificate of one expired at/, / of 2.1 GB\t\d{4}-\d\d-\d\d$/m);
    assert.doesNotMatch(first.out, /server certificate/);
    issue("server", -60_000);
    const expired = await member.waitAlive("it has loaded the certificate", async () => {
      const ran = await status();
      return ran.out.includes("unreachable") ? ran : undefined;
    });
    expect(expired, 1, /The server certificate of \S+ expired at/);
    assert.match(/^Error: .*/m.exec(expired.out)![0], /certificate of \S+ expired at/);
    assert.doesNotMatch(expired.out, /Start it|No member responds/);
  });

  it(`cli/process-admin finds the expired certificate that isolates a member of ${title}`, { skip }, async (t) => {
    const [dir, authority] = [tempFolder(), createCertificateAuthority("test CA")];
    const places = [await newPlace(dir, "one"), await newPlace(dir, "two")];
    const [one, two] = places.map((place) => new LabMember(place, "spawned", program));
    t.after(() => Promise.all([one.dispose(), two.dispose()]));
    const peerUrlOf = ({ peerPort }) => `https://127.0.0.1:${peerPort}`;
    const start = (member, leftMs) =>
      member.start([
        `--initial-cluster=${places.map((place) => `${place.name}=${peerUrlOf(place)}`)}`,
        ...["listen", "initial-advertise"].map((flag) => `--${flag}-peer-urls=${peerUrlOf(member.place)}`),
        ...tlsFlags(authority.issue("peer", undefined, { untilMs: Date.now() + leftMs }), authority.ca, "peer-"),
      ]);
    await Promise.all([start(one, 864e5), start(two, 864e5)]);
    await Promise.all([one.ready(), two.ready()]);
    await two.kill();
    await start(two, -60_000);
    await one.waitAlive("status names the certificate", async () => {
      const { out } = await run(["status", `--endpoints=${one.clientUrl}`, "--command-timeout=2s"]);
      return /The peer certificate of two expired at/.test(out) || undefined;
    });
  });
}
