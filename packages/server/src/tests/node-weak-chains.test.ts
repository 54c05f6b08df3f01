/** A CA whose key OpenSSL refuses stops a member that cannot work with it, and no other. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, it } from "node:test";
import { connect } from "node:tls";
import { LabCluster, writeIn } from "@quorate/harness";
import { ClusterService, newMemberAddRequest } from "@quorate/proto";
import { createCertificateAuthority, createWeakAuthority, freePort, tempFolder } from "@quorate/testkit";

const strong = createCertificateAuthority("strong");
const weak = createWeakAuthority("weak");
const middle = weak.delegate("middle");
const leaf = middle.issue("member");
const STRONG = { ...strong.issue("member"), "trusted-ca": strong.ca + weak.ca };
const WEAK = { ...weak.issue("member"), "trusted-ca": strong.ca + weak.ca };
const WEAK_ROOT = { ...leaf, cert: leaf.cert + middle.ca, "trusted-ca": weak.ca };
const REFUSAL = /trusted-ca holds the CA "CN=weak" of \S+cert, and its key is too weak for OpenSSL/;
const WARNING = /"level":"warn".*too weak.*trusted-ca.*CN=weak/;

/** One member that uses TLS for its peers or its clients. `install` writes files that are named after their flags. */
async function memberWithTls(t, prefix) {
  const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 1 });
  const [member] = cluster.members;
  const [folder, port] = [tempFolder(), await freePort()];
  const url = `https://127.0.0.1:${port}`;
  const urls = prefix
    ? [`--initial-cluster=m1=${url}`, `--listen-peer-urls=${url}`, `--initial-advertise-peer-urls=${url}`]
    : [`--listen-client-urls=${member.clientUrl},${url}`, `--advertise-client-urls=${url}`];
  const install = (files) =>
    Object.entries(files).map(([name, text]) => `--${prefix}${name}-file=${writeIn(folder, name, text)}`);
  const start = (files, ...flags) => member.start([...urls, ...install(files), ...flags]);
  const issuer = async () => {
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false, ...strong.issue("client") });
    await once(socket, "secureConnect");
    const { CN } = socket.getPeerCertificate().issuer;
    socket.destroy();
    return CN;
  };
  return { member, install, start, issuer };
}

describe("server/node-weak-chains", () => {
  it("refuses a weak peer CA once the member has peers, unless it trusts a CA below that one", async (t) => {
    const { member, start } = await memberWithTls(t, "peer-");
    await assert.rejects(start(WEAK, "--initial-cluster-state=existing"), REFUSAL);
    await start(WEAK);
    await member.ready();
    assert.match(member.log, WARNING);
    const peerURLs = [`https://127.0.0.1:${await freePort()}`];
    await member.client.ok(ClusterService.memberAdd, newMemberAddRequest({ peerURLs, isLearner: true }));
    await member.stop();
    await assert.rejects(start(WEAK), REFUSAL);
    await assert.rejects(start(WEAK_ROOT), REFUSAL);
    const { cert, key } = WEAK;
    await assert.rejects(start({ ...STRONG, "client-cert": cert, "client-key": key }), /"CN=weak" of \S+client-cert/);
    for (const files of [STRONG, { ...WEAK_ROOT, "trusted-ca": weak.ca + middle.ca }]) {
      await start(files);
      await member.ready();
      await member.stop();
    }
  });

  it("refuses a weak CA for clients only if no handshake could succeed", async (t) => {
    const { member, start, issuer } = await memberWithTls(t, "");
    await assert.rejects(start(WEAK), REFUSAL);
    for (const [files, name] of [
      [WEAK_ROOT, "middle"],
      [{ ...WEAK, "trusted-ca": strong.ca }, "weak"],
    ]) {
      await start(files);
      await member.ready();
      assert.equal(await issuer(), name);
      await member.stop();
    }
  });

  for (const prefix of ["", "peer-"]) {
    it(`keeps its old --${prefix}cert-file if a weak CA has issued the new one`, async (t) => {
      const { member, install, start, issuer } = await memberWithTls(t, prefix);
      await start(STRONG);
      await member.ready();
      install(WEAK);
      assert.equal(await issuer(), "strong");
      await member.logged("cannot reload certificates");
      assert.match(await (await fetch(`${member.clientUrl}/metrics`)).text(), /kind="\w+_tls_files"} 1/);
      const next = createCertificateAuthority("next");
      install({ ...next.issue("member"), "trusted-ca": next.ca + strong.ca });
      assert.equal(await issuer(), "next");
      assert.doesNotMatch(await (await fetch(`${member.clientUrl}/metrics`)).text(), /_tls_files"} 1/);
    });
  }
});
