/** Certificates, keys and CAs are renewed in place while members run, in each of the usual ways. */
import assert from "node:assert/strict";
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, it } from "node:test";
import { connect } from "node:tls";
import { get, LabClient, LabMember, newPlace, put, writeIn } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { type Certificate, createCertificateAuthority, request, tempFolder } from "@quorate/testkit";

const HOST = "127.0.0.1";
const [ours, next] = [createCertificateAuthority("ours"), createCertificateAuthority("next")];
type Files = Certificate & { readonly ca: string };

describe("server/node-renewed-tls", () => {
  const root = tempFolder();
  // The members run in this process. Node would print its warnings into a member's log.
  const warnings = [];
  process.on("warning", ({ message }) => warnings.push(message));
  afterEach(() => assert.deepEqual(warnings.splice(0), []));

  /** Files behind a link to their folder, as Kubernetes mounts secrets; the flags that name them. */
  const mount = (name: string, files: Files, prefix = ""): string[] => {
    const folder = join(root, name);
    mkdirSync(folder, { recursive: true });
    exchange(folder, files);
    const flags = { cert: "cert-file", key: "key-file", ca: "trusted-ca-file" };
    for (const file of Object.keys(flags)) symlinkSync(`..data/${file}`, join(folder, file));
    return Object.entries(flags).map(([file, flag]) => `--${prefix}${flag}=${join(folder, file)}`);
  };
  let made = 0;
  const exchange = (folder: string, files: Files): void => {
    const version = `..${++made}`;
    mkdirSync(join(folder, version));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, version, name), text);
    symlinkSync(version, join(folder, "..tmp"));
    renameSync(join(folder, "..tmp"), join(folder, "..data"));
  };
  const place = async (name: string): Promise<LabMember> => new LabMember(await newPlace(root, name), "inside");

  it("presents a new certificate from the next handshake on, and keeps open connections", async (t) => {
    const member = await place("one");
    const { clientPort: port } = member.place;
    const first = { ...ours.issue("first"), ca: ours.ca };
    await member.serveFor(t, [
      `--initial-cluster=one=${member.peerUrl}`,
      `--listen-client-urls=http://${HOST}:${port},https://${HOST}:${port}`,
      ...mount("clients", first),
    ]);
    const folder = join(root, "clients");
    const client = ours.issue("client");
    const old = new LabClient(port, { tls: { ca: ours.ca, ...client } });
    t.after(() => old.close());
    const read = async (): Promise<number> => (await old.call(KVService.range, get("a"))).status.code;
    assert.equal(await read(), 0);
    const shown = (pair: Certificate = client): Promise<string> =>
      new Promise((resolve) => {
        const socket = connect({ host: HOST, port, ca: [ours.ca, next.ca], ALPNProtocols: ["http/1.1"], ...pair });
        socket.on("error", ({ message }) => resolve(message));
        socket.on("secureConnect", () => socket.write("GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
        socket.on("data", () => {
          resolve(socket.getPeerX509Certificate()?.subject ?? "");
          socket.destroy();
        });
      });
    assert.equal(await shown(), "CN=first");

    exchange(folder, { ...ours.issue("second"), ca: ours.ca });
    assert.equal(await shown(), "CN=second");
    const third = ours.issue("third");
    writeFileSync(join(folder, "cert"), third.cert);
    for (let n = 0; n < 5; n++) assert.equal(await shown(), "CN=second");
    writeFileSync(join(folder, "key"), third.key);
    assert.equal(await shown(), "CN=third");
    assert.equal(member.log.split("cannot reload certificates").length - 1, 1);
    assert.match(member.log, /clients\/key holds a private key that does not belong to the certificate/);

    const stranger = next.issue("client");
    assert.match(await shown(stranger), /unknown ca/);
    writeFileSync(join(folder, "ca"), ours.ca + next.ca);
    assert.equal(await shown(stranger), "CN=third");
    for (const damaged of ["", "-----BEGIN CERTIFICATE-----\nMIIB"]) {
      writeFileSync(join(folder, "ca"), damaged);
      assert.equal(await shown(stranger), "CN=third");
      assert.equal(await shown(), "CN=third");
    }
    assert.match(member.log, /clients\/ca holds no certificate/);
    assert.equal(await read(), 0);
  });

  it("reports when each certificate expires, and warns in its log", async (t) => {
    const member = await place("expiring");
    const until = (year: number) => ({ untilMs: Date.UTC(year, 0) });
    const issuer = createCertificateAuthority("issuer", until(2020));
    const ca = issuer.ca + issuer.renew(until(2045)) + createCertificateAuthority("apps", until(2046)).ca;
    const issue = (name: string, year: number): Files => ({ ...issuer.issue(name, undefined, until(year)), ca });
    const peerUrl = member.peerUrl.replace("http", "https");
    const dialling = issue("c", 2043);
    await member.serveFor(t, [
      `--initial-cluster=expiring=${peerUrl}`,
      ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
      `--listen-client-urls=${member.clientUrl},${member.clientUrl.replace("http", "https")}`,
      ...mount("expiring-clients", issue("a", 2021)),
      ...mount("expiring-peers", issue("b", 2042), "peer-"),
      `--peer-client-cert-file=${writeIn(root, "dialling.crt", dialling.cert)}`,
      `--peer-client-key-file=${writeIn(root, "dialling.key", dialling.key)}`,
    ]);
    const expiries = async (): Promise<string[]> => {
      const { body } = await request(member.place.clientPort, "GET", "/metrics");
      const series = `${body}`.matchAll(
        /^quorate_certificate_expiry_timestamp_seconds\{subject="(.*)",use="(.*)"\} (.*)/gm,
      );
      return Array.from(
        series,
        ([, name, use, at]) => `${use} ${name} ${new Date(Number(at) * 1_000).getUTCFullYear()}`,
      );
    };
    const others = ["ca CN=issuer 2045", "trusted-ca CN=apps 2046", "peer CN=b 2042", "peer-client CN=c 2043"];
    assert.deepEqual(await expiries(), ["server CN=a 2021", ...others]);
    assert.equal(member.log.match(/a certificate (has expired|expires soon)/g)?.length, 1);
    assert.match(member.log, /a certificate has expired.*CN=a.*2021-01-01.*--cert-file/);
    exchange(join(root, "expiring-clients"), issue("renewed", 2041));
    assert.deepEqual(await expiries(), ["server CN=renewed 2041", ...others]);
  });

  it("moves a cluster to another CA without downtime", async (t) => {
    const members = [await place("a"), await place("b")];
    const urls = members.map(({ place: { peerPort } }) => `https://${HOST}:${peerPort}`);
    const pairs = members.map(({ place: { name } }) => ours.issue(name));
    const start = (i: number, files: readonly string[]): Promise<void> => {
      const listen = [`--listen-peer-urls=${urls[i]}`, `--initial-advertise-peer-urls=${urls[i]}`];
      return members[i]!.start([`--initial-cluster=a=${urls[0]},b=${urls[1]}`, ...listen, ...files]);
    };
    const flags = members.map(({ place: { name } }, i) =>
      mount(`peer-${name}`, { ...pairs[i]!, ca: ours.ca }, "peer-"),
    );
    await Promise.all(flags.map((files, i) => start(i, files)));
    t.after(() => Promise.all(members.filter(({ isRunning }) => isRunning).map((member) => member.stop())));
    for (const member of members) await member.ready();
    const renewAll = async (files: (i: number) => Files): Promise<void> => {
      for (const [i, { place, client }] of members.entries()) {
        exchange(join(root, `peer-${place.name}`), files(i));
        await client.ok(KVService.put, put("a", place.name));
      }
    };
    const both = ours.ca + next.ca;
    const renewed = members.map(({ place: { name } }) => next.issue(name));
    await renewAll((i) => ({ ...pairs[i]!, ca: both }));
    await renewAll((i) => ({ ...renewed[i]!, ca: both }));
    await renewAll((i) => ({ ...renewed[i]!, ca: next.ca }));
    // All its connections are reopened, and the peer must accept them with its reloaded files.
    await members[1]!.stop();
    await start(1, flags[1]!);
    for (const member of members) {
      await member.ready();
      await member.client.ok(KVService.put, put("a", "after"));
      assert.doesNotMatch(member.log, /cannot reach peer.*tls|rejected connection/);
    }
  });
});
