/**
 * The endpoints on the peer port that members call for the dashboard.
 *
 * Anyone who can connect to the peer port can request member reports and traces. These contain no stored keys or
 * values. A member can also forward a client's call to these endpoints. A forwarded call passes the same checks as a
 * direct call, including authentication.
 */
import { type Credentials, type MemberCall, MessageCall, type ServedMethod, type Status } from "@quorate/api";
import { idToHex, latin1FromBytes, StatusCode } from "@quorate/base";
import { INSPECT_PATH, originOf, protobuf } from "@quorate/fronts";
import { NOBODY } from "@quorate/host";
import { type Handler, type HandlerResponse, methodNotAllowed, notFound, textLine } from "@quorate/http";
import {
  encodeMemberReport,
  encodeTraceRecording,
  LoadService,
  MaintenanceService,
  WarningsService,
} from "@quorate/proto";
import type { Recording, TraceRecorder } from "../write-trace/trace-recorder.ts";
import type { MemberReporter } from "./member-reporter.ts";

export const REPORT_PATH: string = `${INSPECT_PATH}/report`;
/** Send this body to `REPORT_PATH` to add the last 15 minutes of load to the report. Older releases ignore the body. */
export const WITH_HISTORY = "history";
/** Send this body to `REPORT_PATH` to get only the member's state and health. Older releases ignore the body. */
export const ONLY_STATE = "state";
/** The paths that begin and end the dashboard's trace of one put through the cluster. The body is the put's key. */
export const BEGIN_TRACE_PATH: string = `${INSPECT_PATH}/trace/begin`;
export const END_TRACE_PATH: string = `${INSPECT_PATH}/trace/end`;
/** The header with the gRPC status code of a forwarded call. The body holds the response or the error message. */
export const STATUS_HEADER = "grpc-status";

/** Only keys with this prefix can be traced. Tracing arbitrary keys would reveal which keys other clients write. */
export const TRACE_KEY_PREFIX = "/quorate/trace/";
const TRACE_KEY = new RegExp(`^${TRACE_KEY_PREFIX}[0-9a-f]{1,16}$`);
/** The reports that a less protected peer port refuses, each with what it would reveal. */
const CONFIDENTIAL: ReadonlyMap<string, string> = new Map([
  [LoadService.report.path, "keys"],
  [WarningsService.report.path, "warnings"],
]);
const FORWARDED_PATHS = [
  MaintenanceService.moveLeader.path,
  MaintenanceService.defragment.path,
  ...CONFIDENTIAL.keys(),
];
const LESS_PROTECTED = "it requires certificates of clients but not of peers, so its peer port does not report";

export type FindMethod = (path: string) => ServedMethod | undefined;

export type PeerEndpointsDeps = {
  readonly clusterId: bigint;
  readonly reporter: Pick<MemberReporter, "report" | "state">;
  readonly recorder: TraceRecorder;
  readonly nowUs: () => number;
  readonly find: FindMethod;
  /**
   * True if clients need a certificate but peers do not. The peer port then refuses requests for load reports and
   * warnings, because they would reveal keys, users and paths to a caller without a certificate.
   */
  readonly isLessProtected: boolean;
};

/** Serves the paths under `INSPECT_PATH`. All take POST. */
export function peerEndpoints(deps: PeerEndpointsDeps): Handler {
  const { clusterId, reporter, recorder, nowUs, find } = deps;
  const recorded = (recording: Recording | undefined, refusal: string): HandlerResponse =>
    recording === undefined
      ? textLine(409, refusal)
      : protobuf(encodeTraceRecording({ events: recording.events, index: recording.index, nowUs: nowUs() }));
  return ({ method, path, header, body, remote }, respond) => {
    if (method !== "POST") return respond(methodNotAllowed("POST"));
    if (header("x-etcd-cluster-id") !== idToHex(clusterId)) return respond(textLine(412, "cluster ID mismatch"));
    if (path === REPORT_PATH) {
      const form = latin1FromBytes(body);
      const report = form === ONLY_STATE ? reporter.state() : reporter.report(form === WITH_HISTORY);
      return respond(protobuf(encodeMemberReport(report)));
    }
    if (path === BEGIN_TRACE_PATH || path === END_TRACE_PATH) {
      const key = latin1FromBytes(body);
      if (!TRACE_KEY.test(key)) return respond(textLine(400, "not the key of a trace"));
      if (path === BEGIN_TRACE_PATH) return respond(recorded(recorder.begin(key), "too many traces are running"));
      return recorder.end(key, (recording) => respond(recorded(recording, "it has restarted during the trace")));
    }
    const called = FORWARDED_PATHS.find((known) => path === INSPECT_PATH + known);
    if (called === undefined) return respond(notFound());
    if (CONFIDENTIAL.has(called) && deps.isLessProtected)
      return respond(textLine(403, `${LESS_PROTECTED} ${CONFIDENTIAL.get(called)}`));
    const credentials: Credentials = { token: header("authorization"), commonName: undefined };
    callLocally(
      find,
      { path: called, request: body, credentials, origin: originOf("peer", remote) },
      ({ code, message }, response) =>
        respond({ status: 200, headers: [[STATUS_HEADER, `${code}`]], body: response ?? message }),
    );
  };
}

/** Serves a unary call as if a client had sent it to this member. */
export function callLocally(
  find: FindMethod,
  { path, request, credentials, origin }: Omit<MemberCall, "memberId">,
  done: (status: Status, response?: Uint8Array) => void,
): void {
  const method = find(path)!;
  try {
    method.definition.decodeRequest(request);
  } catch {
    return done({ code: StatusCode.InvalidArgument, message: "error unmarshalling request" });
  }
  const responses: Uint8Array[] = [];
  const end = (code: StatusCode, message: string): void => done({ code, message }, responses[0]);
  const sink = { message: (bytes: Uint8Array) => void responses.push(bytes), end, queuedBytes: () => 0 };
  const client = { caller: NOBODY, credentials, apiVersion: "unknown", wantsLeader: false, origin };
  new MessageCall(method, sink, { client, maxQueuedBytes: Number.POSITIVE_INFINITY }).take(request);
}
