/**
 * Defines the peer endpoints for repairs. Bodies are JSON, and IDs are hexadecimal. etcd and earlier releases respond
 * with 404.
 *
 *     GET  /quorate/repair            the member's `RepairState`
 *     POST /quorate/repair/check      {clusterId, revision}: compare your data with the others'
 *     POST /quorate/repair/snapshot   {clusterId, to}: send a snapshot to this member
 *
 * No response contains keys or values. The snapshot is sent separately, like a raft snapshot, to the recipient's peer
 * URL in the member list.
 */
import { decodeUtf8, idFromHex, idToHex } from "@quorate/base";
import { encodeUtf8, type Message, MessageType, newMessage } from "@quorate/proto";
import { type HistoryLabel, mayCopyFrom } from "../history/label.ts";
import { type HistoryRecord, historyFromJson, historyToJson } from "../history/record.ts";
import { type Addressee, type PeerAddress, requestPeer } from "../peers/peer-request.ts";
import type { PeerGet } from "../ports.ts";
import { fieldsOf, textsOf, wholeOf } from "./json-fields.ts";

export const REPAIR_PATH = "/quorate/repair";
export const CHECK_PATH = "/quorate/repair/check";
export const SNAPSHOT_REQUEST_PATH = "/quorate/repair/snapshot";
/** The term of a repair's snapshot message. No leader has term 1, so raft ignores a message that arrives late. */
const REPAIR_TERM = 1;

/** A `damaged` member still runs, but its data is known or suspected to be wrong. */
const HEALTH = ["healthy", "damaged", "repairing"] as const;

/** A member as a peer lists it. */
export type ListedMember = PeerAddress & { readonly isLearner: boolean };

export type RepairState = {
  readonly clusterId: bigint;
  readonly id: bigint;
  /**
   * `foreign` is never sent. The caller sets it if the member's data may have another origin, such as a later restore.
   */
  readonly health: (typeof HEALTH)[number] | "foreign";
  /** Identifies the origin of the member's data. Earlier releases and members under repair omit it. */
  readonly history?: HistoryRecord | undefined;
  readonly repairsDivergence: boolean;
  readonly term: number;
  /** The index of the member's last backend commit. A snapshot from the member has at least this index. */
  readonly storedIndex: number;
  readonly sizeBytes: number;
  /** The members that have ever published their client URLs. The other members have no data to compare. */
  readonly members: readonly ListedMember[];
};

/** `unsupported` means that the peer runs etcd or an earlier release. */
export type StateReply = RepairState | "unsupported" | "silent";

export type RepairHttpRequest = { readonly method: string; readonly path: string; readonly body: Uint8Array };
export type RepairHttpResponse = { readonly status: number; readonly body: string };

export type Asker = {
  readonly get: PeerGet;
  readonly clusterId: bigint;
  /**
   * The origin of the caller's data. Set when it looks for a peer to copy from, to rule out peers of another origin.
   */
  readonly label?: HistoryLabel;
};

export function stateResponse(state: RepairState): RepairHttpResponse {
  const fields = { ...state, history: state.history && historyToJson(state.history) };
  const body = JSON.stringify(fields, (_name, value: unknown) => (typeof value === "bigint" ? idToHex(value) : value));
  return { status: 200, body };
}

/** The state of a member that has stopped for its repair. */
export function repairingState(clusterId: bigint, id: bigint): RepairState {
  const nothing = { term: 0, storedIndex: 0, sizeBytes: 0, members: [] };
  return { clusterId, id, health: "repairing", repairsDivergence: true, ...nothing };
}

export function isHealthy(reply: StateReply): reply is RepairState {
  return typeof reply === "object" && reply.health === "healthy";
}

/** Requests a peer's repair state. A response from a member of another cluster counts as "silent". */
export function requestState(asker: Asker, peer: Addressee, done: (reply: StateReply) => void): void {
  requestPeer(asker.get, peer, { path: REPAIR_PATH }, (response) => {
    if (response?.status === 404) return done("unsupported");
    const state = response?.status === 200 ? parseState(decodeUtf8(response.body)) : undefined;
    if (state?.clusterId !== asker.clusterId) return done("silent");
    done(asker.label === undefined || state.health === "repairing" ? state : asSourceFor(asker.label, state));
  });
}

function asSourceFor(own: HistoryLabel, state: RepairState): StateReply {
  const { clusterId, id: memberId, history } = state;
  const hasServedThere = state.members.some(({ id }) => id === own.memberId);
  if (mayCopyFrom(own, history && { clusterId, memberId, history }, hasServedThere)) return state;
  return history === undefined ? "unsupported" : { ...state, health: "foreign" };
}

/** Calls back with true if the peer has accepted the request. */
export function post(
  asker: Asker,
  peer: Addressee,
  { path, ...fields }: { readonly path: string; readonly revision?: number; readonly to?: string },
  done: (isAccepted: boolean) => void,
): void {
  const body = encodeUtf8(JSON.stringify({ clusterId: idToHex(asker.clusterId), ...fields }));
  requestPeer(asker.get, peer, { method: "POST", path, body }, (response) => done(response?.status === 202));
}

/** Builds the raft message for a repair's snapshot. The snapshot itself is attached later, when the message is sent. */
export function repairSnapshotMessage(from: bigint, to: bigint): Message {
  return newMessage({ type: MessageType.MsgSnap, from, to, term: REPAIR_TERM });
}

/** The server does not use this. The simulator's network needs it to route such a snapshot. */
export function isRepairSnapshot({ type, term }: Message): boolean {
  return type === MessageType.MsgSnap && term === REPAIR_TERM;
}

function parseState(json: string | undefined): RepairState | undefined {
  const fields = fieldsOf(json);
  const [clusterId, id] = [fields["clusterId"], fields["id"]].map((text) => idFromHex(String(text)));
  const health = HEALTH.find((known) => known === fields["health"]);
  const listed = fields["members"];
  if (clusterId === undefined || id === undefined || health === undefined || !Array.isArray(listed)) return undefined;
  return {
    clusterId,
    id,
    health,
    history: historyFromJson(fields["history"]),
    repairsDivergence: fields["repairsDivergence"] === true,
    term: wholeOf(fields["term"]),
    storedIndex: wholeOf(fields["storedIndex"]),
    sizeBytes: wholeOf(fields["sizeBytes"]),
    members: listed.map(fieldsOf).map((member) => ({
      id: idFromHex(String(member["id"])) ?? 0n,
      peerUrls: textsOf(member["peerUrls"]),
      isLearner: member["isLearner"] === true,
    })),
  };
}
