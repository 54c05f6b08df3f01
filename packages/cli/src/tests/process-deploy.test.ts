/** `quorate deploy` on real files, judged by OpenSSL and etcd. The manual's tests run whole clusters from its files. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import {
  appendFileSync,
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, it } from "node:test";
import {
  ETCD_RELEASES,
  findOnPath,
  freePort,
  notInstalled,
  skipWithoutLinux,
  spawnLogged,
  tempFolder,
  unpackReleased,
} from "@quorate/testkit";
import { Ca, newCaCertificate, selfSignedPair, signCertificate } from "@quorate/tls";
import { variablesOf } from "../deploy/env-file.ts";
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
    install: `install --root ${root}`,
    settings: join(root, "etc/default/quorate"),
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

/**
 * Unpacks what 0.4.0 wrote for 3 members, with certificates that last until 2100. m1 is installed as a founder below
 * `root`, and m2 as a later machine below `root/later`. m3 also has the addresses lb.example and 10.1.0.3.
 */
function released() {
  const machine = adminMachine();
  const unpacked = unpackReleased("deploy", "3f41d84", tempFolder());
  cpSync(join(unpacked, "cluster"), machine.path("."), { recursive: true });
  cpSync(join(unpacked, "root"), machine.root, { recursive: true });
  /** Returns the CA's certificate with other dates, which are relative to now. */
  const caValid = (fromMs: number, untilMs: number) => {
    const { subject, publicKey } = new X509Certificate(machine.read("ca.crt"));
    const name = { commonName: subject.slice("CN=".length) };
    const terms = { serial: Uint8Array.of(1), subject: name, issuer: name, publicKey, names: [], purposes: [] };
    const dates = { fromMs: Date.now() + fromMs, untilMs: Date.now() + untilMs };
    return signCertificate({ ...terms, ...dates, isAuthority: true }, createPrivateKey(machine.read("ca.key")));
  };
  return { ...machine, caValid, m1: machine.path("machines/m1") };
}

const DAY_MS = 86_400_000;
const stateIn = (path: string) => variablesOf(readFileSync(path, "utf8")).get("ETCD_INITIAL_CLUSTER_STATE");
const VERIFY = "openssl verify -x509_strict -CAfile ca.crt -crl_check -CRLfile revoked.crl";
const ADDRESS = "subjectAltName=IP:10.0.0.1";
const signM1 = (commonName, ...extensions) => `printf '%s\\n' ${extensions.join(" ")} > extensions
  openssl req -new -key machines/m1/m1.key -subj /CN=${commonName} |
    openssl x509 -req -CA ca.crt -CAkey ca.key -set_serial 2 -extfile extensions -out machines/m1/m1.crt`;

/** This program prints variables that it has read with systemd's parser for `EnvironmentFile=`. */
const GENERATOR = "/usr/lib/systemd/user-environment-generators/30-systemd-environment-d-generator";
const withoutSystemd = !existsSync(GENERATOR) && notInstalled("systemd", "system");
const withoutNss = findOnPath("vfychain") === undefined && notInstalled("vfychain", "system");

