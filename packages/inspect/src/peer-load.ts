/** Asks other members for their load reports. The client's auth token is passed on, and each member checks it again. */
import type { AskLoad } from "@quorate/api";
import { messageOf, StatusCode } from "@quorate/base";
import type { PeerReply } from "@quorate/control";
import { INSPECT_PATH } from "@quorate/fronts";
import { decodeUtf8, LoadService, type MemberLoad } from "@quorate/proto";
import { InspectedPeers, type PeersDeps } from "./inspected-peers.ts";
import { STATUS_HEADER } from "./peer-endpoints.ts";
import type { InspectedMember } from "./ports.ts";

const TIMEOUT_MS = 2_000;
const { report } = LoadService;

export function loadAsker(server: InspectedMember, deps: PeersDeps): AskLoad {
  // Use a separate InspectedPeers, because an instance stops asking a peer once that peer lacks any endpoint. An older
  // release may lack only the load endpoint, and the dashboard must still get that peer's other reports.
  const peers = new InspectedPeers(server, deps);
  return ({ memberId, limit, token }, done) =>
    void peers
      .ask(memberId, {
        path: INSPECT_PATH + report.path,
        headers: token === undefined ? {} : { authorization: token },
        body: report.encodeRequest({ cluster: false, limit }),
        timeoutMs: TIMEOUT_MS,
        decode: (reply) => loadIn(reply, memberId),
      })
      .then((result) => ("value" in result ? result.value : result.error), messageOf)
      .then((load) => done(typeof load === "string" ? { load: undefined, error: load } : { load, error: "" }));
}

/** Returns the member's load from its response, or an error message. */
function loadIn({ headers, body }: PeerReply, memberId: bigint): MemberLoad | string {
  if (headers[STATUS_HEADER] !== `${StatusCode.OK}`) return decodeUtf8(body) || "it has refused the request";
  const load = report.decodeResponse(body).members.find(({ ID }) => ID === memberId)?.load;
  return load ?? "another member responds at its peer URL";
}
