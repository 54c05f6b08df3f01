/** How a follower's commands reach the leader, and how the leader confirms that it has them. */
import { type Entry, type Message, newMessage } from "@quorate/proto";
import { payloadsSize } from "@quorate/raft";
import { decodeCommand, HEAD_BYTES } from "./command-codec.ts";

/** More pieces would gain little, and could fill the transport's queue. */
const MAX_PIECES = 16;

/**
 * Splits the commands that raft has combined into one MsgProp. The leader can then replicate the first ones while the
 * others are still on their way, and both directions of the link are busy.
 */
export function splitForwarded(message: Message, minBytes: number): Message[] {
  const { type, from, to, entries } = message;
  const totalBytes = payloadsSize(entries);
  if (totalBytes <= minBytes) return [message];
  const pieces: Entry[][] = [];
  let bytes = Number.POSITIVE_INFINITY;
  for (const entry of entries) {
    if (bytes >= Math.max(minBytes, totalBytes / MAX_PIECES)) {
      pieces.push([]);
      bytes = 0;
    }
    pieces.at(-1)!.push(entry);
    bytes += entry.data?.length ?? 0;
  }
  return pieces.map((piece) => newMessage({ type, from, to, entries: piece }));
}

/** Names a follower's last command that the leader of `term` has appended. It travels in the leader's status. */
export type Receipt = {
  readonly term: number;
  /** The run id of the proposer. */
  readonly origin: string;
  readonly sequence: number;
};

export class Receipts {
  /** Raft writes the term into an entry when it appends it. So the term of a dropped entry stays 0. */
  readonly #arrived = new Map<bigint, Entry>();
  readonly #receipts = new Map<bigint, Receipt>();

  /** Call this before raft gets a MsgProp. */
  arrived({ from, entries }: Message): void {
    const last = entries.at(-1);
    if (last?.data === undefined || last.data.length < HEAD_BYTES) return;
    this.#settle(from);
    this.#arrived.set(from, last);
  }

  of(follower: bigint): Receipt | undefined {
    this.#settle(follower);
    return this.#receipts.get(follower);
  }

  forget(follower: bigint): void {
    this.#arrived.delete(follower);
    this.#receipts.delete(follower);
  }

  #settle(follower: bigint): void {
    const { term = 0, data } = this.#arrived.get(follower) ?? {};
    if (term === 0 || data === undefined) return;
    const { runId, sequence } = decodeCommand(data).id;
    this.#receipts.set(follower, { term, origin: `${runId}`, sequence });
    this.#arrived.delete(follower);
  }
}
