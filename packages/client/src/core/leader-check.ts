/**
 * Finds out whether the member on a connection has a leader. A member that is cut off from its peers still responds to
 * probes, so the check is a second probe that requires a leader. etcd refuses it if there is none. Quorate holds
 * it while an election may succeed, which shows when the ordinary probe, although it was sent later, is answered first.
 */
import { ClusterService } from "@quorate/proto";
import { NO_LEADER } from "./failures.ts";
import { probeOutcomeOf } from "./identity.ts";
import type { CallHeaders, Channel } from "./ports.ts";

const HEADERS: CallHeaders = { token: undefined, requiresLeader: true };
const REQUEST = { linearizable: false, history: { knownId: 0n } };

export class LeaderCheck {
  /** The result of the latest check that had one. */
  state: "unknown" | "present" | "missing" = "unknown";
  /** For how many ticks the leader has been missing. */
  missingTicks = 0;
  isPending = false;

  /** Call it just before a probe is sent. */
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
