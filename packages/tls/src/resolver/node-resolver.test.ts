/** The resolver of the tls package, against a name server and configuration files of the test's own. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { DnsServer, skipWithoutLinux, tempFolder, until } from "@quorate/testkit";
import { NameResolver } from "./node-resolver.ts";

const SRV = { name: "m1.example", port: 2380, priority: 0, weight: 1 };

async function start(t: TestContext, files: Readonly<Record<string, string>>) {
  const directory = tempFolder();
  const dns = await DnsServer.start({ "_etcd-server._tcp.etcd.svc.test": [SRV] });
  t.after(() => dns.close());
  const write = (name: string, text: string): void => writeFileSync(join(directory, name), text);
  for (const [name, text] of Object.entries({ "resolv.conf": "search .\n", ...files })) write(name, text);
  return { dns, write, resolver: new NameResolver({ directory, servers: [dns.address] }) };
}

describe("tls/resolver/node-resolver", { skip: skipWithoutLinux("its resolver files") }, () => {
  it("prefers the hosts file in both directions, and follows its changes", async (t) => {
    const { dns, write, resolver } = await start(t, { hosts: "::1 m1\n10.0.0.1 M1.example m1 # m2\n" });
    dns.hosts.set("m1", "10.9.9.9");
    assert.deepEqual(await resolver.addressesOf("m1"), ["10.0.0.1", "::1"]);
    assert.deepEqual(await resolver.addressesOf("m1.Example."), ["10.0.0.1"]);
    assert.deepEqual(await resolver.namesOf("::ffff:10.0.0.1"), ["m1.example", "m1"]);
    assert.deepEqual(dns.asked, []);
    write("hosts", "");
    assert.deepEqual(await resolver.addressesOf("m1"), ["10.9.9.9"]);
  });

  it("tries search domains for hosts and services, and follows changes of resolv.conf", async (t) => {
    const { dns, write, resolver } = await start(t, { "resolv.conf": "search a.test svc.test\noptions ndots:5\n" });
    dns.hosts.set("m1.etcd.svc.test", "10.0.0.1").set("m1.etcd", "10.0.0.2");
    assert.deepEqual(await resolver.addressesOf("m1.etcd"), ["10.0.0.1"]);
    assert.deepEqual(dns.asked, ["m1.etcd.a.test", "m1.etcd.svc.test"]);
    const records = await resolver.srvOf("_etcd-server._tcp.etcd");
    assert.deepEqual(
      records.map(({ name, port }) => [name, port]),
      [[SRV.name, SRV.port]],
    );
    write("resolv.conf", "search a.test svc.test\n");
    assert.deepEqual(await resolver.addressesOf("m1.etcd"), ["10.0.0.2"]);
  });

  it("caches neither an address nor its absence", async (t) => {
    const { dns, resolver } = await start(t, {});
    await assert.rejects(resolver.addressesOf("m1"), { code: "ENOTFOUND", message: "lookup m1: no such host" });
    for (const address of ["10.0.0.1", "10.0.0.2"]) {
      dns.hosts.set("m1", address);
      assert.deepEqual(await resolver.addressesOf("m1"), [address]);
    }
  });

  it("resolves a name while other lookups hang, and those once they are answered", async (t) => {
    const { dns, resolver } = await start(t, {});
    const names = Array.from({ length: 10 }, (_, i) => `down.${i}`);
    for (const name of [...names, "up"]) dns.hosts.set(name, "10.0.0.1");
    dns.silent.add("down");
    let settled = 0;
    const waiting = names.flatMap((name) =>
      Array.from({ length: 100 }, () => resolver.addressesOf(name).finally(() => settled++)),
    );
    await until(() => names.every((name) => dns.asked.includes(name)), "all names are queried");
    assert.deepEqual(await resolver.addressesOf("up"), ["10.0.0.1"]);
    assert.equal(settled, 0);
    dns.silent.clear();
    assert.deepEqual(new Set((await Promise.all(waiting)).flat()), new Set(["10.0.0.1"]));
    assert.ok(dns.asked.length < 100, `${dns.asked.length} queries`);
  });

  it("leaves a name to the C library only if nsswitch.conf has another source", async (t) => {
    const { write, resolver } = await start(t, { "nsswitch.conf": "hosts: files [NOTFOUND=continue] dns\n" });
    await assert.rejects(resolver.addressesOf("localhost"), { code: "ENOTFOUND" });
    write("nsswitch.conf", "hosts: files dns myhostname\n");
    assert.equal((await resolver.addressesOf("localhost"))[0], "127.0.0.1");
  });
});
