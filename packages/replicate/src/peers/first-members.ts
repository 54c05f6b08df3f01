/**
 * Compares the initial members that replicas bootstrapped with. Each initial member writes the list as the first
 * entries of its log, in term 1, and treats them as committed. So a replica that wrote another list can never follow
 * the others.
 */
import { type Message, MessageType } from "@quorate/proto";
import { confChangeOfEntry, type MemoryStorage } from "@quorate/raft";

/** The term of the entries that list the initial members. No leader is elected in it. */
export const BOOTSTRAP_TERM = 1;

/** The sorted ids, as one string. */
export function listOf(ids: Iterable<bigint>): string {
  return [...ids].sort((a, b) => Number(a - b)).join(", ");
}

/** Returns the initial members, formatted by `listOf`, or undefined if the log no longer has its first entries. */
export function firstMembersIn(log: MemoryStorage): string | undefined {
  const ids: bigint[] = [];
  for (let index = 1; isBootstrapEntry(log, index); index++) {
    const [entry] = log.entries(index, index + 1, Number.POSITIVE_INFINITY);
    const change = entry && confChangeOfEntry(entry);
    if (change?.kind === "v1") ids.push(change.change.nodeId);
  }
  return ids.length === 0 ? undefined : listOf(ids);
}

/**
 * Returns true if a leader's append shows that its cluster began with fewer members than this replica's log lists. The
 * leader then has an entry of a later term at an index where this log adds an initial member.
 */
export function contradictsFirstMembers({ type, index, logTerm }: Message, log: MemoryStorage): boolean {
  return type === MessageType.MsgApp && logTerm > BOOTSTRAP_TERM && isBootstrapEntry(log, index);
}

function isBootstrapEntry(log: MemoryStorage, index: number): boolean {
  return index >= log.firstIndex() && index <= log.lastIndex() && log.term(index) === BOOTSTRAP_TERM;
}
