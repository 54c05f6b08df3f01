import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { textsOf } from "@quorate/flags";
import { enableAuth, LabClient, LabCluster, put, startEtcd, suiteCluster } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { createLogger } from "@quorate/telemetry";
import { createCertificateAuthority, freePort, skipWithoutEtcd } from "@quorate/testkit";
import { createConfigHost } from "../../config/node-config-host.ts";
import { readConfig } from "../../config/read-config.ts";
import { withDiscoveredMembers } from "./node-found-members.ts";

const logger = createLogger({ level: "info", format: "json" }, { sink: { write: () => {} }, wallMs: Date.now });

/** The members that are discovered with these flags, as name=url. */
async function find(name, ...flags) {
  const url = `http://127.0.0.1:${name.charCodeAt(0)}`;
  const own = [`--name=${name}`, `--initial-advertise-peer-urls=${url}`, ...flags];
  const reading = readConfig(own, {}, createConfigHost("0.0.0"));
  assert.equal(reading.kind, "run", reading.message);
  const { initialCluster } = await withDiscoveredMembers(reading.config, { logger, lookup: undefined });
  return [...initialCluster].map(([member, urls]) => `${member}=${textsOf(urls)}`);
}

function service(token, port) {
  return [`--discovery-token=${token}`, `--discovery-endpoints=127.0.0.1:${port}`];
}

async function declare(port, token, size) {
  await LabClient.with(port, (client) => client.ok(KVService.put, put(`/_etcd/registry/${token}/_config/size`, size)));
}

async function findsEachOther(port) {
  await declare(port, "abc", "3\n");
  const found = await Promise.all(["a", "b", "c"].map((name) => find(name, ...service("abc", port))));
  const all = ["a=http://127.0.0.1:97", "b=http://127.0.0.1:98", "c=http://127.0.0.1:99"];
  for (const one of found) assert.deepEqual(one.sort(), all);
  await assert.rejects(
    find("d", ...service("abc", port)),
    /failed to join discovery cluster \(discovery: cluster is full\)/,
  );
  assert.deepEqual((await find("b", ...service("abc", port))).sort(), all);
}

describe("server/start/discovery/node-found-members", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1 });
  let port: number;

  before(() => {
    port = cluster.members[0].place.clientPort;
  });

  it("finds the members that register with one token, and refuses one more", () => findsEachOther(port));

  it("finds them through an etcd", { skip: skipWithoutEtcd() }, async (t) => {
    const etcd = await startEtcd();
    t.after(() => etcd.stop());
    await findsEachOther(etcd.clientPort);
  });

  it("fails over to the next endpoint", async () => {
    await declare(port, "next", "1");
    const endpoints = `--discovery-endpoints=http://127.0.0.1:${await freePort()},http://127.0.0.1:${port}`;
    assert.deepEqual(await find("a", "--discovery-token=next", endpoints), ["a=http://127.0.0.1:97"]);
  });

  it("as a process, logs why a service is unreachable, and joins through one that responds", async (t) => {
    const own = await LabCluster.placeFor(t, { mode: "spawned", size: 1 });
    const [member] = own.members;
    await member.start(service("bundle", await freePort()));
    await member.logged("retry connecting to discovery service");
    assert.match(member.log, /ECONNREFUSED/);
    await member.kill();
    await declare(port, "bundle", "1");
    await member.start(service("bundle", port));
    await member.ready();
  });

  it("refuses to join a cluster that exists", async () => {
    const join = find("a", "--initial-cluster-state=existing", ...service("abc", port));
    await assert.rejects(join, { code: "JoinFailed" });
  });

  it("names the file of a certificate that cannot be read", async () => {
    const join = find("a", "--discovery-cacert=/nowhere/ca.pem", ...service("abc", port));
    await assert.rejects(join, { code: "BadTls", message: /^--discovery-cacert cannot be read: ENOENT/ });
  });

  it("connects with TLS and a client certificate", async () => {
    const authority = createCertificateAuthority("one");
    const path = (name) => join(cluster.root, name);
    const { cert, key } = authority.issue("any");
    for (const [name, text] of Object.entries({ cert, key, ca: authority.ca })) writeFileSync(path(name), text);
    const member = await cluster.place();
    const securePort = await freePort();
    await member.start([
      `--listen-client-urls=http://127.0.0.1:${member.place.clientPort},https://127.0.0.1:${securePort}`,
      ...[`--cert-file=${path("cert")}`, `--key-file=${path("key")}`, `--trusted-ca-file=${path("ca")}`],
    ]);
    await member.ready();
    await declare(member.place.clientPort, "tls", "1");
    const flags = ["cert", "key", "cacert"].map((flag) => `--discovery-${flag}=${path(flag.replace("cacert", "ca"))}`);
    assert.deepEqual(await find("a", ...service("tls", securePort), ...flags), ["a=http://127.0.0.1:97"]);
    await member.stop();
  });

  it("starts again without the service", async () => {
    await declare(port, "one", "1");
    const member = await cluster.place();
    await member.start(service("one", port));
    await member.ready();
    await member.stop();
    await member.start(service("one", await freePort()));
    await member.ready();
    assert.equal(member.log.match(/Bootstrapping cluster using v3 discovery/g).length, 1);
    await member.stop();
  });

  // Must come last: it enables auth on the service.
  it("logs in, and fails at once if permission is denied", async () => {
    await declare(port, "users", "1");
    await LabClient.with(port, (client) => enableAuth(client, "secret"));
    const flags = service("users", port);
    await assert.rejects(find("a", ...flags), /\(etcdserver: user name is empty\)$/);
    const wrong = find("a", "--discovery-user=root:wrong", ...flags);
    await assert.rejects(wrong, /\(etcdserver: authentication failed, invalid user ID or password\)$/);
    const right = find("a", "--discovery-user=root", "--discovery-password=secret", ...flags);
    assert.deepEqual(await right, ["a=http://127.0.0.1:97"]);
  });
});
