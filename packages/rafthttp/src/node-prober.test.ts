import assert from "node:assert/strict";
import type * as http from "node:http";
import { afterEach, describe, it } from "node:test";
import { PeerLab, type PeerMember, until } from "@quorate/testkit";
import { probingBody } from "./node-prober.ts";

const PEER = 2n;
/** The interval is also the timeout of a response: long enough for a busy machine. */
const LIMITS = { probeMs: 100 };

const UNHEALTHY = "WARN prober detected unhealthy status of peer 2: ";

describe("rafthttp/node-prober", () => {
  const lab = new PeerLab();
  afterEach(() => lab.stop());

  /** A member whose peer answers probes with `body`; resolves once one was understood, or some were not. */
  const probed = async (status: number, body: () => string): Promise<PeerMember> => {
    const probes: http.IncomingMessage[] = [];
    const peer = await lab.serve((request, response) => {
      if (request.url === "/raft/probing") probes.push(request);
      response.writeHead(request.url === "/raft/probing" ? status : 404).end(body());
    });
    const member = await lab.start({ id: 1n, limits: LIMITS });
    member.transport.addPeer(PEER, [peer.url]);
    const isMeasured = (): boolean => (member.transport.stats(PEER)?.roundTripMs ?? 0) > 0;
    await until(() => (status === 200 ? isMeasured() : probes.length >= 3), "probes");
    for (const { method, url, headers } of probes) {
      assert.deepEqual([method, url], ["GET", "/raft/probing"]);
      assert.equal(headers["content-length"], undefined);
    }
    return member;
  };
  const clockLines = (member: PeerMember): string[] => member.log.filter((line) => line.includes("the clock of"));

  it("measures the round trip and is content with a clock like its own", async () => {
    const member = await probed(200, () => probingBody(new Date()));
    assert.ok((member.transport.stats(PEER)?.roundTripMs ?? 0) > 0);
    assert.deepEqual(clockLines(member), []);
  });

  it("reads the time as etcd prints it, in nanoseconds", async () => {
    const now = (): string => new Date().toISOString().replace("Z", "123456Z");
    assert.deepEqual(clockLines(await probed(200, () => `{"OK":true,"Now":"${now()}"}\n`)), []);
  });

  for (const [ms, words] of [
    [-5_000, /^WARN the clock of peer 2 differs by (4|5)\d\d\d ms$/],
    [5_000, /^WARN the clock of peer 2 differs by -(4|5)\d\d\d ms$/],
  ] as const) {
    it(`warns of a clock that is off by ${ms} ms`, async () => {
      const member = await probed(200, () => probingBody(new Date(Date.now() + ms)));
      assert.match(clockLines(member)[0] ?? "", words);
    });
  }

  for (const [why, status, body] of [
    ["an answer that is none", 200, "\0\xff{"],
    ["a time that is none", 200, '{"OK":true,"Now":"yesterday"}'],
    ["an error", 500, "x".repeat(10_000)],
  ] as const) {
    it(`ignores ${why}`, async () => {
      const member = await probed(status, () => body);
      assert.deepEqual(clockLines(member), []);
      assert.equal(member.transport.activePeers(), 0);
    });
  }

  it("says of a peer that is not there that it is not, and does not go on about it", async () => {
    const member = await lab.start({ id: 1n, limits: LIMITS });
    member.transport.addPeer(PEER, ["http://127.0.0.1:1"]);
    await until(() => member.log.some((line) => line.startsWith(UNHEALTHY)), "a failed probe");
    member.transport.addPeer(3n, ["http://127.0.0.1:1"]);
    // By then the first has been asked again.
    await until(() => member.log.some((line) => line.startsWith(UNHEALTHY.replace("2", "3"))), "another failed probe");
    assert.equal(member.log.filter((line) => line.startsWith(UNHEALTHY)).length, 1);
  });
});
