/**
 * Implements the Dashboard service. A member gathers data from its peers for that service, so this file also sets up
 * the peer port's handler for such requests.
 */
import {
  type AskLoad,
  type AskWarnings,
  type Inspector,
  isLearner,
  isReplica,
  type MemberCall,
  newHeader,
  type Outcome,
  type Status,
} from "@quorate/api";
import { decodeUtf8, idToHex, messageOf, StatusCode } from "@quorate/base";
import type { PeerReply } from "@quorate/control";
import { INSPECT_PATH } from "@quorate/fronts";
import type { Caller } from "@quorate/host";
import type { Handler } from "@quorate/http";
import type { ClusterMember } from "@quorate/machine";
import {
  type ClusterReport,
  Contact,
  decodeMemberReport,
  encodeUtf8,
  type MemberReport,
  newReportedMember,
  type ReportedMember,
  type WriteTrace,
} from "@quorate/proto";
import { TraceRecorder } from "../write-trace/trace-recorder.ts";
import { traceWrite } from "../write-trace/write-tracer.ts";
import { loadAsker, warningsAsker } from "./forwarded-reports.ts";
import { InspectedPeers, type PeerResult, type PeersDeps } from "./inspected-peers.ts";
import { MemberReporter, type ReporterDeps } from "./member-reporter.ts";
import {
  callLocally,
  type FindMethod,
  ONLY_STATE,
  peerEndpoints,
  REPORT_PATH,
  STATUS_HEADER,
  WITH_HISTORY,
} from "./peer-endpoints.ts";
import { anyPeerAcceptsWrites } from "./peer-writes.ts";
import type { InspectedMember } from "./ports.ts";

const REPORT_TIMEOUT_MS = 1_000;
/** The timeout for a call that is forwarded to another member. It is long enough to defragment a large backend. */
const CALL_TIMEOUT_MS = 3_600_000;
const MICROS_PER_MS = 1_000;

export type InspectorDeps = ReporterDeps &
  PeersDeps & {
    readonly isReadOnly: boolean;
    readonly isPeerPortLessProtected: boolean;
    readonly find: FindMethod;
    readonly wallMs: () => number;
  };

export class MemberInspector implements Inspector {
  readonly isReadOnly: boolean;
  readonly reporter: MemberReporter;
  readonly recorder: TraceRecorder;
  readonly peerHandler: Handler;
  readonly askLoad: AskLoad;
  readonly askWarnings: AskWarnings;
  readonly #server: InspectedMember;
  readonly #deps: InspectorDeps;
  readonly #peers: InspectedPeers;
  readonly #nowUs = (): number => Math.round(this.#server.now() * MICROS_PER_MS);
  /**
   * The reports being gathered, keyed by `withHistory`. Concurrent calls share a report, so that more open dashboards
   * do not cause more requests to peers.
   */
  readonly #gathering = new Map<boolean, Promise<Outcome<ClusterReport>>>();
  #askingForWrites: Promise<boolean> | undefined = undefined;

  constructor(server: InspectedMember, deps: InspectorDeps) {
    const nowUs = this.#nowUs;
    const connectedPeers = (): bigint[] =>
      [...server.machine.parts.cluster.members.keys()].filter(
        (id) => id !== server.memberId && server.activeSince(id) !== undefined,
      );
    this.#server = server;
    this.#deps = deps;
    this.#peers = new InspectedPeers(server, deps);
    this.isReadOnly = deps.isReadOnly;
    this.reporter = new MemberReporter(server, deps);
    this.recorder = new TraceRecorder({ nowUs, timers: server.timers, raft: () => server.raft, connectedPeers });
    this.askLoad = loadAsker(server, deps);
    this.askWarnings = warningsAsker(server, deps);
    this.peerHandler = peerEndpoints({
      clusterId: server.clusterId,
      reporter: this.reporter,
      recorder: this.recorder,
      nowUs,
      find: deps.find,
      isLessProtected: deps.isPeerPortLessProtected,
    });
  }

