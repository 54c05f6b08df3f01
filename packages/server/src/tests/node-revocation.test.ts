/** Lists of revoked certificates and of allowed names, given to a running member. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { connect, type TLSSocket } from "node:tls";
import { get, LabMember, newPlace, put, tlsFlags } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { type Certificate, createCertificateAuthority, freePort, tempFolder } from "@quorate/testkit";

const HOST = "127.0.0.1";
const authority = createCertificateAuthority("ours");
const serialOf = ({ cert }: Certificate): string => new X509Certificate(cert).serialNumber;

describe("server/node-revocation", () => {
  const root = tempFolder();

  const write = (name: string, text: string): string => {
    const path = join(root, name);
    writeFileSync(`${path}.tmp`, text);
    renameSync(`${path}.tmp`, path);
    return path;
  };
  const place = async (name: string): Promise<LabMember> => new LabMember(await newPlace(root, name), "inside");
  /** A connection that stays open after a request. */
  const dial = (t: TestContext, port: number, pair: Certificate): TLSSocket => {
    const socket = connect({ host: HOST, port, ca: authority.ca, ALPNProtocols: ["http/1.1"], ...pair });
    t.after(() => socket.destroy());
    socket.write("GET /version HTTP/1.1\r\nHost: x\r\n\r\n");
    return socket;
  };
  /** The HTTP response, or the TLS alert if the handshake fails. */
  const ask = (t: TestContext, port: number, pair: Certificate): Promise<string> =>
    new Promise((resolve) => {
      const socket = dial(t, port, pair);
      socket.on("error", ({ message }) => resolve(message));
      socket.on("data", (data) => resolve(String(data).split("\r\n")[0] ?? ""));
    });

  it("refuses clients that are revoked while it runs, and closes their connections", async (t) => {
    const member = await place("one");
    const { clientPort: port } = member.place;
    const metricsPort = await freePort();
    const crl = write("clients.crl", authority.revoke());
    await member.serveFor(t, [
      `--initial-cluster=one=${member.peerUrl}`,
      `--listen-client-urls=http://${HOST}:${port},https://${HOST}:${port}`,
      `--listen-metrics-urls=https://${HOST}:${metricsPort}`,
      ...tlsFlags(authority.issue("server"), authority.ca),
      `--client-crl-file=${crl}`,
    ]);
    const [good, bad] = [authority.issue("good"), authority.issue("bad")];
    for (const pair of [good, bad]) assert.equal(await ask(t, port, pair), "HTTP/1.1 200 OK");
    const [staying, leaving] = [dial(t, port, good), dial(t, port, bad)];
    await Promise.all([once(staying, "data"), once(leaving, "data")]);
    const closed = once(leaving, "close");
    write("clients.crl", authority.revoke(serialOf(bad)));
    await closed;
    assert.equal(staying.destroyed, false);
    for (const at of [port, metricsPort]) assert.match(await ask(t, at, bad), /alert certificate revoked/);
    assert.equal(await ask(t, port, good), "HTTP/1.1 200 OK");
    write("clients.crl", "half of a");
    assert.match(await ask(t, port, bad), /alert certificate revoked/);
    await member.logged("cannot reload the revocation list; keeping the old one");
    assert.match(member.log, /closed a connection whose certificate was revoked/);
  });

  it("takes the revocation list and the allowed common names from a configuration file", async (t) => {
    const member = await place("file");
    const { clientPort: port } = member.place;
    const [server, good, bad] = [authority.issue("server"), authority.issue("good"), authority.issue("bad")];
    const settings = {
      "data-dir": join(root, "file.etcd"),
      "listen-client-urls": `http://${HOST}:${port},https://${HOST}:${port}`,
      "listen-peer-urls": member.peerUrl,
      "client-transport-security": {
        "cert-file": write("file.crt", server.cert),
        "key-file": write("file.key", server.key),
        "trusted-ca-file": write("file-ca.crt", authority.ca),
        "crl-file": write("file.crl", authority.revoke(serialOf(bad))),
        "allowed-cn": ["good", "bad"],
      },
    };
    await member.serveFor(t, [`--config-file=${write("file.json", JSON.stringify(settings))}`]);
    assert.equal(await ask(t, port, good), "HTTP/1.1 200 OK");
    assert.match(await ask(t, port, bad), /alert certificate revoked/);
    assert.match(await ask(t, port, authority.issue("other")), /alert bad certificate/);
  });

  it("disconnects a revoked member, and readmits it", async (t) => {
    const members = [await place("m1"), await place("m2")] as const;
    const pairs = [authority.issue("m1"), authority.issue("m2")] as const;
    const urls = members.map(({ place: { peerPort } }) => `https://${HOST}:${peerPort}`);
    const crl = write("peers.crl", authority.revoke());
    for (const [i, member] of members.entries()) {
      t.after(() => member.stop());
      await member.start([
        `--initial-cluster=m1=${urls[0]},m2=${urls[1]}`,
        `--listen-peer-urls=${urls[i]}`,
        `--initial-advertise-peer-urls=${urls[i]}`,
        ...tlsFlags(pairs[i]!, authority.ca, "peer-"),
        // The second member has no CRL; it is the revoked one.
        ...(i === 0 ? [`--peer-crl-file=${crl}`, "--peer-cert-allowed-cn=m1,m2"] : []),
      ]);
    }
    for (const member of members) await member.ready();
    await members[0].client.ok(KVService.put, put("a", "1"));
    write("peers.crl", authority.revoke(serialOf(pairs[1])));
    // Half of a cluster has no leader.
    await members[0].wait("the leader is lost", async () => {
      const status = await members[0].status();
      return status?.leader === 0n ? true : undefined;
    });
    write("peers.crl", authority.revoke());
    for (const member of members) await member.ready();
    assert.equal((await members[1].client.ok(KVService.range, get("a"))).kvs.length, 1);
  });
});
