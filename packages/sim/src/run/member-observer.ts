/** How the cluster reports to the checkers. */
import type { Waiter } from "@quorate/host";
import type { Append, Effects } from "@quorate/member";
import type { Message, Snapshot } from "@quorate/proto";
import type { SimHost } from "../member/process.ts";
import type { SimMember } from "../member/sim-member.ts";

/** What checks want to hear of members. Whatever breaks a rule throws, and the run ends. */
export interface MemberObserver {
  started(member: SimMember): void;
  ended(member: SimMember): void;
  durable(member: SimMember, append: Append): void;
  /** A repair is about to record this snapshot in the log. */
  repairing?(member: SimMember, snapshot: Snapshot): void;
  leaving(member: SimMember, messages: readonly Message[]): void;
  /** Before anything that comes of the step happens. */
  stepped(member: SimMember, host: SimHost, effects: Effects<Waiter>): void;
  /** A member can not go on, and no fault excuses it. */
  failed(member: SimMember, error: unknown): void;
}
