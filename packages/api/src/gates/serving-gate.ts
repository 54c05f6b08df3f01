/**
 * Holds or refuses calls while the member's data may be stale. A call waits if the member may be able to serve soon.
 * Otherwise the call is refused. Most gRPC clients never reach this gate, because a stale member does not accept their
 * connections.
 */
import { StatusCode } from "@quorate/base";
import type { GatedCall } from "../call/call.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer, ServingState } from "../etcd-server.ts";
import type { Needs } from "../methods.ts";
import { type LeaderGate, MAX_HELD_CALLS, RELEASES_PER_TURN } from "./leader-gate.ts";

/**
 * This error text tells etcd's client that a write was never sent. Without the text, the client would not retry the
 * write.
 */
const NOT_SENT = "there is no connection available";

type Exemption = Needs<never>["withoutData"];
type HeldCall = {
  readonly call: GatedCall;
  readonly exemption: Exemption;
  readonly untilMs: number;
  readonly serve: () => void;
};

export class ServingGate {
  readonly #server: EtcdServer;
  readonly #leaderGate: LeaderGate;
  readonly #held: HeldCall[] = [];
  #isStopped = false;

  constructor(server: EtcdServer, leaderGate: LeaderGate) {
    this.#server = server;
    this.#leaderGate = leaderGate;
  }

  get #state(): ServingState {
    return this.#isSuperseded ? "waiting" : (this.#server.serving?.state ?? "serving");
  }

  /**
   * Whether the member's data is from before the cluster's last restore or --force-new-cluster. Such a member serves no
   * keys, but still reports its state, so that `quorate status` can give advice.
   */
  get #isSuperseded(): boolean {
    return this.#server.history?.isSuperseded === true;
  }

  /** Whether the member will be unable to serve for a while, so that clients should try another member. */
  get #cannotServeSoon(): boolean {
    return this.#isStopped || this.#isSuperseded || this.#state === "behind";
  }

  passes(exemption: Exemption): boolean {
    const state = this.#state;
    if (state === "serving" || state === "leaderless") return true;
    return exemption === "always" || (exemption === "whileWaiting" && state === "waiting");
  }

  /** Whether the member refuses clients because it is behind, but still serves the calls that keep leases alive. */
  get forwardsRenewals(): boolean {
    return this.#server.serving?.forwardsRenewals === true && !this.#isSuperseded && !this.#isStopped;
  }

  /** Holds a call while the member's data may be stale. Calls `serve` once the member can serve, or fails the call. */
  hold(call: GatedCall, exemption: Exemption, serve: () => void): void {
    const wait = (): void => {
      if (this.passes(exemption)) return serve();
      if (this.#cannotServeSoon || this.#held.length >= MAX_HELD_CALLS) return this.#refuse(call);
      this.#held.push({ call, exemption, serve, untilMs: this.#server.now() + this.#server.limits.requestTimeoutMs });
    };
    if (call.client.wantsLeader && !this.#cannotServeSoon) this.#leaderGate.admit(call, false, wait);
    else wait();
  }

  /** Serves or refuses the held calls whose wait is over. Call it when the state changes, and also periodically. */
  update(): void {
    if (this.#held.length === 0) return;
    const nowMs = this.#server.now();
    let releases = RELEASES_PER_TURN;
    for (const held of this.#held.splice(0)) {
      const { call, exemption, untilMs, serve } = held;
      const passes = this.passes(exemption);
      const mayWait = !passes && !call.isFinished && nowMs < untilMs && !this.#cannotServeSoon;
      if (mayWait || --releases < 0) this.#held.push(held);
      else if (passes && !call.isFinished) serve();
      else this.#refuse(call);
    }
    if (releases < 0) this.#server.timers.nextTurn(() => this.update());
  }

  stop(): void {
    this.#isStopped = true;
    for (const { call } of this.#held.splice(0)) this.#refuse(call);
  }

  #refuse(call: GatedCall): void {
    if (this.#isStopped) failCall(call, "Stopped");
    else if (this.#isSuperseded) failCall(call, "NoLeader");
    else if (this.#state !== "behind") failCall(call, this.#server.raft.lead === 0n ? "NoLeader" : "CatchingUp");
    else if (call.client.origin?.front === "grpc") call.fail(StatusCode.Unavailable, NOT_SENT);
    else failCall(call, "CatchingUp");
  }
}
