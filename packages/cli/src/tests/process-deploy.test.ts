/** `quorate deploy` on real files, judged by OpenSSL and etcd. The manual's tests run whole clusters from its files. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { ETCD_RELEASES, freePort, skipWithoutLinux, spawnLogged, tempFolder } from "@quorate/testkit";
import { selfSignedPair } from "@quorate/tls";
import { variablesOf } from "../deploy/merge.ts";
import { Ctl, INSTALLED } from "../testing/node-ctl.ts";

const THREE = "init m1=10.0.0.1 m2=fd00::2 m3=db.example --admin 10.0.0.9";
const skip = skipWithoutLinux("openssl", ["openssl", "version"]);

function adminMachine() {
  const HOME = join(tempFolder(), "Ann's $home");
  const dir = join(HOME, "quorate-cluster");
  const root = tempFolder();
  const path = (file: string) => join(dir, file);
  const read = (file: string) => readFileSync(path(file), "latin1");
  const files = () =>
    readdirSync(dir, { recursive: true, encoding: "utf8" }).filter((file) => statSync(path(file)).isFile());
  const run = (line: string, ...more: string[]) => new Ctl({ HOME }).run("deploy", ...line.split(" "), ...more);
  return {
    path,
    read,
    root,
    contents: () => new Map(files().map((file) => [file, read(file)])),
    shell: (script: string) => execFileSync("sh", ["-ec", script], { cwd: dir, encoding: "utf8", stdio: "pipe" }),
    async ok(line: string, ...more: string[]) {
      const { code, out, err } = await run(line, ...more);
      assert.equal(code, 0, err);
      return out + err;
    },
    async refuses(why: RegExp, line: string, ...more: string[]) {
      const { code, err } = await run(line, ...more);
      assert.match(err, why);
      assert.notEqual(code, 0);
    },
  };
}

const VERIFY = "openssl verify -x509_strict -CAfile ca.crt -crl_check -CRLfile revoked.crl";

describe("cli/process-deploy", { skip }, () => {
  it("writes private keys and strict certificates, and changes nothing the second time", async () => {
    const { ok, refuses, path, read, contents, shell } = adminMachine();
    await ok(THREE);
    shell(`${VERIFY} -purpose sslclient root.crt machines/admin/backup.crt machines/m1/m1.crt`);
    shell(`${VERIFY} -purpose sslserver -verify_ip fd00::2 machines/m2/m2.crt`);
    shell(`${VERIFY} -purpose sslserver -verify_hostname db.example machines/m3/m3.crt`);
    assert.throws(() => shell(`${VERIFY} -purpose sslserver root.crt`), /purpose/);
    assert.equal(shell('. ./env.sh; printf %s "$ETCDCTL_KEY"'), path("root.key"));
    const days = ["m1", "m2", "m3", "backup", "root"].map(
      (name) => Date.parse(new X509Certificate(shell(`cat issued/${name}/*`)).validTo) / 86_400_000,
    );
    assert.deepEqual(
      days.map((day) => Math.round(day - days[0]!)),
      [0, 7, 14, 21, 28],
    );
    for (const [file, text] of contents()) {
      if (text.includes("PRIVATE KEY")) assert.equal(statSync(path(file)).mode & 0o777, 0o600, file);
      assert.equal(text.includes(read("ca.key")), file === "ca.key");
    }

    appendFileSync(path("machines/m1/quorate.env"), "ETCD_LOG_LEVEL=debug\r\n");
    appendFileSync(path("prometheus.yml"), "# mine\n");
    const before = contents();
    await ok(THREE);
    await refuses(/other members/, "init m1=10.0.0.5");
    await refuses(/add --replace/, "member m1=10.0.0.5");
    await refuses(/already used/, "app M1");
    assert.deepEqual(contents(), before);

    writeFileSync(path("auto.crt"), selfSignedPair("etcd", ["localhost"], Date.now() + 3_600_000).cert);
    shell("openssl verify -x509_strict -purpose sslserver -CAfile auto.crt auto.crt");
  });

  it("replaces a key only on request, and does not renew a revoked key", async () => {
    const { ok, refuses, path, read, contents, shell } = adminMachine();
    await ok(THREE);
    const [key, cert] = [read("root.key"), read("root.crt")];
    const publicKey = () => shell("openssl x509 -noout -pubkey -in machines/m1/m1.crt");
    const delivered = publicKey();
    rmSync(path("machines/m1/m1.key"));
    await ok("renew");
    assert.equal(publicKey(), delivered);
    assert.equal(read("root.key"), key);
    assert.notEqual(read("root.crt"), cert);
    await ok("revoke root");
    assert.match(await ok("revoke m2"), /cuts m2 off/);
    await ok("member m1=10.0.0.1 --replace");
    assert.notEqual(publicKey(), delivered);
    assert.equal(shell(`${VERIFY} issued/root/*.crt 2>&1 | grep -c 'certificate revoked'`), "2\n");
    assert.match(await ok("renew --new-key"), /root is revoked/);
    await refuses(/--new-key/, "renew root");
    await ok("renew root --new-key");
    shell(`${VERIFY} root.crt`);
    for (const text of [key, cert]) assert.ok([...contents().values()].includes(text));
  });

  it("installs a new member list without losing edits, and refuses the wrong folder", async () => {
    const { ok, refuses, path, read, root } = adminMachine();
    const install = `install --root ${root}`;
    const settings = join(root, "etc/default/quorate");
    await ok(THREE);
    await ok(install, path("machines/m1"));
    cpSync(path("machines/m1"), path("old"), { recursive: true });
    appendFileSync(settings, "ETCD_RESTORE_FROM=/backup\n");
    appendFileSync(path("machines/m1/quorate.env"), "ETCD_LOG_LEVEL=debug\n");
    appendFileSync(path("prometheus.yml"), "# mine\n");
    assert.match(await ok("member m4=10.0.0.4"), /prometheus\.yml\.new/);
    assert.match(read("prometheus.yml.new"), /10\.0\.0\.4/);
    await ok("member r1=10.0.0.5 --replica");
    await ok("member m3 --remove");
    await ok("revoke m3");
    await ok(install, path("machines/m1"));
    const variables = variablesOf(readFileSync(settings, "utf8"));
    assert.deepEqual(
      ["RESTORE_FROM", "LOG_LEVEL", "INITIAL_CLUSTER"].map((name) => variables.get(`ETCD_${name}`)),
      ["/backup", "debug", "m1=https://10.0.0.1:2380,m2=https://[fd00::2]:2380,m4=https://10.0.0.4:2380"],
    );

    const staging = adminMachine();
    await staging.ok(THREE);
    await refuses(/another cluster/, install, staging.path("machines/m1"));
    await refuses(/is for m2/, install, path("machines/m2"));
    await refuses(/lacks a revocation/, install, path("old"));
    await ok("revoke backup");
    await refuses(/is revoked/, install, path("machines/admin"));
  });

  it("signs with the operator's own CA, and keeps its key out of the machines' folders", async () => {
    const { ok, path, read, shell } = adminMachine();
    mkdirSync(path("."), { recursive: true });
    shell(`openssl req -x509 -newkey rsa:2048 -nodes -subj /C=DE/O=Shop/CN=CA -keyout ca.key -out ca.crt \
      -addext keyUsage=critical,keyCertSign,cRLSign; cat ca.key >> ca.crt`);
    await ok(THREE);
    shell(`${VERIFY} machines/m1/m1.crt`);
    assert.doesNotMatch(read("machines/m1/ca.crt"), /PRIVATE/);
    assert.match(await ok("renew m1"), /expires early/);

    rmSync(path("ca.key"));
    const { cert, key } = selfSignedPair("elsewhere", ["10.0.0.7"], Date.now() + 3_600_000);
    writeFileSync(path("machines/m1/m1.crt"), cert);
    writeFileSync(path("machines/m1/m1.key"), key);
    await ok("member m1=10.0.0.7 --replace");
    assert.equal(read("machines/m1/m1.crt"), cert);
  });

  const SERVERS = [
    { name: "Quorate", program: [process.execPath, INSTALLED], skip: false },
    ...[ETCD_RELEASES[0]!, ETCD_RELEASES.at(-1)!].map((release) => ({ ...release, name: `etcd ${release.minor}` })),
  ];
  for (const { name, program, skip } of SERVERS)
    it(`creates users in ${name}, which runs from the generated files`, { skip }, async (t) => {
      const { ok, refuses, path, read, root } = adminMachine();
      const port = await freePort();
      await ok(
        `init m1=127.0.0.1 --admin 127.0.0.1 --client-port ${port} --peer-port ${await freePort()} --metrics-port ${await freePort()}`,
      );
      const env = Object.fromEntries(variablesOf(read("machines/m1/quorate.env").replaceAll("/etc/quorate/", "")));
      const member = spawnLogged([...program, `--data-dir=${root}/data`], join(root, "log"), {
        env,
        cwd: path("machines/m1"),
      });
      t.after(() => member.stop("SIGKILL"));
      const as = (stem: string) =>
        new Ctl({
          ETCDCTL_ENDPOINTS: `https://127.0.0.1:${port}`,
          ETCDCTL_CACERT: path("ca.crt"),
          ETCDCTL_CERT: path(`${stem}.crt`),
          ETCDCTL_KEY: path(`${stem}.key`),
        });
      const [shop, admin] = [as("apps/shop/shop"), as("root").with({ ETCDCTL_DIAL_TIMEOUT: "30s" })];

      await refuses(/auth is disabled/, "app shop");
      assert.equal(existsSync(path("apps")), false);
      await ok("auth");
      await ok("app shop");
      assert.equal((await shop.run("put", "shop/a", "1", "--dial-timeout=30s")).out, "OK\n");
      if (name === "Quorate") {
        const settings = join(root, "etc/default/quorate");
        await ok(`install --root ${root}`, path("machines/m1"));
        assert.match(readFileSync(settings, "utf8"), /^ETCD_INITIAL_CLUSTER_STATE=existing$/m);
        writeFileSync(settings, read("machines/m1/quorate.env"));
        await ok(`install --root ${root}`, path("machines/m1"));
        assert.doesNotMatch(readFileSync(settings, "utf8"), /CLUSTER_STATE/);

        await ok("auth");
        await ok("app shop --access read");
        assert.match(await ok("app shop"), /has read access/);
        await admin.run("user", "add", "alice", "--no-password");
        await admin.run("user", "grant-role", "alice", "shop");
        await refuses(/other permissions/, "app alice");
        await admin.run("user", "grant-role", "alice", "root");
        await refuses(/has the role root/, "app alice");
        assert.equal(existsSync(path("issued/alice")), false);
      }
      await ok("revoke shop");
      assert.match((await shop.run("get", "shop/a")).err, /cannot connect/);
      assert.equal((await admin.run("get", "shop/a")).out.trim(), "1");
    });
});