  report(done: (outcome: Outcome<ClusterReport>) => void, withHistory = false): void {
    const gathering =
      this.#gathering.get(withHistory) ??
      this.#gather(withHistory)
        .then((value) => ({ value }), failed)
        .finally(() => this.#gathering.delete(withHistory));
    this.#gathering.set(withHistory, gathering);
    void gathering.then(done);
  }

  /** Returns this member's state and health for the `status` command, without load figures or log entries. */
  ownState(): ReportedMember {
    const server = this.#server;
    const roles = { isLearner: isLearner(server), isReplica: isReplica(server) };
    return newReportedMember({ ID: server.memberId, ...roles, version: server.version, report: this.reporter.state() });
  }

  /** Finds out whether any other voter accepts writes. Concurrent calls share one round of requests. */
  peerAcceptsWrites(done: (accepts: boolean) => void): void {
    this.#askingForWrites ??= anyPeerAcceptsWrites(this.#server, this.#peers).finally(() => {
      this.#askingForWrites = undefined;
    });
    void this.#askingForWrites.then(done);
  }

  traceWrite(caller: Caller, done: (outcome: Outcome<WriteTrace>) => void): void {
    const deps = { server: this.#server, peers: this.#peers, recorder: this.recorder, nowUs: this.#nowUs };
    void traceWrite(deps, caller).catch(failed).then(done);
  }

  callMember(call: MemberCall, done: (status: Status) => void): void {
    if (call.memberId === this.#server.memberId) callLocally(this.#deps.find, call, done);
    else void this.#callPeer(call).catch(unknownStatus).then(done);
  }

  async #callPeer({ memberId, path, request, credentials: { token } }: MemberCall): Promise<Status> {
    const result = await this.#peers.ask(memberId, {
      path: INSPECT_PATH + path,
      headers: token === undefined ? {} : { authorization: token },
      body: request,
      timeoutMs: CALL_TIMEOUT_MS,
      decode: statusIn,
    });
    if ("value" in result) return result.value;
    const name = this.#server.machine.parts.cluster.members.get(memberId)?.name || idToHex(memberId);
    const remedy = result.contact === Contact.UNREACHABLE ? "" : "; use the command line";
    const message = `quorate: cannot pass the request on to ${name}: ${result.error}${remedy}`;
    return { code: StatusCode.FailedPrecondition, message };
  }

  async #gather(withHistory: boolean): Promise<ClusterReport> {
    const server = this.#server;
    const members = await Promise.all(this.#peers.members().map((member) => this.#reportOf(member, withHistory)));
    const { store, alarms, cluster } = server.machine.parts;
    return {
      header: newHeader(server, store.currentRev),
      members,
      alarms: [...alarms.list()],
      clusterVersion: cluster.version ?? "",
      nowMs: this.#deps.wallMs(),
    };
  }

  /**
   * Requests a peer's full report. If that fails, requests a short report with only the peer's state. A short response
   * may still get through on a network that loses large packets.
   */
  async #askForReport(id: bigint, withHistory: boolean): Promise<PeerResult<MemberReport>> {
    const ask = (form: string): Promise<PeerResult<MemberReport>> =>
      this.#peers.ask(id, {
        path: REPORT_PATH,
        body: encodeUtf8(form),
        timeoutMs: REPORT_TIMEOUT_MS,
        decode: ({ body }) => decodeMemberReport(body),
      });
    const result = await ask(withHistory ? WITH_HISTORY : "");
    return "error" in result && result.contact === Contact.UNREACHABLE ? ask(ONLY_STATE) : result;
  }

  async #reportOf(member: ClusterMember, withHistory: boolean): Promise<ReportedMember> {
    const { id, name, peerUrls, clientUrls, isLearner, isReplica = false } = member;
    const listed = { ID: id, name, peerURLs: [...peerUrls], clientURLs: [...clientUrls], isLearner, isReplica };
    const result =
      id === this.#server.memberId
        ? { value: this.reporter.report(withHistory) }
        : await this.#askForReport(id, withHistory);
    const reported =
      "error" in result
        ? { ...result, report: undefined }
        : { contact: Contact.REPORTING, error: "", version: result.value.version, report: result.value };
    return { ...listed, ...reported, isRepairing: this.#peers.isRepairing(member, reported.contact) };
  }
}

function statusIn({ headers, body }: PeerReply): Status {
  const code = Object.values(StatusCode).find((known) => `${known}` === headers[STATUS_HEADER]) ?? StatusCode.Unknown;
  return { code, message: decodeUtf8(body) ?? "" };
}

function failed(error: unknown): Outcome<never> {
  return { failure: unknownStatus(error) };
}

function unknownStatus(error: unknown): Status {
  return { code: StatusCode.Unknown, message: messageOf(error) };
}
