/**
 * Members, gateway and proxy that know each other by name. The file runs itself again in namespaces with a name server
 * and /etc files of its own.
 */
import assert from "node:assert/strict";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { createClient } from "@quorate/client";
import {
  get,
  LabClient,
  LabCluster,
  LabMember,
  type LabMode,
  LabProxy,
  newPlace,
  pairs,
  put,
  SERVER_MAIN,
  spawnMember,
  tlsFlags,
  writeIn,
} from "@quorate/harness";
import { KVService } from "@quorate/proto";
import {
  createCertificateAuthority,
  DnsServer,
  freePort,
  runCommand,
  skipWithoutLinux,
  tempFolder,
  until,
} from "@quorate/testkit";
import { statusAt } from "../testing/node-status.ts";

const INSIDE = "--inside-namespaces";
const UNSHARE = "unshare";
const NAMESPACES = ["--map-root-user", "--net", "--mount", "sh", "-ec"];
const ETC = {
  // All connections come from 127.0.0.1. Its first name matches one wildcard, and only aliases match the other.
  hosts: "127.0.0.1 m1.peers.test\n127.0.0.2 m2.peers.test\n127.0.0.1 localhost m1.short m2.short\n",
  "resolv.conf": "nameserver 127.0.0.1\nsearch other.test svc.test\noptions ndots:5 timeout:30\n",
  "nsswitch.conf": "hosts: files dns\n",
};

if (process.argv.includes(INSIDE)) describe("by name", testByName);
else {
  const skip = skipWithoutLinux("unshare and ip", [UNSHARE, ...NAMESPACES, "ip link set lo up"]);
  describe("server/process-dns", { skip }, () => {
    it("resolves each name without delay by others, and survives old addresses", runInside);
  });
}

async function runInside(): Promise<void> {
  const cwd = tempFolder();
  for (const [name, content] of Object.entries(ETC)) writeFileSync(join(cwd, name), content);
  const script = 'ip link set lo up; for f in *; do [ ! -e "/etc/$f" ] || mount --bind "$f" "/etc/$f"; done; exec "$@"';
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const args = [...NAMESPACES, script, "sh", process.execPath, import.meta.filename, INSIDE];
  const { exitCode, stdout, stderr } = await runCommand(UNSHARE, args, { cwd, env, timeoutMs: 0 });
  assert.equal(exitCode, 0, stdout + stderr);
}

