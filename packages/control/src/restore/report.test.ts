import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { idToHex } from "@quorate/base";
import { formatMember, newMember } from "@quorate/machine";
import { encodeUtf8 } from "@quorate/proto";
import { MISDIRECTED } from "../peers/peer-reception.ts";
import { RESPONDER_HEADER } from "../peers/peer-request.ts";
import type { PeerGet } from "../ports.ts";
import { viewPeer } from "./report.ts";

const PEER = { id: 2n, peerUrls: ["http://peer:2380"] };

/** Another member gets the first request for the peer's URL. `owner`, which is listed with that URL, gets the next. */
function kindBehindStaleName(owner: bigint): string {
  const body = encodeUtf8(`[${formatMember(newMember({ id: owner, peerUrls: PEER.peerUrls }))}]`);
  const get: PeerGet = ({ path }, done) => {
    const [status, responder] = path === "/members" ? [200, owner] : [MISDIRECTED, 3n];
    done({ status, body, headers: { [RESPONDER_HEADER]: idToHex(responder) } });
  };
  const kinds: string[] = [];
  viewPeer({ id: 1n, clusterId: 9n, members: [PEER], get }, PEER, ({ kind }) => kinds.push(kind));
  return kinds.join();
}

describe("control/restore/report", () => {
  it("takes a member with a new ID at a peer's URL for a successor with data", () => {
    assert.equal(kindBehindStaleName(7n), "running");
  });

  it("does not take the peer for its own successor when its name is corrected between two requests", () => {
    assert.equal(kindBehindStaleName(PEER.id), "misdirected");
  });
});
