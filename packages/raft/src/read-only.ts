/**
 * Tracks the reads that wait for a quorum of heartbeat responses (thesis 6.4). Reads are numbered in order of arrival.
 * A heartbeat carries the number of the newest read (8 bytes, little endian), and the response echoes that number. Once
 * a quorum has echoed the number N, all reads up to N are confirmed. The numbering restarts in each term.
 */
import type { Message } from "@quorate/proto";
import { RaftError } from "./errors.ts";
import type { JointConfig } from "./quorum/joint.ts";
import type { Index, NodeId } from "./types.ts";

/** Bound on reads that wait for a quorum or for the first commit in the term. Callers retry a rejected read. */
export const MAX_PENDING_READS: number = 65_536;

const CONTEXT_BYTES = 8;

/** A read request and its read index: the commit index when it arrived. */
export type ReadRequest = { readonly request: Message; readonly index: Index };

export class ReadOnly {
  /** The number of reads confirmed so far. The oldest unconfirmed read has the number `#confirmed + 1`. */
  #confirmed = 0;
  #unconfirmed: ReadRequest[] = [];
  readonly #acks = new Map<NodeId, number>();

  /**
   * Adds a read.
   * @throws RaftError `TooManyReads`.
   */
  add(request: Message, commit: Index): void {
    if (this.#unconfirmed.length >= MAX_PENDING_READS) throw tooManyReads();
    this.#unconfirmed.push({ request, index: commit });
  }

  /**
   * Returns the context for the next heartbeat: the newest read's number. Returns undefined if no read is waiting.
   */
  heartbeatContext(): Uint8Array | undefined {
    if (this.#unconfirmed.length === 0) return undefined;
    const context = new Uint8Array(CONTEXT_BYTES);
    let rest = this.#confirmed + this.#unconfirmed.length;
    for (let i = 0; i < CONTEXT_BYTES; i++) {
      context[i] = rest % 256;
      rest = Math.floor(rest / 256);
    }
    return context;
  }

  /**
   * Records the heartbeat context that a peer echoed, which is the sequence number of a read. A number that this leader
   * cannot have sent is ignored.
   */
  receiveAck(from: NodeId, context: Uint8Array | undefined): void {
    if (context?.length !== CONTEXT_BYTES) return;
    let number = 0;
    for (let i = CONTEXT_BYTES - 1; i >= 0; i--) number = number * 256 + context[i]!;
    if (number > this.#confirmed + this.#unconfirmed.length) return;
    this.#acks.set(from, Math.max(this.#acks.get(from) ?? 0, number));
  }

  /** Removes and returns the reads that a quorum of `voters` has confirmed, oldest first. */
  maybeAdvance(voters: JointConfig): ReadRequest[] {
    const number = voters.committedIndex((id) => this.#acks.get(id));
    const count = Math.min(number - this.#confirmed, this.#unconfirmed.length);
    if (count <= 0) return [];
    this.#confirmed += count;
    return this.#unconfirmed.splice(0, count);
  }
}

export function tooManyReads(): RaftError {
  return new RaftError("TooManyReads", `raft: more than ${MAX_PENDING_READS} reads are waiting`);
}
