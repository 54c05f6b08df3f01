/** Self-signed certificates: the files, clients, peers, and etcd members that do the same. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { connect } from "node:tls";
import type { OwnCertificate } from "@quorate/flags";
import { get, LabClient, LabMember, newPlace, put, startEtcd } from "@quorate/harness";
import { ensureAutoCertificate, readAutoCertificate } from "@quorate/http";
import { ClusterService, KVService, newMemberListRequest } from "@quorate/proto";
import { createLogger } from "@quorate/telemetry";
import { freePort, skipWithoutEtcd, tempFolder } from "@quorate/testkit";
import { selfSignedPair } from "@quorate/tls";

const HOST = "127.0.0.1";
const YEAR_MS = 365 * 86_400_000;

describe("server/node-own-certificate", () => {
  const root = tempFolder();

  const lines: string[] = [];
  const sink = { write: (line: string): void => void lines.push(line) };
  const logger = createLogger({ level: "info", format: "json" }, { sink, wallMs: Date.now });
  const own = (name: string, validYears = 1): OwnCertificate => ({
    folder: join(root, name),
    names: [HOST],
    validYears,
  });
  const ensured = (terms: OwnCertificate) =>
    ensureAutoCertificate(terms, logger).then(() => readAutoCertificate(terms));

  it("reuses a generated certificate while it is valid, and replaces it otherwise", async () => {
    const terms = own("kept/fixtures/peer", 3);
    const made = await ensured(terms);
    const paths = { cert: join(terms.folder, "cert.pem"), key: join(terms.folder, "key.pem") };
    assert.equal(statSync(paths.key).mode & 0o777, 0o600);
    const years = (Date.parse(new X509Certificate(made.cert).validTo) - Date.now()) / YEAR_MS;
    assert.ok(years > 2.99 && years <= 3, `${years}`);
    const said = lines.length;
    assert.deepEqual(await ensured(terms), made);
    assert.equal(lines.length, said);
    const expired = selfSignedPair("quorate", [], Date.now() - 1_000);
    for (const spoil of [
      () => writeFileSync(paths.cert, expired.cert),
      () => writeFileSync(paths.key, ""),
      () => rmSync(paths.cert),
      () => {
        writeFileSync(paths.cert, expired.cert);
        writeFileSync(paths.key, expired.key);
      },
    ]) {
      const before = (await ensured(terms)).cert;
      spoil();
      const again = await ensured(terms);
      assert.notEqual(again.cert, before);
      assert.equal(readFileSync(paths.cert, "utf8"), again.cert);
    }
  });

  it("refuses a validity that X.509 cannot represent", async () => {
    const { cert } = await ensured(own("long", Number.MAX_SAFE_INTEGER));
    assert.equal(new X509Certificate(cert).validTo, "Dec 31 00:00:00 9999 GMT");
  });

  const place = async (name: string): Promise<LabMember> => new LabMember(await newPlace(root, name), "inside");
  const peerFlags = ({ place: { peerPort } }: LabMember): string[] => [
    "--peer-auto-tls",
    `--listen-peer-urls=https://${HOST}:${peerPort}`,
    `--initial-advertise-peer-urls=https://${HOST}:${peerPort}`,
  ];

  it("serves peers, and clients that trust the certificate or skip verification", async (t) => {
    const members = [await place("m1"), await place("m2")] as const;
    const cluster = members.map(({ place: { name, peerPort } }) => `${name}=https://${HOST}:${peerPort}`).join(",");
    for (const member of members) {
      const { clientPort } = member.place;
      t.after(() => member.stop());
      await member.start([
        `--initial-cluster=${cluster}`,
        ...peerFlags(member),
        "--auto-tls",
        `--listen-client-urls=http://${HOST}:${clientPort},https://${HOST}:${clientPort}`,
      ]);
    }
    for (const member of members) await member.ready();
    const [{ place: first, client }, second] = members;
    await client.ok(KVService.put, put("a", "1"));
    assert.equal((await second.client.ok(KVService.range, get("a"))).kvs.length, 1);

    const ca = readFileSync(join(first.dataDir, "fixtures/client/cert.pem"), "utf8");
    const secure = new LabClient(first.clientPort, { tls: { ca } });
    t.after(() => secure.close());
    await secure.ok(KVService.range, get("a"));
    const careless = connect({ host: HOST, port: first.clientPort, rejectUnauthorized: false, ALPNProtocols: ["h2"] });
    t.after(() => careless.destroy());
    await new Promise((resolve) => careless.once("secureConnect", resolve));
    assert.equal(careless.getPeerX509Certificate()?.subject, "O=quorate");
    assert.ok(!members[0].log.includes("found invalid file"), members[0].log);
  });

  it("keeps given certificates, and generates none for http", async (t) => {
    const member = await place("plain");
    await member.serveFor(t, [`--initial-cluster=plain=${member.peerUrl}`, "--auto-tls", "--peer-auto-tls"]);
    assert.equal(existsSync(join(member.place.dataDir, "fixtures")), false);
  });

  it("forms a cluster with an etcd that also generates its certificates", { skip: skipWithoutEtcd() }, async (t) => {
    const ours = await place("ours");
    const theirs = `https://${HOST}:${await freePort()}`;
    const cluster = `--initial-cluster=ours=https://${HOST}:${ours.place.peerPort},theirs=${theirs}`;
    // Neither serves without the other.
    const starting = startEtcd([
      "--name=theirs",
      "--peer-auto-tls",
      `--listen-peer-urls=${theirs}`,
      `--initial-advertise-peer-urls=${theirs}`,
      cluster,
    ]);
    t.after(() => ours.stop());
    await ours.start([cluster, ...peerFlags(ours)]);
    const etcd = await starting;
    t.after(() => etcd.stop());
    await ours.ready();
    const client = new LabClient(etcd.clientPort);
    t.after(() => client.close());
    await client.ok(KVService.put, put("a", "1"));
    await ours.client.ok(KVService.put, put("b", "2"));
    assert.equal((await ours.client.ok(KVService.range, get("a"))).kvs.length, 1);
    assert.equal((await client.ok(KVService.range, get("b"))).kvs.length, 1);
    const { members } = await client.ok(ClusterService.memberList, newMemberListRequest());
    assert.deepEqual(members.map(({ name }) => name).sort(), ["ours", "theirs"]);
  });
});
