/**
 * Traces one write through the cluster. Every member starts recording, and this member proposes a put. It then collects
 * the recordings and converts their times to its own clock. The key has a lease, so it is deleted even if this member
 * crashes before cleaning up.
 */
import { newHeader, type Outcome, type Settled, statusOf } from "@quorate/api";
import { bytesFromLatin1, idToHex } from "@quorate/base";
import type { Caller } from "@quorate/host";
import type { ClusterMember } from "@quorate/machine";
import {
  decodeTraceRecording,
  type InternalRaftRequestBody,
  type MemberTrace,
  newPutRequest,
  type TraceEvent,
  TracePoint,
  type WriteTrace,
} from "@quorate/proto";
import type { InspectedPeers } from "../reports/inspected-peers.ts";
import { BEGIN_TRACE_PATH, END_TRACE_PATH, TRACE_KEY_PREFIX } from "../reports/peer-endpoints.ts";
import type { InspectedMember } from "../reports/ports.ts";
import { type Alignment, alignClocks, type TimedMessage } from "./align-clocks.ts";
import { COMPLETION_MS, RECEIVED, type Recording, SENT, type TraceRecorder } from "./trace-recorder.ts";

const VALUE = bytesFromLatin1("Trace a write");
const LEASE_SECONDS = 30;
const POSITIVE_ID = (1n << 63n) - 1n;
/** Only a peer that hangs reaches this timeout, because a peer that is down is not asked at all. */
const PEER_TIMEOUT_MS = 5_000;

export type TracerDeps = {
  readonly server: InspectedMember;
  readonly peers: InspectedPeers;
  readonly recorder: TraceRecorder;
  readonly nowUs: () => number;
};

/** The events that one member recorded for the traced write, with times on that member's clock. */
type Part = {
  readonly member: ClusterMember;
  events: readonly TraceEvent[];
  error: string;
  /** The times of our requests to `member` and of its responses, which are used to align the clocks. */
  readonly messages: TimedMessage[];
};

export async function traceWrite(deps: TracerDeps, caller: Caller): Promise<Outcome<WriteTrace>> {
  const { server, recorder } = deps;
  const lease = server.nextId() & POSITIVE_ID;
  const key = TRACE_KEY_PREFIX + idToHex(lease);
  const recording = recorder.begin(key);
  if (recording === undefined) return { failure: statusOf("TooManyRequests") };
  try {
    const granted = await propose(server, caller, { kind: "leaseGrant", value: { ID: lease, TTL: LEASE_SECONDS } });
    if (granted.kind === "failed") return { failure: statusOf(granted.code) };
    const { settled, members } = await tracePut(deps, { caller, key, lease, recording });
    const { currentRev } = server.machine.parts.store;
    const revoking = propose(server, caller, { kind: "leaseRevoke", value: { ID: lease } });
    if (settled.kind === "failed") return { failure: statusOf(settled.code) };
    const header = newHeader(server, settled.kind === "put" ? settled.revision : currentRev);
    return { value: { header, key, isDeleted: (await revoking).kind !== "failed", index: recording.index, members } };
  } finally {
    recorder.cancel(key);
  }
}

function propose(server: InspectedMember, caller: Caller, body: InternalRaftRequestBody): Promise<Settled> {
  return new Promise((settle) => server.propose(caller, body, settle));
}

async function tracePut(
  deps: TracerDeps,
  put: { readonly caller: Caller; readonly key: string; readonly lease: bigint; readonly recording: Recording },
): Promise<{ readonly settled: Settled; readonly members: MemberTrace[] }> {
  const { server, peers, recorder, nowUs } = deps;
  const { caller, key, lease, recording } = put;
  const parts = peers.members().map((member): Part => {
    return { member, events: member.id === server.memberId ? recording.events : [], error: "", messages: [] };
  });
  const askPeers = (path: string): Promise<unknown> => {
    const asked = parts.filter(({ member, error }) => member.id !== server.memberId && error === "");
    return Promise.all(asked.map((part) => ask(deps, part, path, key)));
  };
  await askPeers(BEGIN_TRACE_PATH);
  const value = newPutRequest({ key: bytesFromLatin1(key), value: VALUE, lease });
  const startUs = nowUs();
  recording.mark(TracePoint.PROPOSED, startUs);
  const settled = await new Promise<Settled>((settle) =>
    server.propose(caller, { kind: "put", value }, (result) => {
      recording.mark(TracePoint.RESPONDED, nowUs());
      settle(result);
    }),
  );
  // Finish this member's recording first, because sending requests to the peers would delay its last events.
  await new Promise((done) => recorder.end(key, done));
  await askPeers(END_TRACE_PATH);
  const alignments = alignClocks(server.memberId, [...parts.flatMap((part) => part.messages), ...raftMessages(parts)]);
  return { settled, members: parts.map((part) => aligned(part, alignments.get(part.member.id), startUs)) };
}

async function ask({ server, peers, nowUs }: TracerDeps, part: Part, path: string, key: string): Promise<void> {
  const [self, peer] = [server.memberId, part.member.id];
  const sentUs = nowUs();
  const result = await peers.ask(peer, {
    path,
    body: bytesFromLatin1(key),
    timeoutMs: PEER_TIMEOUT_MS + (path === END_TRACE_PATH ? COMPLETION_MS : 0),
    decode: ({ body }) => decodeTraceRecording(body),
  });
  if ("error" in result) {
    part.error = result.error;
    return;
  }
  const { events, nowUs: thereUs } = result.value;
  part.events = events;
  part.messages.push(
    { from: self, to: peer, sentUs, receivedUs: thereUs },
    { from: peer, to: self, sentUs: thereUs, receivedUs: nowUs() },
  );
}

/**
 * Pairs the send and receive times of the traced raft messages. If a message was resent, the first send may be paired
 * with the arrival of a later copy. That still gives a valid bound on the clock offset.
 */
function raftMessages(parts: readonly Part[]): TimedMessage[] {
  const timeOf = ({ events }: Part, point: TracePoint, { member }: Part): number | undefined =>
    events.find((event) => event.point === point && event.peer === member.id)?.atUs;
  const between = (from: Part, to: Part): TimedMessage[] =>
    (["forward", "append", "ack", "commit"] as const).flatMap((kind) => {
      const [sentUs, receivedUs] = [timeOf(from, SENT[kind], to), timeOf(to, RECEIVED[kind], from)];
      if (sentUs === undefined || receivedUs === undefined) return [];
      return [{ from: from.member.id, to: to.member.id, sentUs, receivedUs }];
    });
  return parts.flatMap((from) => parts.flatMap((to) => between(from, to)));
}

function aligned({ member, events, error }: Part, alignment: Alignment | undefined, startUs: number): MemberTrace {
  const { id: ID, name } = member;
  if (alignment === undefined || events.length === 0)
    return { ID, name, error: error || "the entry did not reach it in time", events: [], uncertaintyUs: 0 };
  const { offsetUs, uncertaintyUs } = alignment;
  const shifted = events.map((event) => ({ ...event, atUs: event.atUs - offsetUs - startUs }));
  return { ID, name, error, events: shifted.sort((a, b) => a.atUs - b.atUs), uncertaintyUs };
}
