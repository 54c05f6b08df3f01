import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { encodeUtf8, newMemberListResponse, newMember as wireMember } from "@quorate/proto";
import { formatProgressReport, type PeerProgressReport } from "@quorate/raftkit";
import { PROGRESS_REPORT_PATH } from "../lost-disk/report-path.ts";
import { Founding, type FoundingVerdict } from "./founding.ts";
import type { CallResult } from "./ports.ts";

const MEMBERS = [1n, 2n, 3n].map((id) => ({ id, peerUrls: [String(id)] }));
const BOOTSTRAPPED: PeerProgressReport = {
  ...{ voteTerm: 0, vote: 0n, acknowledgedTerm: 0, acknowledgedIndex: 0, ledCommit: 0 },
  ...{ lastIndex: 3, isRestored: false },
};

/** What responds on each peer URL, and on the endpoints. */
class World {
  readonly peers = new Map<bigint, Founding | PeerProgressReport>();
  list: CallResult<unknown> = { error: { reason: "Unavailable", message: "down" } };

  wait(id: bigint, clusterId = 9n): Founding {
    const founding = new Founding({
      ...{ id, clusterId, members: MEMBERS, now: () => 0, logger: silentLogger, timers: { after: () => () => {} } },
      call: (_method, _request, done) => done(this.list as CallResult<never>),
      get: ({ url, path }, done) => {
        const peer = this.peers.get(BigInt(url));
        if (peer instanceof Founding)
          return done({ status: peer.serve(path) ? 200 : 503, headers: {}, body: encodeUtf8("") });
        const isReport = path.startsWith(PROGRESS_REPORT_PATH);
        done(peer && { status: isReport ? 200 : 404, headers: {}, body: encodeUtf8(formatProgressReport(peer)) });
      },
    });
    this.peers.set(id, founding);
    return founding;
  }

  serve(name: string, ...ids: readonly bigint[]): void {
    this.list = { value: newMemberListResponse({ members: ids.map((ID) => wireMember({ ID, name })) }) };
  }
}

function oneRound(founding: Founding): FoundingVerdict | "waits" {
  let verdict: FoundingVerdict | "waits" = "waits";
  founding.decide((result) => {
    verdict = result;
  });
  return verdict;
}

describe("control/join/founding", () => {
  it("bootstraps only when the last member has appeared", () => {
    const world = new World();
    const [first] = [world.wait(1n), world.wait(2n)];
    assert.equal(oneRound(first), "waits");
    world.wait(3n);
    assert.equal(oneRound(first), "bootstrap");
  });

  it("lets the slowest member bootstrap after the others have elected a leader", () => {
    const world = new World();
    const [first, second, slow] = [world.wait(1n), world.wait(2n), world.wait(3n)];
    assert.deepEqual([oneRound(first), oneRound(second)], ["bootstrap", "bootstrap"]);
    for (const id of [1n, 2n]) world.peers.set(id, { ...BOOTSTRAPPED, lastIndex: 7 });
    world.serve("m", 1n, 2n, 3n);
    assert.equal(oneRound(slow), "bootstrap");
    // Its next process knows nothing of that.
    assert.equal(oneRound(world.wait(3n)), "join");
  });

  it("counts a running peer only while it has nothing but the initial entries", () => {
    const verdictBeside = (report: Partial<PeerProgressReport>): string => {
      const world = new World();
      world.peers.set(1n, { ...BOOTSTRAPPED, ...report });
      world.serve("", 1n, 2n, 3n);
      world.wait(2n);
      return oneRound(world.wait(3n));
    };
    assert.equal(verdictBeside({}), "bootstrap");
    for (const report of [
      { lastIndex: 4 },
      { lastIndex: 0 },
      { voteTerm: 2 },
      { acknowledgedTerm: 2 },
      { isRestored: true },
    ])
      assert.equal(verdictBeside(report), "waits");
  });

  it("does not count a peer with another member list or token", () => {
    const world = new World();
    world.wait(1n, 8n);
    world.wait(2n);
    assert.equal(oneRound(world.wait(3n)), "waits");
  });

  it("joins a cluster of other members at the endpoints, even if all initial members are empty", () => {
    const world = new World();
    const [first] = [world.wait(1n), world.wait(2n), world.wait(3n)];
    world.serve("m", 4n);
    assert.equal(oneRound(first), "join");
    world.list = { error: { reason: "Unauthenticated", message: "user name is empty" } };
    assert.equal(oneRound(first), "join");
  });
});
