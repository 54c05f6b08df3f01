/** Forwards a promotion to the leader's peer port, retrying until a leader responds or the request times out. */
import { decodeUtf8 } from "@quorate/base";
import { type ClusterMember, parseMembers } from "@quorate/machine";
import type { FailureCode } from "@quorate/member";
import type { Call } from "../call/call.ts";
import type { EtcdServer, PeerResponse } from "../etcd-server.ts";
import { promoteMember } from "./changes.ts";

/** The delay before a retry. etcd retries at once, which occupies a core. */
const RETRY_MS = 50;
const HTTP_OK = 200;
const HTTP_NOT_FOUND = 404;
const HTTP_PRECONDITION_FAILED = 412;

export type Promotion =
  | { readonly kind: "promoted"; readonly members: readonly ClusterMember[] }
  | { readonly kind: "failed"; readonly code: FailureCode };

/** @param waiter the waiting call, which may be cancelled before the response. */
export function forwardPromotion(
  server: EtcdServer,
  id: bigint,
  waiter: Pick<Call<never, unknown>, "isFinished" | "client">,
  done: (promotion: Promotion) => void,
): void {
  const deadlineMs = server.now() + server.limits.requestTimeoutMs;
  // The client's token is forwarded in an HTTP header, and while auth is disabled nothing has validated it. Drop a
  // token with characters that are illegal in a header, since it cannot be valid.
  const given = waiter.client.credentials.token;
  const token = given !== undefined && /^[!-~]+$/.test(given) ? given : undefined;
  const again = (): void => {
    if (!waiter.isFinished && server.now() < deadlineMs) {
      server.timers.after(RETRY_MS, attempt);
      return;
    }
    done({ kind: "failed", code: server.raft.lead === 0n ? "NoLeader" : "Timeout" });
  };
  const attempt = (): void => {
    if (server.raft.isLeader) {
      promoteMember(server, id, (code) => {
        if (code === "NotLeader") return again();
        if (code !== undefined) return done({ kind: "failed", code });
        done({ kind: "promoted", members: server.machine.parts.cluster.list() });
      });
      return;
    }
    if (server.raft.lead === 0n) return again();
    const request = { path: `/members/promote/${id}`, contentType: "", body: new Uint8Array(0), token };
    server.askLeader(request, (response) => {
      const promotion = response === undefined ? undefined : parseResponse(response);
      if (promotion === undefined) again();
      else done(promotion);
    });
  };
  attempt();
}

/** Parses the leader's response; undefined if the request should be retried. */
function parseResponse({ status, body }: PeerResponse): Promotion | undefined {
  const text = decodeUtf8(body) ?? "";
  switch (status) {
    case HTTP_OK: {
      const members = parseMembers(text);
      return members === undefined ? undefined : { kind: "promoted", members };
    }
    case HTTP_NOT_FOUND:
      return { kind: "failed", code: "MemberNotFound" };
    case HTTP_PRECONDITION_FAILED:
      // The order matters, because the message of LearnerNotReady contains the message of MemberNotLearner.
      if (text.includes("in sync with leader")) return { kind: "failed", code: "LearnerNotReady" };
      return text.includes("can only promote a learner") ? { kind: "failed", code: "MemberNotLearner" } : undefined;
    default:
      return undefined;
  }
}
