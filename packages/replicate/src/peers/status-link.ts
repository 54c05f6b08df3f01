/**
 * Keeps the statuses between this replica and one peer small. A whole status lists all members, and each replica sends
 * one to each peer, so the traffic of a replica would grow with the square of their number.
 *
 * Most of a status rarely changes. That part is its "base", and is named by a checksum. Each message says which base
 * of the recipient its sender holds. Once the peer holds the current one, it gets only a brief with the other fields.
 * So a lost message needs no repair, and releases before 0.8.0, which hold no base, always get the whole status.
 */
import { crc32c } from "@quorate/base";
import { toJson } from "../json.ts";
import { type Brief, isBrief, type PeerStatus } from "./status.ts";

/** Even the headers of the packets add up, so a link that needs no heartbeats repeats a brief only this often. */
const REPEAT_MS = 1_000;

/**
 * - leader: this replica leads. Its briefs list its contacts, so the peer knows who is alive at each tick.
 * - quiet: one of the two is a non-voter, and another replica leads. The leader hears raft's responses at each tick.
 */
export type LinkRole = "leader" | "quiet" | "other";

export class StatusLink {
  /** The peer's last whole status. */
  #whole: PeerStatus | undefined;
  /** The base of this replica that the peer holds. */
  #acknowledged: number | undefined;
  /** The last brief, without its times. */
  #last = { text: "", sentMs: Number.NEGATIVE_INFINITY };

  /** Returns what to send for this status, or undefined if the peer needs nothing now. */
  pack(status: PeerStatus, role: LinkRole, nowMs: number): PeerStatus | Brief | undefined {
    const { applied, compared, distance, silentMs, receipt, outcomes, digest, ...lasting } = status;
    const { sentMs = 0, quorumMs = 0, echo } = distance ?? {};
    const base = crc32c(toJson([lasting, echo?.run]));
    const held = this.#whole?.base;
    if (base !== this.#acknowledged || held === undefined) return { ...status, base, held };
    const rest = { receipt, outcomes, digest, ...(role === "leader" && { silentMs }) };
    const text = JSON.stringify([base, held, applied, compared, rest]);
    if (role === "quiet" && text === this.#last.text && nowMs - this.#last.sentMs < REPEAT_MS) return undefined;
    this.#last = { text, sentMs: nowMs };
    return [base, held, applied, compared, sentMs, echo?.ms ?? 0, quorumMs, rest];
  }

  /** Returns the peer's status, or undefined for a brief whose base is missing. The next message will ask for it. */
  unpack(packed: PeerStatus | Brief): PeerStatus | undefined {
    if (!isBrief(packed)) {
      this.#whole = packed;
      this.#acknowledged = packed.held;
      return packed;
    }
    const [base, held, applied, compared, sentMs, ms, quorumMs, { receipt, outcomes, digest, silentMs = [] }] = packed;
    this.#acknowledged = held;
    if (this.#whole?.base !== base) return undefined;
    const echo = this.#whole.distance?.echo;
    const distance = { sentMs, quorumMs, echo: echo && { run: echo.run, ms } };
    return { ...this.#whole, applied, compared, distance, silentMs, receipt, outcomes, digest };
  }
}
