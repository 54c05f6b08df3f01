/**
 * Finds out whether the member on a connection has a leader. Ordinary probes cannot show this, because a member answers
 * them even when it is cut off from its peers. So just before a probe, the client sends a "check", which is a request
 * that requires a leader.
 *
 * An etcd member without a leader refuses the check. A Quorate member delays its response for as long as an election
 * may still succeed. So the leader also counts as missing if the probe is answered before the check.
 */
import { ClusterService } from "@quorate/proto";
import { NO_LEADER } from "../calls/failures.ts";
import type { CallHeaders, Channel } from "../ports.ts";
import { probeOutcomeOf } from "./identity.ts";

const HEADERS: CallHeaders = { token: undefined, requiresLeader: true };
const REQUEST = { linearizable: false, history: { knownId: 0n } };

export class LeaderCheck {
  /** The result of the latest conclusive check. */
  state: "unknown" | "present" | "missing" = "unknown";
  /** For how many ticks the leader has been missing. */
  missingTicks = 0;
  isPending = false;

  /** Sends a check, unless one is pending. Call this just before sending a probe. */
  send(channel: Channel, timeoutMs: number): void {
    if (this.isPending || channel.isInBrowser) return;
    this.isPending = true;
    channel.unary(ClusterService.memberList, REQUEST, { headers: HEADERS, timeoutMs }, (end) => {
      this.isPending = false;
      const outcome = probeOutcomeOf(end);
      if (end.kind === "failed" && end.status.message === NO_LEADER) this.state = "missing";
      else if (outcome === "member" || outcome === "learner") {
        this.state = "present";
        this.missingTicks = 0;
      }
    });
  }

  onProbeAnswered(): void {
    if (this.isPending) this.state = "missing";
  }

  tick(): void {
    if (this.state === "missing") this.missingTicks++;
  }
}
