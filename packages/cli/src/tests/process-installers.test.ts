/** Installers repeat these commands. suites/contrib runs them as the hooks of the Helm chart. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { initialCluster, LabCluster, LabMember, newPlace, writeIn } from "@quorate/harness";
import { createCertificateAuthority, freePort, tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

describe("cli/process-installers", () => {
  it("auth enable adds root, and changes its password only if the file has another", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: ["--bcrypt-cost=4"] });
    const ctl = new Ctl({ ETCDCTL_ENDPOINTS: cluster.members[0]!.clientUrl });
    const enable = async (text: string, ...flags: string[]) =>
      (await ctl.run("auth", "enable", `--root-password-file=${writeIn(cluster.root, "password", text)}`, ...flags))
        .code;
    const status = async (password: string) => (await ctl.run("auth", "status", `--user=root:${password}`)).out;
    assert.deepEqual([await enable("\n"), await enable("a\nb"), await enable("first\r\n", "-w", "fields")], [2, 2, 0]);
    const before = await status("first");
    assert.match(before, /true/);
    assert.deepEqual([await enable("first", "--user=root:first"), await enable("second")], [0, 4]);
    assert.equal(await status("first"), before);
    assert.equal(await enable("second", "--user=root:first"), 0);
    assert.match(await status("second"), /true/);
    assert.equal((await ctl.run("member", "shrink", "db", "1", "--if-available", "--user=root:first")).code, 4);
  });

  it("member shrink fails without a cluster, unless --if-available is given", async () => {
    const ctl = new Ctl({ ETCDCTL_ENDPOINTS: `127.0.0.1:${await freePort()}` });
    const shrink = async (...words: string[]) => (await ctl.run("member", "shrink", "db", ...words)).code;
    assert.deepEqual([await shrink("0"), await shrink("3"), await shrink("3", "--if-available")], [2, 3, 0]);
  });

  it("member shrink --if-available fails if a member answers, but TLS does not match", async (t) => {
    const [folder, authority] = [tempFolder(), createCertificateAuthority("ca")];
    const pair = authority.issue("member", { hosts: [], ipv4: ["127.0.0.1"] });
    const texts = [authority.ca, pair.cert, pair.key, createCertificateAuthority("other").ca];
    const [ca, cert, key, otherCa] = texts.map((text, i) => writeIn(folder, `${i}.pem`, text));
    const place = await newPlace(folder, "db-0");
    const [plain, secure, closed] = [place.clientPort, await freePort(), await freePort()].map((n) => `127.0.0.1:${n}`);
    const member = new LabMember(place, "spawned");
    t.after(() => member.kill());
    await member.start([
      initialCluster([place]),
      `--listen-client-urls=http://${plain},https://${secure}`,
      ...[`--cert-file=${cert}`, `--key-file=${key}`, `--trusted-ca-file=${ca}`, "--client-cert-auth"],
    ]);
    await member.ready();
    for (const [endpoint, flags, code] of [
      [secure, [`--cacert=${ca}`, `--cert=${cert}`, `--key=${key}`], 0],
      [secure, [], 4],
      [secure, [`--cacert=${ca}`], 4],
      [secure, [`--cacert=${otherCa}`], 4],
      [plain, [`--cacert=${ca}`], 4],
    ] as const) {
      const ctl = new Ctl({ ETCDCTL_ENDPOINTS: `${closed},${endpoint}` });
      assert.equal((await ctl.run("member", "shrink", "db", "1", "--if-available", ...flags)).code, code, flags.join());
    }
  });
});
