/** How the cluster reports to the checkers. */
import type { Waiter } from "@quorate/host";
import type { Append, Effects } from "@quorate/member";
import type { Message, Snapshot } from "@quorate/proto";
import type { SimHost } from "../member/process.ts";
import type { SimMember } from "../member/sim-member.ts";

/** Receives the events of members. A method that detects a violation throws, which ends the run. */
export interface MemberObserver {
  started(member: SimMember): void;
  ended(member: SimMember): void;
  durable(member: SimMember, append: Append): void;
  /** A repair is about to record this snapshot in the log. */
  repairing?(member: SimMember, snapshot: Snapshot): void;
  leaving(member: SimMember, messages: readonly Message[]): void;
  /** Called before the effects of the step are carried out. */
  stepped(member: SimMember, host: SimHost, effects: Effects<Waiter>): void;
  /** A member has failed, and no injected fault explains it. */
  failed(member: SimMember, error: unknown): void;
}