function readBySystemd(settings) {
  const XDG_CONFIG_HOME = tempFolder();
  mkdirSync(join(XDG_CONFIG_HOME, "environment.d"));
  writeFileSync(join(XDG_CONFIG_HOME, "environment.d/quorate.conf"), settings);
  const output = execFileSync(GENERATOR, { env: { XDG_CONFIG_HOME }, encoding: "utf8", stdio: "pipe" });
  const lines = output.matchAll(/^(\w+)=(.*)/gm);
  return new Map([...lines].map(([, name, value]) => [name, value.startsWith('"') ? JSON.parse(value) : value]));
}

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
    const { ok, refuses, path, read, install, settings } = adminMachine();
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

  it("renews, revokes and installs a folder of 0.4.0 without a warning", async () => {
    const { ok, read, shell, install, m1 } = released();
    const plan = read("cluster.json");
    const said = [
      await ok("init"),
      await ok("renew --new-key"),
      await ok("revoke m1 --old-keys"),
      await ok(install, m1),
    ];
    assert.doesNotMatch(said.join(), /Warning/);
    assert.equal(read("cluster.json"), plan);
    shell(`${VERIFY} root.crt machines/m1/m1.crt`);
  });

  it("lets a founder only join, unless it restores or the operator has removed that setting", async () => {
    const { ok, path, read, root, install, settings, m1 } = released();
    const generated = read("machines/m1/quorate.env");
    for (const restore of ["", "ETCD_RESTORE_FROM=/backup\n", "#ETCD_RESTORE_FROM=/backup\n"]) {
      writeFileSync(join(m1, "quorate.env"), generated + restore);
      await ok(install, m1);
      assert.equal(stateIn(settings), restore.startsWith("ETCD") ? undefined : "existing");
    }
    const later = join(root, "later/etc/default/quorate");
    writeFileSync(later, readFileSync(later, "utf8").replace("ETCD_INITIAL_CLUSTER_STATE=existing\n", ""));
    await ok(`${install}/later`, path("machines/m2"));
    assert.equal(stateIn(later), undefined);
  });

  it("adds no setting that conflicts with a flag of the unit", async () => {
    const { ok, root, install, settings, m1 } = released();
    const dropIns = join(root, "etc/systemd/system/quorate.service.d");
    mkdirSync(dropIns, { recursive: true });
    writeFileSync(join(dropIns, "own.conf"), "ExecStart=\nExecStart=quorate --initial-cluster-state=existing\n");
    await ok(install, m1);
    assert.equal(stateIn(settings), undefined);
  });

  it("keeps a key readable for its group below --root, but not for everybody", async () => {
    const { ok, root, install, m1 } = released();
    const key = join(root, "etc/quorate/m1.key");
    for (const [before, after] of [
      [0o440, 0o440],
      [0o644, 0o600],
    ]) {
      chmodSync(key, before);
      await ok(install, m1);
      assert.equal(statSync(key).mode & 0o777, after);
    }
  });

  it("lets a new machine restore by itself", async () => {
    const { ok, root, install, m1 } = released();
    appendFileSync(join(m1, "quorate.env"), "ETCD_RESTORE_FROM=/backup\n");
    await ok(`${install}/new`, m1);
    assert.equal(stateIn(join(root, "new/etc/default/quorate")), undefined);
  });

  it("names `member update` when a member moves", async () => {
    const { ok, install, m1 } = released();
    for (const said of [await ok("member m1=10.0.0.5 --replace"), await ok(install, m1)])
      assert.match(said, /quorate member update m1 --peer-urls https:\/\/10.0.0.5:2380/);
  });

  it("keeps a balancer's name for a new machine", async () => {
    const { ok, shell } = released();
    const said = await ok("member m3=10.0.0.5 --replace");
    shell(`${VERIFY} -verify_hostname lb.example machines/m3/m3.crt`);
    assert.match(said, /no longer has 10.1.0.3/);
  });

  it("revokes a certificate that was signed by hand, and claims no more than it has done", async () => {
    const { ok, path, read, shell } = released();
    const ca = new Ca({ cert: read("ca.crt"), key: read("ca.key") });
    shell("mkdir -p apps/shop issued/shop");
    writeFileSync(path("apps/shop/shop.crt"), ca.issue("shop", [], read("root.key"), Date.now() + DAY_MS));
    writeFileSync(path("issued/shop/other.crt"), selfSignedPair("shop", [], Date.now() + DAY_MS).cert);
    const said = await ok("revoke shop");
    assert.throws(() => shell(`${VERIFY} apps/shop/shop.crt`), /certificate revoked/);
    assert.match(said, /Revoked 1 certificate of shop.*folder lacks stays valid.*user delete shop.*another CA/s);
  });

  it("points out local edits, and gives shared settings to every member", async () => {
    const { ok, path, read, install, settings, m1 } = released();
    const quota = "ETCD_QUOTA_BACKEND_BYTES=8589934592\n";
    appendFileSync(settings, quota);
    assert.match(await ok(install, m1), /only this machine has your edits of ETCD_QUOTA_BACKEND_BYTES in/);
    writeFileSync(path("members.env"), quota);
    await ok("member m4=10.0.0.4");
    assert.ok(read("machines/m4/quorate.env").endsWith(quota));
    assert.doesNotMatch(await ok(install, m1), /Warning/);
  });

  it("says that a setting was removed on this machine", async () => {
    const { ok, install, settings, m1 } = released();
    writeFileSync(settings, readFileSync(settings, "utf8").replace(/^ETCD_AUTO_COMPACTION_RETENTION=.*/m, ""));
    assert.match(await ok(install, m1), /you have removed ETCD_AUTO_COMPACTION_RETENTION from/);
  });

  it("says how to undo a ca.crt that was overwritten with another cluster's", async () => {
    const { ok, refuses, root, install, m1 } = released();
    const other = adminMachine();
    await other.ok(THREE);
    const installed = join(root, "etc/quorate/ca.crt");
    writeFileSync(installed, other.read("ca.crt"));
    await refuses(/You have edited .*ca.crt: remove it/, install, m1);
    rmSync(installed);
    await ok(install, m1);
  });

  it("refuses `export`, which systemd ignores", async () => {
    const { refuses, install, settings, m1 } = released();
    appendFileSync(settings, "export A=1\n");
    await refuses(/ignores "export A"/, install, m1);
    appendFileSync(join(m1, "quorate.env"), "export B=1\n");
    await refuses(/ignores "export B"/, install, m1);
  });

  it("refuses a rotation of the CA without a renewal", async () => {
    const { ok, refuses, read, root, install, m1 } = released();
    const next = newCaCertificate("next", read("root.key"), Date.now() + DAY_MS);
    appendFileSync(join(m1, "ca.crt"), next);
    await ok(install, m1);
    writeFileSync(join(m1, "ca.crt"), next);
    await refuses(/not signed by a CA in ca.crt/, install, m1);
    assert.equal(readFileSync(join(root, "etc/quorate/ca.crt"), "utf8"), read("ca.crt") + next);
  });

  it("never makes a revoked certificate valid again while the CA is being replaced", async () => {
    for (const hasRevoked of [true, false]) {
      const { ok, refuses, read, path } = released();
      if (hasRevoked) await ok("revoke m2");
      const next = newCaCertificate("next", read("root.key"), Date.now() + 100 * DAY_MS);
      appendFileSync(path("ca.crt"), next);
      cpSync(path("root.key"), path("ca.key"));
      await ok("renew");
      if (hasRevoked) {
        const list = read("revoked.crl");
        await refuses(/revoked certificate of m2 valid again.*remove the old CA/s, "revoke m3");
        assert.equal(read("revoked.crl"), list);
        writeFileSync(path("ca.crt"), next);
      }
      await ok("revoke m3");
    }
  });

  it("checks the CA's dates, but accepts a bundle, an intermediate and a small clock skew", async () => {
    const { ok, refuses, shell, caValid, install, m1 } = released();
    shell(`openssl req -x509 -key root.key -subj /CN=middle -CA ca.crt -CAkey ca.key -out middle.crt
      openssl req -new -key machines/m1/m1.key -subj /CN=quorate-member |
        openssl x509 -req -CA middle.crt -CAkey root.key -set_serial 2 | cat - middle.crt > machines/m1/m1.crt`);
    writeFileSync(join(m1, "ca.crt"), caValid(DAY_MS, 2 * DAY_MS));
    await refuses(/the CA .* is not valid before/, install, m1);
    writeFileSync(join(m1, "ca.crt"), caValid(-2 * DAY_MS, -DAY_MS) + caValid(60_000, DAY_MS));
    await ok(install, m1);
  });

  it("warns of a folder from before a renewal", async () => {
    const { ok, path, install, m1 } = released();
    cpSync(m1, path("old"), { recursive: true });
    await ok("renew m1");
    await ok(install, m1);
    assert.match(await ok(install, path("old")), /m1.crt is older/);
  });

  it("renews an expired CA, so that earlier certificates are valid again", async () => {
    const { ok, refuses, path, read, shell, caValid, install, m1 } = released();
    const other = newCaCertificate("other", read("root.key"), Date.now() + DAY_MS);
    writeFileSync(path("ca.crt"), other + caValid(-2 * DAY_MS, -DAY_MS));
    for (const line of ["init", "renew"]) await refuses(/has expired: run `quorate deploy renew --ca`/, line);
    await ok("renew --ca");
    shell(`${VERIFY} -check_ss_sig issued/*/*.crt`);
    assert.ok(read("machines/m1/ca.crt").startsWith(other));
    await ok(install, m1);
  });

  it("renews its CA so that NSS and OpenSSL accept either copy beside the other", { skip: withoutNss }, async () => {
    const { ok, shell } = adminMachine();
    await ok(THREE);
    shell("cp ca.crt old.crt; cp machines/m1/m1.crt old-m1.crt");
    assert.match(await ok("renew --ca"), /new serial number/);
    for (const [trusted, sent, leaf] of [
      ["old.crt", "ca.crt", "machines/m1/m1.crt"],
      ["ca.crt", "old.crt", "old-m1.crt"],
    ]) {
      const db = `-d sql:${tempFolder()}`;
      shell(`certutil -N ${db} --empty-password; certutil -A ${db} -n ca -t C,, -i ${trusted}
        vfychain ${db} -pp -u 1 -a ${leaf} -a ${sent}
        openssl verify -x509_strict -CAfile ${trusted} -untrusted ${sent} ${leaf}`);
    }
  });

  it("keeps the serial number of an operator's CA, and of a CA that a certificate names by it", async () => {
    const [own, named] = [released(), adminMachine()];
    await named.ok(THREE);
    own.shell("openssl req -x509 -key ca.key -subj /CN=Shop -out ca.crt");
    named.shell(signM1("quorate-member", ADDRESS, "authorityKeyIdentifier=keyid,issuer:always"));
    for (const { ok, read } of [own, named]) {
      const { serialNumber } = new X509Certificate(read("ca.crt"));
      await ok("renew --ca");
      assert.equal(new X509Certificate(read("ca.crt")).serialNumber, serialNumber);
    }
  });

  for (const [why, ...terms] of [
    [/as a client: .*key usage/, "quorate-member", ADDRESS, "extendedKeyUsage=serverAuth"],
    [/as a server: .*key usage/, "quorate-member", ADDRESS, "extendedKeyUsage=clientAuth"],
    [/as a server: .*10\.0\.0\.1/, "quorate-member", "subjectAltName=IP:10.0.0.7"],
    [/as a client: .*CN=m1/, "m1", ADDRESS],
  ])
    it(`refuses a certificate that members would refuse: ${terms.join(" ")}`, async () => {
      const { refuses, shell, install, m1 } = released();
      shell(signM1(...terms));
      await refuses(why, install, m1);
    });

  it("accepts a certificate that fits the roles which the machine's settings give it", async () => {
    for (const [setting, ...terms] of [
      ["ETCD_PEER_CLIENT_CERT_FILE=/etc/own.crt", "quorate-member", ADDRESS, "extendedKeyUsage=serverAuth"],
      ["ETCD_JOIN=\nETCD_INITIAL_CLUSTER=m1=https://10.0.0.1:2380", "m1", ADDRESS, "extendedKeyUsage=serverAuth"],
      ["ETCD_PEER_CERT_ALLOWED_CN=m2,m1", "m1", ADDRESS],
      ['ETCD_PEER_CERT_ALLOWED_CN="m2, m1"', "m1", ADDRESS],
    ]) {
      const { ok, shell, install, settings, m1 } = released();
      shell(signM1(...terms));
      appendFileSync(settings, `${setting}\n`);
      await ok(install, m1);
    }
  });

  it("refuses only the members that the CA's name constraints exclude", async () => {
    const { ok, refuses, path, shell, install } = adminMachine();
    mkdirSync(path("."), { recursive: true });
    shell(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=CA -keyout ca.key -out ca.crt \
      -addext 'nameConstraints=critical,permitted;DNS:shop.example'`);
    await ok(THREE);
    await refuses(/permitted subtree/, install, path("machines/m3"));
    await ok(install, path("machines/m2"));
  });

  it("installs settings of several lines, so that systemd reads the same", { skip: withoutSystemd }, async () => {
    const { ok, path, install, settings, m1 } = released();
    for (const last of ["b", "c"]) {
      const shared = `A=a,\\\n${last}\nB="1\nC=${last}\\"\\x" 'd\\'\nD = my\\ "dir"\\\\\nE=1 # 2 \n`;
      writeFileSync(path("members.env"), shared);
      await ok("init");
      await ok(install, m1);
      const [wanted, installed] = [shared, readFileSync(settings, "utf8")].map(readBySystemd);
      assert.equal(wanted.get("A"), `a,${last}`);
      for (const [name, value] of wanted) assert.equal(installed.get(name), value, name);
      for (const [name, value] of variablesOf(shared)) assert.equal(value, wanted.get(name), name);
      appendFileSync(settings, "OWN=1\n");
    }
  });

  it("refuses a line that would swallow another setting", async () => {
    const { refuses, read, install, m1 } = released();
    const generated = read("machines/m1/quorate.env");
    for (const lines of [
      "A=1\\",
      "A=1\\\nETCD_B=2\n",
      'A="1\n',
      "# A\\\nB=2\n",
      "A=1\\\nNODE_OPTIONS=2\n",
      "A=1,\\ \n2\n",
    ]) {
      writeFileSync(join(m1, "quorate.env"), generated + lines);
      await refuses(new RegExp(`quorate.env: line ${generated.split("\n").length} `), install, m1);
    }
  });

  it("carries the correction of such a line into edited files", async () => {
    const { ok, refuses, path, install, root, settings, m1 } = released();
    appendFileSync(join(m1, "quorate.env"), "OWN=1\n");
    for (const shared of ["export A=1\nB=1\\\n", "A=1\nB=1\n"]) {
      writeFileSync(path("members.env"), shared);
      assert.equal(/Warning: .*members.env: line 1/.test(await ok("init")), shared.startsWith("export"));
    }
    for (const file of [settings, join(root, "etc/quorate/.installed/quorate")]) appendFileSync(file, "B=1\\\n");
    await ok(install, m1);
    assert.match(readFileSync(settings, "utf8"), /^A=1\nB=1\n/m);
    appendFileSync(settings, "C=1,\\\r\n2\r\n");
    await refuses(/CRLF/, install, m1);
  });

  it("refuses the bytes for which systemd drops a setting, and no others", { skip: withoutSystemd }, async () => {
    const { ok, refuses, install, settings, m1 } = released();
    const installed = readFileSync(settings, "latin1");
    for (const [lines, why] of [
      ["A=caf\xe9\n", /line 1 .*UTF-8/],
      ["caf\xe9=1\n", /line 1 .*UTF-8/],
      ["A=\xef\xbf\xbf\n", /line 1 .*UTF-8/],
      ["# \0\n", /line 1 .*NUL/],
      ["\xef\xbb\xbfB=1\n", /byte order mark/],
      ["B\xc2\xa0=1\n", /line 1 .*space/],
      ["\xc2\xa0B=1\n", /line 1 .*space/],
    ]) {
      writeFileSync(settings, lines + installed, "latin1");
      await refuses(why, install, m1);
    }
    const harmless = "\xef\xbb\xbf# mine\r\n# a=caf\xe9\nA=caf\xc3\xa9\xc2\xa0\xf0\x9f\x98\x80\nB=1\r\n";
    writeFileSync(settings, harmless + installed, "latin1");
    await ok(install, m1);
    assert.equal(readBySystemd(readFileSync(settings)).get("B"), "1");
  });

  it("does not install a value in which it has replaced a byte that is not UTF-8", async () => {
    const { ok, refuses, path, install, m1 } = released();
    writeFileSync(path("members.env"), "A=caf\xe9\n", "latin1");
    assert.match(await ok("init"), /Warning: .*members.env: line 1 .*UTF-8/);
    await refuses(/quorate.env: line .*UTF-8/, install, m1);
  });

  it("updates the unit of a release, so that the member never starts without its settings", async () => {
    const { ok, root, install, m1 } = released();
    await ok("init");
    await ok(install, m1);
    const unit = readFileSync(join(root, "etc/systemd/system/quorate.service"), "utf8");
    assert.deepEqual(unit.match(/^(\[|\w+=.*etc.default).*/gm), [
      ...["[Unit]", "AssertFileNotEmpty=/etc/default/quorate"],
      ...["[Service]", "EnvironmentFile=/etc/default/quorate", "[Install]"],
    ]);
  });

  it("warns of a comment after a value and of a line without a name, but installs them", async () => {
    const { ok, path, install, m1 } = released();
    for (const [shared, isDoubtful] of [
      ["A=8 # GiB\n", true],
      ["A: 8\n", true],
      ['A="8 # 9"\nB=a#b\\\n\n', false],
    ]) {
      writeFileSync(path("members.env"), shared);
      assert.equal(/Warning: .*members.env: line 1/.test(await ok("init")), isDoubtful, shared);
      assert.equal(/Warning: .*default.quorate: line/.test(await ok(install, m1)), shared.startsWith("A=8"), shared);
    }
  });

  it("leaves /tmp writable if the backup needs the machine's /var/tmp", async () => {
    const { ok, path, root, install } = released();
    for (const place of ["/var/tmp/backup", "/var/tmp", "/var//tmp/backup"]) {
      appendFileSync(path("machines/admin/quorate-backup.env"), `QUORATE_BACKUP_TO=${place}\n`);
      await ok(install, path("machines/admin"));
      const dropIn = readFileSync(join(root, "etc/systemd/system/quorate-backup.service.d/deploy-paths.conf"), "utf8");
      assert.match(dropIn, /^PrivateTmp=no\nReadWritePaths=\/tmp$/m);
    }
  });

  it("keeps the private /var/tmp of a backup that uses it only for temporary files", async () => {
    const { ok, path, root, install } = released();
    appendFileSync(path("machines/admin/quorate-backup.env"), "TMPDIR=/var/tmp\n");
    await ok(install, path("machines/admin"));
    const dropIn = readFileSync(join(root, "etc/systemd/system/quorate-backup.service.d/deploy-paths.conf"), "utf8");
    assert.doesNotMatch(dropIn, /PrivateTmp/);
  });

  it("does not take an application's folder that it cannot read for a missing one", async () => {
    const { refuses, path } = released();
    mkdirSync(path("apps"));
    // Even root cannot read a link to itself.
    symlinkSync("shop", path("apps/shop"));
    await refuses(/apps.shop/, "renew");
  });

  it("remembers --days for each certificate", async () => {
    const { ok, read } = released();
    await ok("renew m1 --days 30");
    await ok("renew");
    const daysOf = (file) => Math.round((Date.parse(new X509Certificate(read(file)).validTo) - Date.now()) / DAY_MS);
    assert.deepEqual(["machines/m1/m1.crt", "machines/m2/m2.crt"].map(daysOf), [30, 372]);
  });

  it("gives the backup the member's sandbox, in which its location is writable", async () => {
    const { ok, path, read, root, install } = released();
    appendFileSync(path("machines/admin/quorate-backup.env"), "QUORATE_BACKUP_TO=/home/my backup\n");
    await ok("init");
    await ok(install, path("machines/admin"));
    const unit = join(root, "etc/systemd/system/quorate-backup.service");
    const sandbox = (text) => text.match(/^(Protect|Private|Restrict|Capability|NoNew).*/gm);
    assert.deepEqual(sandbox(readFileSync(unit, "utf8")), sandbox(read("machines/m1/quorate.service")));
    assert.match(
      readFileSync(`${unit}.d/deploy-paths.conf`, "utf8"),
      /^ReadWritePaths="-\/home\/my backup"\nProtectHome=read-only$/m,
    );
  });

  it("keeps the backup's location writable if it is a file: URL", async () => {
    const { ok, path, root, install } = released();
    appendFileSync(path("machines/admin/quorate-backup.env"), "QUORATE_BACKUP_TO=file:///home/my%20backup\n");
    await ok(install, path("machines/admin"));
    const dropIn = readFileSync(join(root, "etc/systemd/system/quorate-backup.service.d/deploy-paths.conf"), "utf8");
    assert.match(dropIn, /^ReadWritePaths="-\/home\/my backup"\nProtectHome=read-only$/m);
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

        await t.test("--access applies to the prefix that the application has", async () => {
          await ok("app mail --prefix post/");
          await ok("app mail --access read");
          assert.match((await as("apps/mail/mail").run("put", "post/a", "1", "--dial-timeout=30s")).err, /denied/);
          assert.match(await ok("app mail --prefix spam/"), /also has read access to .* post\//);
          await refuses(/give --prefix/, "app mail --access read");
        });
      }
      await t.test("an application changes to a password, and uses /v3/ after a renewal", async () => {
        await ok("app shop --with-password");
        const password = read("apps/shop/password");
        await ok("renew shop --new-key");
        await ok("app shop --with-password");
        const tls = { ca: read("ca.crt"), cert: read("apps/shop/shop.crt"), key: read("apps/shop/shop.key") };
        const post = async (call, body, headers = {}) => {
          const sent = request(`https://127.0.0.1:${port}/v3/${call}`, {
            ...tls,
            method: "POST",
            headers,
            agent: false,
          });
          return text((await once(sent.end(JSON.stringify(body)), "response"))[0]);
        };
        const { token } = JSON.parse(await post("auth/authenticate", { name: "shop", password }));
        assert.match(await post("kv/range", { key: btoa("shop/a") }, { authorization: token }), /"MQ=="/);
        assert.match(await post("kv/range", { key: btoa("other") }, { authorization: token }), /permission denied/);
        // etcd serves this call although it has no token, which is why the security reference warns of etcd members.
        if (name === "Quorate") assert.match(await post("kv/range", { key: btoa("shop/a") }), /user name is empty/);
        assert.match(await ok("app shop --with-password"), /Login: the user shop/);
        assert.equal((await admin.pipe("changed", "user", "passwd", "shop")).code, 0);
        assert.match(await ok("app shop --with-password"), /password does not have the password of the user shop/);
      });
      await ok("revoke shop");
      assert.match((await shop.run("get", "shop/a")).err, /cannot connect/);
      assert.equal((await admin.run("get", "shop/a")).out.trim(), "1");
    });
});
