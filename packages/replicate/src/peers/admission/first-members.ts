/**
 * Checks that replicas were founded with the same first members. Each first member writes the member list as
 * the first entries of its log, in term 1, and treats those entries as committed. Raft never replaces committed
 * entries, so a replica that wrote a different list can never follow the others.
 */
import { type Message, MessageType } from "@quorate/proto";
import { confChangeOfEntry, type MemoryStorage } from "@quorate/raft";

/** The term of the entries that list the first members. No leader is elected in it. */
export const FOUNDING_TERM = 1;

/** The sorted ids, as one string. */
export function listOf(ids: Iterable<bigint>): string {
  return [...ids].sort((a, b) => Number(a - b)).join(", ");
}

/**
 * Returns the first members, formatted by `listOf`. Returns undefined if the log no longer has its first entries, or
 * if it has no later entry. A crash or a small message may then have cut the list short.
 */
export function firstMembersIn(log: MemoryStorage): string | undefined {
  const ids: bigint[] = [];
  let index = 1;
  for (; isFoundingEntry(log, index); index++) {
    const [entry] = log.entries(index, index + 1, Number.POSITIVE_INFINITY);
    const change = entry && confChangeOfEntry(entry);
    if (change?.kind === "v1") ids.push(change.change.nodeId);
  }
  return ids.length === 0 || index > log.lastIndex() ? undefined : listOf(ids);
}

/**
 * Returns true if an append shows that the leader's cluster began with fewer members than this replica assumed. The
 * evidence is an index at which this log adds a first member, while the leader's log has an entry of a later term.
 */
export function contradictsFirstMembers({ type, index, logTerm }: Message, log: MemoryStorage): boolean {
  return type === MessageType.MsgApp && logTerm > FOUNDING_TERM && isFoundingEntry(log, index);
}

export function isFoundingEntry(log: MemoryStorage, index: number): boolean {
  return index >= log.firstIndex() && index <= log.lastIndex() && log.term(index) === FOUNDING_TERM;
}
