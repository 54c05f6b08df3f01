/**
 * Compares a member's account with the memory that a load makes it hold. The account is defined as twice the live heap,
 * because the collector needs that much, plus the bytes outside the heap. The measurement uses the same definition.
 */
import { accountOf, type Lab } from "./node-lab.ts";
import { MIB } from "./node-probe.ts";

/** What Node and OpenSSL allocate for a connection, which no statistic of the process shows. */
const SOCKET_BYTES = 8_000;
const TLS_SOCKET_BYTES = 60_000;
/** Below this, compiled code, caches and pools hide what the clients hold. */
const MEASURABLE_BYTES = 8 * MIB;
/** The most that code and caches grow when a member first serves a kind of call. */
const WARM_UP_BYTES = 6 * MIB;

/** The account is read before and after the measurement, because it can change meanwhile. */
export type Sample = { readonly measured: number; readonly accounts: readonly [number, number] };

type Range = { readonly least: number; readonly most: number };
export type Growth = { readonly measured: Range; readonly account: Range };

export async function sample(lab: Lab, tlsConnections = 0): Promise<Sample> {
  const first = await accountOf(lab);
  const { heapBytes, bufferBytes, descriptors } = await lab.probes[0].ask("collect");
  const socketBytes = descriptors * SOCKET_BYTES + tlsConnections * (TLS_SOCKET_BYTES - SOCKET_BYTES);
  return { measured: 2 * heapBytes + bufferBytes + socketBytes, accounts: [first, await accountOf(lab)] };
}

/**
 * A load also leaves memory behind that no client holds: compiled code, and its writes in the raft log. So what it held
 * is between what its end has released and the growth since its start. Without writes, it is close to the latter,
 * even if the member is slow to release it.
 */
export function growthOf(before: Sample, during: Sample, after: Sample, hasWritten: boolean): Growth {
  const [grown, released] = [during.measured - before.measured, during.measured - after.measured];
  const measured = rangeOf([grown, hasWritten ? released : Math.max(released, grown - WARM_UP_BYTES)]);
  return { measured, account: rangeOf(during.accounts.map((bytes) => bytes - before.accounts[1])) };
}

export function isMeasurable({ measured, account }: Growth): boolean {
  return Math.max(measured.least, account.least) >= MEASURABLE_BYTES;
}

export function isWithinFactorOfTwo({ measured, account }: Growth): boolean {
  return account.most >= measured.least / 2 && account.least <= measured.most * 2;
}

export function describeGrowth({ measured, account }: Growth): string {
  const text = ({ least, most }: Range): string => `${(least / MIB).toFixed(1)} to ${(most / MIB).toFixed(1)} MiB`;
  return `the account grew by ${text(account)}, and the measured memory by ${text(measured)}`;
}

function rangeOf(values: readonly number[]): Range {
  return { least: Math.min(...values), most: Math.max(...values) };
}
