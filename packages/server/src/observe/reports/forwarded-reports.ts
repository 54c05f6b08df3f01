/** Asks other members for their load or warnings. The client's token is passed on, and each member checks it again. */
import type { AskLoad, AskWarnings } from "@quorate/api";
import { decodeUtf8, messageOf, StatusCode } from "@quorate/base";
import type { PeerReply } from "@quorate/control";
import { INSPECT_PATH } from "@quorate/fronts";
import { Contact, LoadService, type Method, WarningsService } from "@quorate/proto";
import { InspectedPeers, type PeerResult, type PeersDeps, unreachable } from "./inspected-peers.ts";
import { STATUS_HEADER } from "./peer-endpoints.ts";
import type { InspectedMember } from "./ports.ts";

const TIMEOUT_MS = 2_000;
const OTHER_MEMBER = "another member responds at its peer URL";

type Forward<Req, Res> = (memberId: bigint, request: Req, token: string | undefined) => Promise<PeerResult<Res>>;

export function loadAsker(server: InspectedMember, deps: PeersDeps): AskLoad {
  const forward = forwarder(server, deps, LoadService.report);
  return ({ memberId, limit, token }, done) =>
    void forward(memberId, { cluster: false, limit }, token).then((result) => {
      if ("error" in result) return done({ load: undefined, error: result.error });
      const load = result.value.members.find(({ ID }) => ID === memberId)?.load;
      done({ load, error: load === undefined ? OTHER_MEMBER : "" });
    });
}

export function warningsAsker(server: InspectedMember, deps: PeersDeps): AskWarnings {
  const forward = forwarder(server, deps, WarningsService.report);
  return ({ memberId, token }, done) =>
    void forward(memberId, { cluster: false }, token).then((result) => {
      // etcd and older releases keep no warnings, which is not an error.
      if ("error" in result)
        return done({ warnings: [], error: result.contact === Contact.UNREACHABLE ? result.error : "" });
      const warnings = result.value.members.find(({ ID }) => ID === memberId)?.warnings;
      done({ warnings: warnings ?? [], error: warnings === undefined ? OTHER_MEMBER : "" });
    });
}

function forwarder<Req, Res>(server: InspectedMember, deps: PeersDeps, method: Method<Req, Res>): Forward<Req, Res> {
  // Use a separate InspectedPeers, because an instance stops asking a peer once that peer lacks any endpoint. An older
  // release may lack only this endpoint, and the dashboard must still get that peer's other reports.
  const peers = new InspectedPeers(server, deps);
  const decode = ({ headers, body }: PeerReply): PeerResult<Res> =>
    headers[STATUS_HEADER] === `${StatusCode.OK}`
      ? { value: method.decodeResponse(body) }
      : unreachable(decodeUtf8(body) || "it has refused the request");
  return (memberId, request, token) =>
    peers
      .ask(memberId, {
        path: INSPECT_PATH + method.path,
        headers: token === undefined ? {} : { authorization: token },
        body: method.encodeRequest(request),
        timeoutMs: TIMEOUT_MS,
        decode,
      })
      .then(
        (result) => ("value" in result ? result.value : result),
        (error: unknown) => unreachable(messageOf(error)),
      );
}
