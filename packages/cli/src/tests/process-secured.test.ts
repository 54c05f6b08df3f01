/** Our commands and services against a member with TLS on both ports and with auth. They must cause no warning. */
import assert from "node:assert/strict";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, describe, it } from "node:test";
import { LabProxy, startUi } from "@quorate/harness";
import { freePort, type Spawned, spawnLogged, tempFolder, until } from "@quorate/testkit";
import { signCertificate } from "@quorate/tls";
import { COMMANDS } from "../ctl/node-commands.ts";
import { variablesOf } from "../deploy/env-file.ts";
import { Ctl, INSTALLED } from "../testing/node-ctl.ts";

const DAY_MS = 86_400_000;
const PATIENT = ["--dial-timeout=60s", "--command-timeout=60s"];
const AS_APPLICATION = [
  ...["put shop/a 1", "get shop/a", "ls shop/", "history shop/a", "dump shop/", "del shop/b", "lease grant 60"],
  ...["lock shop/l -- node -v", "queue status shop/q", "endpoint health", "member list", "alarm list"],
];
const AS_ROOT = [
  ...["top --json", "endpoint hashkv", "move-leader m1", "compact 2", "defrag", "check perf --duration 1s"],
  ...["user list", "role list", "auth status", "migrate check"],
];
const RUN_SEPARATELY = "deploy status txn load snapshot watch elect backup gateway grpc-proxy ui";
const WITHOUT_CLUSTER = "dev export audit completion version help";

describe("cli/process-secured", () => {
  const HOME = tempFolder();
  const path = (file) => join(HOME, "quorate-cluster", file);
  const read = (file) => readFileSync(path(file), "utf8");
  const ctl = new Ctl({ HOME });
  let member: Spawned;
  let port = 0;
  let checkedLength = 0;
  const tlsOf = (stem) => [`--cacert=${path("ca.crt")}`, `--cert=${path(stem)}.crt`, `--key=${path(stem)}.key`];
  const as = (stem) => [`--endpoints=https://127.0.0.1:${port}`, ...tlsOf(stem)];
  async function ok(line, flags = [], input = "") {
    const [words, program] = line.split(/ (?=-- )/).map((part) => part.split(" "));
    const { code, out, err } = await ctl.pipe(input, ...words, ...flags, ...(program ?? []));
    assert.equal(code, 0, `${line}: ${out}${err}`);
    return out;
  }

  /** Returns the CA's certificate with two days left. */
  function expiringCa() {
    const { subject, publicKey } = new X509Certificate(read("ca.crt"));
    const name = { commonName: subject.slice("CN=".length) };
    const terms = { serial: Uint8Array.of(1), subject: name, issuer: name, publicKey, names: [], purposes: [] };
    const dates = { fromMs: Date.now() - 300 * DAY_MS, untilMs: Date.now() + 2 * DAY_MS };
    return signCertificate({ ...terms, ...dates, isAuthority: true }, createPrivateKey(read("ca.key")));
  }

  before(async () => {
    port = await freePort();
    const ports = `--client-port ${port} --peer-port ${await freePort()} --metrics-port ${await freePort()}`;
    await ok(`deploy init m1=127.0.0.1 --admin 127.0.0.1 ${ports}`);
    const flags = [
      ...[`--data-dir=${HOME}/data`, `--listen-client-http-urls=https://127.0.0.1:${await freePort()}`],
      // A busy machine must cause no warning either.
      ...["--warning-apply-duration=1m", "--warning-unary-request-duration=1m"],
    ];
    const env = Object.fromEntries(variablesOf(read("machines/m1/quorate.env").replaceAll("/etc/quorate/", "")));
    env.ETCD_PEER_TRUSTED_CA_FILE = path("peer-ca.crt");
    writeFileSync(path("peer-ca.crt"), read("ca.crt"));
    member = spawnLogged([process.execPath, INSTALLED, ...flags], join(HOME, "log"), { env, cwd: path("machines/m1") });
    await until(() => member.output().includes("ready to serve"), member.output, 60_000);
    checkedLength = member.output().length;
    for (const line of ["auth", "app shop", "app proxy --with-password"]) await ok(`deploy ${line}`);
  });
  after(() => member.stop("SIGKILL"));

  afterEach(() => {
    const log = member.output().slice(checkedLength);
    checkedLength += log.length;
    const warnings = log.match(/.*"level":"(warn|error)".*/g) ?? [];
    assert.deepEqual(
      warnings.filter((line) => !/took too long|slow fdatasync|expires soon/.test(line)),
      [],
    );
  });

  it("runs every command", async () => {
    const names = [...AS_APPLICATION, ...AS_ROOT].map((line) => line.split(" ")[0]);
    const known = [...names, ...`${RUN_SEPARATELY} ${WITHOUT_CLUSTER}`.split(" ")];
    assert.deepEqual(
      COMMANDS.map(({ name }) => name).filter((name) => !known.includes(name)),
      [],
    );
    const [shop, root] = ["apps/shop/shop", "root"].map((stem) => [...as(stem), ...PATIENT]);
    for (const line of AS_APPLICATION) await ok(line, shop);
    await ok("load", shop, await ok("dump shop/", shop));
    await ok("txn", shop, "\nget shop/a\n\n\n");
    for (const line of AS_ROOT) await ok(line, root);
    await ok("snapshot save", [join(HOME, "saved.db"), ...root]);
  });

  it("runs the commands that wait, and the backup", async () => {
    for (const [stem, shown, ...words] of [
      ["apps/shop/shop", /shop\/a/, "watch", "shop/a", "--rev=2"],
      ["apps/shop/shop", /host-1/, "elect", "shop/e", "host-1"],
      ["machines/admin/backup", /snapshot/, "backup", "run", `--to=${HOME}/backup`],
    ]) {
      const running = ctl.start(...words, ...as(stem), ...PATIENT);
      await running.shows(shown);
      await running.stop("SIGINT");
    }
  });

  it("runs the gateway, the dashboard's relay, and the health checks of the proxy", async (t) => {
    const address = `127.0.0.1:${await freePort()}`;
    const gateway = ctl.start("gateway", "start", `--endpoints=127.0.0.1:${port}`, `--listen-addr=${address}`);
    t.after(() => gateway.stop("SIGKILL"));
    await gateway.shows(/ready/);
    await ok("get shop/a", [`--endpoints=https://${address}`, ...tlsOf("root"), ...PATIENT]);
    await (await startUi([...as("root"), ...PATIENT])).stop();
    const proxy = await LabProxy.start([...as("apps/proxy/proxy"), "--namespace=shop/"], join(HOME, "proxy.log"));
    t.after(() => proxy.stop());
    await until(() => proxy.log.includes("connected to a member"), "the proxy's connection", 60_000);
    for (const page of ["/health", "/proxy/health"])
      assert.equal((await fetch(`http://127.0.0.1:${proxy.port}${page}`)).status, 200);
  });

  it("shows the peer certificate to a user who gets no report of the member", async () => {
    const { members } = JSON.parse(await ok("status --json", [...as("apps/shop/shop"), ...PATIENT]));
    assert.ok(members[0].certificates.some(({ use }) => use === "peer"));
  });

  it("reports an old copy of the CA at the peer port, although the client port has the renewed one", async () => {
    writeFileSync(path("peer-ca.crt"), expiringCa());
    const { out } = await ctl.run("status", ...as("root"), ...PATIENT);
    assert.match(out, /The CA certificate .* expires at/);
  });
});
