/** The cases in which a member must not complain, or must not reveal something. */
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { describe, it } from "node:test";
import { describeRevoked, describeTokens, settingsSampler } from "./node-settings.ts";
import { PeerDenials } from "./peer-denials.ts";
import { PeerUrlCheck } from "./peer-url-check.ts";

describe("server/observe/problems/node-problems", () => {
  it("counts a refusal only against a matching member that is not connected, and forgets it", () => {
    let nowMs = 0;
    const peers = () => [1n, 2n, 3n].map((id) => ({ id, peerUrls: [`https://10.0.0.${id}:2380`] }));
    const denials = new PeerDenials({ now: () => nowMs, peers, isDialledBy: (id) => id === 1n });
    const deny = (from: string, named: string) => {
      denials.add({ cause: "address", remoteAddress: from, names: { addresses: [named], hosts: [] } });
      return denials.deniedFor("address");
    };
    assert.deepEqual(deny("10.0.0.8", "10.0.0.9"), []);
    assert.deepEqual(deny("10.0.0.8", "10.0.0.1"), []);
    assert.deepEqual(deny("10.0.0.8", "10.0.0.2"), [2n]);
    assert.deepEqual(deny("::ffff:10.0.0.3", "10.0.0.9"), [2n, 3n]);
    nowMs = 15_000;
    assert.deepEqual(denials.deniedFor("address"), []);
  });

  for (const [configured, differs, published] of [
    [[], false, []],
    [["http://10.0.0.1:2380"], false, []],
    [["http://10.0.0.2:2380"], true, ["http://10.0.0.2:2380"]],
    [["https://one:2380"], true, ["https://one:2380"]],
    [["unix:///run/peer"], true, []],
  ]) {
    it(`compares the peer URLs [${configured}] with a name of 10.0.0.1`, async () => {
      const addressesOf = async (host) => (host === "one" ? ["10.0.0.1"] : assert.fail("unknown host"));
      const check = new PeerUrlCheck({
        configured,
        listed: () => ["http://one:2380"],
        addressesOf,
        logger: { warn() {} },
      });
      await check.check();
      assert.deepEqual([check.differs, check.published], [differs, published]);
    });
  }

  it("reports auto-compaction, --client-cert-auth and the timers, but not at a read replica", () => {
    const sample = (autoCompaction, clientTls, isReplica = false) => {
      const member = { machine: { parts: { cluster: { isReplica: () => isReplica } } } };
      const auth = { token: { kind: "simple" }, takesCommonNames: false };
      const timers = { heartbeatIntervalMs: 100, electionTimeoutMs: 1_000 };
      const settings = settingsSampler(member, { auth, autoCompaction, clientTls, ...timers }, {})();
      assert.equal(
        settings.filter(({ name }) => name === "heartbeat" || name === "election").length,
        isReplica ? 0 : 2,
      );
      return ["compaction", "cert_auth"].map((kind) => settings.find(({ name }) => name === kind)?.value);
    };
    assert.deepEqual(sample({ mode: "off" }, { clientCertAuth: true }), ["off", "false"]);
    assert.deepEqual(sample({ mode: "periodic", retentionMs: 3_600_000 }), ["1h0m0s", undefined]);
    assert.deepEqual(sample({ mode: "revision", retentionRevisions: 5 }), ["5 revisions", undefined]);
    assert.deepEqual(sample({ mode: "off" }, {}, true), [undefined, undefined]);
  });

  it("describes a JWT key by its public half, and a shared secret not at all", () => {
    const [one, other] = [1, 2].map(() => generateKeyPairSync("ed25519"));
    const text = (keys) => describeTokens({ kind: "jwt", signMethod: "EdDSA", ...keys });
    const ofPublic = ({ publicKey }) => text({ publicKey: publicKey.export({ type: "spki", format: "pem" }) });
    assert.equal(text({ privateKey: one.privateKey.export({ type: "pkcs8", format: "pem" }) }), ofPublic(one));
    assert.notEqual(ofPublic(other), ofPublic(one));
    assert.equal(text({ signMethod: "HS256", privateKey: "secret" }), "HS256");
  });

  it("tells revocation lists of one length apart, and takes an empty one for none", () => {
    assert.notEqual(describeRevoked(new Set(["1", "4"])), describeRevoked(new Set(["2", "3"])));
    assert.equal(describeRevoked(new Set()), describeRevoked(undefined));
  });
});
