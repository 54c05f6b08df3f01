/**
 * Finds out whether the member on a connection has a leader. A member that is cut off from its peers still answers
 * ordinary probes, so the check is an extra request that requires a leader. It is sent just before a probe.
 *
 * Without a leader, etcd refuses the check. Quorate instead delays it while an election may still succeed. So the
 * leader also counts as missing if the probe is answered before the check.
 */
import { ClusterService } from "@quorate/proto";
import { NO_LEADER } from "./failures.ts";
import { probeOutcomeOf } from "./identity.ts";
import type { CallHeaders, Channel } from "./ports.ts";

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