function testByName(): void {
  let dns: DnsServer;
  before(async () => {
    dns = await DnsServer.start({}, 53);
    for (const name of ["m1", "m2", "m3"]) dns.hosts.set(`${name}.etcd.svc.test`, "127.0.0.1");
  });
  after(() => dns.close());

  it("regains the quorum after a restart while the name of a member that is down gets no answer", async (t) => {
    const { members, start } = await startByName(t, "spawned", ["m1.etcd", "m2.etcd", "m3.etcd"]);
    const [down, restarted] = members;
    assert.ok(down !== undefined && restarted !== undefined);
    // It is the first name in the certificate, too.
    dns.silent.add("m1");
    await down.kill();
    await restarted.wait("the silent name is queried", () => dns.asked.at(-1)?.startsWith("m1.") || undefined);
    await restarted.kill();
    await start(restarted);
    await restarted.ready();
    await restarted.client.ok(KVService.put, put("a", "1"));
  });

  for (const [how, address] of [
    ["refuses connections", "127.0.0.8"],
    ["is silent", "127.0.0.9"],
  ]) {
    it(`blames the DNS, and no certificate or firewall, if a member's name server ${how}`, async (t) => {
      const silent = await DnsServer.start({}, 53, "127.0.0.9");
      t.after(() => silent.close());
      const names = ["n1", "n2", "n3"];
      for (const name of names) {
        silent.silent.add(name);
        dns.hosts.set(`${name}.svc.test`, "127.0.0.1");
      }
      const { members, start } = await startByName(t, "spawned", names);
      const third = members[2]!;
      await third.loggedReady();
      await third.stop();
      const file = writeIn(tempFolder(), "resolv.conf", `nameserver ${address}\n`);
      const script = 'mount --bind "$0" /etc/resolv.conf; exec "$@"';
      third.use([UNSHARE, "--mount", "sh", "-ec", script, file, process.execPath, SERVER_MAIN]);
      await start(third);
      const look = () => statusAt(members.map(({ clientUrl }) => clientUrl));
      const text = await third.wait("its dials are reported", async () => {
        const found = (await look()).text;
        return /n3 cannot connect to n1/.test(found) && /n3 cannot connect to n2/.test(found) ? found : undefined;
      });
      assert.match(text, /n3 cannot connect to n1[^"]*the host name does not resolve/);
      const last = await third.wait("its warnings are shown", async () => {
        const status = await look();
        return status.warnings.some((line) => /^n3: .*lookup n\d: no response from the name servers/.test(line))
          ? status
          : undefined;
      });
      assert.doesNotMatch(text + last.text, /certificate|firewall|may hang/);
    });
  }

  it("reports the refusal of a name server at 127.0.0.1 for each lookup", async () => {
    const lookups = `
      const { NameResolver } = await import(${JSON.stringify(import.meta.resolve("@quorate/tls"))});
      const resolver = new NameResolver();
      for (let i = 0; i < 3; i++) await resolver.addressesOf("n1").catch(({ message }) => console.log(message));`;
    const script = ["--net", "sh", "-ec", 'ip link set lo up; exec "$@"', "sh", process.execPath];
    const { stdout, stderr } = await runCommand(UNSHARE, [...script, "--input-type=module", "-e", lookups]);
    assert.equal(stdout, "lookup n1: no response from the name servers (ECONNREFUSED)\n".repeat(3), stderr);
  });

  for (const domain of ["peers.test", "short"]) {
    it(`accepts the peer certificate *.${domain} for names in the hosts file`, async (t) => {
      const { members } = await startByName(t, "inside", [`m1.${domain}`, `m2.${domain}`], [`*.${domain}`]);
      await members[0]?.client.ok(KVService.put, put("a", "1"));
      assert.deepEqual(pairs((await members[1]!.client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
    });
  }

  it("starts no second cluster while an empty member has the address of the one with the data", async (t) => {
    const pods = await podsOf(t, dns, "a", 3);
    const [kept, ...empty] = pods;
    await Promise.all(pods.map((pod) => pod.start()));
    await (await kept.connect()).put("a", "1");
    for (const { member } of pods) await member.kill();
    for (const { member } of empty) rmSync(member.place.dataDir, { recursive: true });
    dns.hosts.set(kept.host, empty[0].address);
    await Promise.all(empty.map((pod) => pod.start()));
    for (const pod of empty) await pod.logs(`may have data: http://${kept.host}:2380"`);
    // The first reason can date from before the other empty member listened, so wait for several more rounds.
    const asked = () => dns.asked.filter((name) => name.startsWith(kept.host)).length;
    const before = asked();
    await kept.member.wait("they keep resolving its name", () => asked() > before + 100 || undefined);
    for (const { member } of empty) assert.doesNotMatch(member.process.output(), /starting local member/);
  });

  it("neither joins nor shrinks a neighbour at an old address, and finds its own cluster later", async (t) => {
    const [[neighbour], [first, second]] = [await podsOf(t, dns, "b", 1), await podsOf(t, dns, "c", 2)];
    await Promise.all([neighbour.startAlone(), first.startAlone()]);
    const [theirs, ours] = [await neighbour.connect(), await first.connect()];
    await theirs.cluster.add(["http://pod-5.set.b.svc:2380"], { learner: true });
    dns.hosts.set(first.host, neighbour.address);
    const shrink = [SERVER_MAIN, "member", "shrink", "pod", "1", "--yes", `--endpoints=${first.host}:2379`];
    assert.match((await runCommand(process.execPath, shrink)).stderr, /lead to the cluster of set\.b/);
    await second.start([`--join=${first.host}:2379`]);
    await second.logs("lead to the cluster of set.b");

    const both = createClient({ endpoints: [first.host, first.address].map((host) => `${host}:2379`), sync: false });
    t.after(() => both.close());
    const count = () => both.count().catch(({ code }) => code);
    await first.member.wait(
      "a client sees two clusters",
      async () => (await count()) === "ClusterMismatch" || undefined,
    );
    dns.hosts.set(first.host, first.address);
    await first.member.wait("the client has dialled again", async () => (await count()) === 0 || undefined);
    await second.logs("joined the cluster as a voter");
    assert.deepEqual([(await theirs.cluster.members()).length, (await ours.cluster.members()).length], [2, 2]);
  });

  it("replaces a member whose old address another member has", async (t) => {
    const pods = await podsOf(t, dns, "d", 3);
    await Promise.all(pods.map((pod) => pod.start()));
    const [lost, other] = pods;
    await lost.logs("ready to serve");
    await lost.member.kill();
    rmSync(lost.member.place.dataDir, { recursive: true });
    dns.hosts.set(lost.host, other.address);
    await lost.start();
    await lost.logs("joined the cluster as a voter");
  });

  it("serves through gateway and proxy while the names of other endpoints get no answer", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    dns.silent.add("gone");
    const hosts = ["m2.etcd", "gone.a", "gone.b", "gone.c"];
    const endpoints = `--endpoints=${hosts.map((host) => `${host}:${cluster.members[0]?.place.clientPort}`).join()}`;
    const [port, log] = [await freePort(), join(cluster.root, "gateway.log")];
    const flags = ["gateway", "start", endpoints, `--listen-addr=127.0.0.1:${port}`];
    const gateway = spawnMember(flags, log, [process.execPath, SERVER_MAIN]);
    t.after(() => gateway.child.kill("SIGKILL"));
    const proxy = await LabProxy.start([endpoints], join(cluster.root, "proxy.log"));
    t.after(() => proxy.stop());
    await until(() => readFileSync(log, "utf8").includes("ready to proxy"), "the gateway serves");
    for (const client of [new LabClient(port), proxy.client()]) {
      await client.ok(KVService.put, put("a", "1"));
      client.close();
    }
  });
}

/** A cluster with these hosts in its peer URLs, whose members share one peer certificate. */
async function startByName(t: TestContext, mode: LabMode, hosts: readonly string[], certified = hosts) {
  const members: LabMember[] = [];
  t.after(() => Promise.all(members.map((member) => member.dispose())));
  const root = tempFolder();
  const authority = createCertificateAuthority("ca");
  const tls = tlsFlags(authority.issue("peer", { hosts: certified, ipv4: [] }), authority.ca, "peer-");
  for (const name of hosts) members.push(new LabMember(await newPlace(root, name), mode));
  const urlOf = ({ place }: LabMember): string => `https://${place.name}:${place.peerPort}`;
  const start = (member: LabMember): Promise<void> =>
    member.start([
      `--listen-peer-urls=https://0.0.0.0:${member.place.peerPort}`,
      `--initial-advertise-peer-urls=${urlOf(member)}`,
      `--initial-cluster=${members.map((one) => `${one.place.name}=${urlOf(one)}`).join()}`,
      "--peer-client-cert-auth",
      ...tls,
    ]);
  await Promise.all(members.map(start));
  await Promise.all(members.map((member) => member.ready()));
  return { members, start };
}

/** Members with the names and flags of a StatefulSet's pods, each at an address of its own. */
function podsOf(t: TestContext, dns: DnsServer, namespace: string, size: number) {
  const hosts = Array.from({ length: size }, (_, i) => `pod-${i}.set.${namespace}.svc`);
  const peers = hosts.map((host, i) => `pod-${i}=http://${host}:2380`);
  const usual = [`--initial-cluster=${peers}`, `--join=${hosts.map((host) => `${host}:2379`)}`, "--replace"];
  const podOf = async (host: string, i: number) => {
    const member = new LabMember(await newPlace(tempFolder(), `pod-${i}`), "spawned");
    t.after(() => member.dispose());
    const address = `127.1.${namespace.charCodeAt(0)}.${i + 1}`;
    dns.hosts.set(host, address);
    const start = (flags = usual) =>
      member.start([
        ...[`--listen-client-urls=http://${address}:2379`, `--advertise-client-urls=http://${host}:2379`],
        ...[`--listen-peer-urls=http://${address}:2380`, `--initial-advertise-peer-urls=http://${host}:2380`],
        ...flags,
      ]);
    const logs = (text: string) => member.waitAlive(text, () => member.process.output().includes(text) || undefined);
    const connect = async () => {
      await logs("ready to serve");
      const db = createClient({ endpoints: `${address}:2379`, sync: false });
      t.after(() => db.close({ force: true }));
      return db;
    };
    return { member, host, address, start, logs, connect, startAlone: () => start([`--initial-cluster=${peers[i]}`]) };
  };
  return Promise.all(hosts.map(podOf));
}
