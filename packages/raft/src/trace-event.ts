/**
 * The event schema of the TLA+ trace specification of etcd-io/raft. The application writes each event as one line,
 * `{"tag":"trace","event":{...}}`. state-trace.ts emits the events.
 */

/** One event. Ids are decimal strings. */
export type TraceEvent = {
  readonly name: string;
  readonly nid: string;
  readonly state: { readonly term: number; readonly vote: string; readonly commit: number };
  readonly role: string;
  readonly log: number;
  readonly conf: readonly [readonly string[], readonly string[]];
  readonly msg?: TraceMessage;
  readonly prop?: TraceProposal;
};

export type TraceMessage = {
  readonly type: string;
  readonly term: number;
  readonly from: string;
  readonly to: string;
  readonly entries: number;
  readonly logTerm: number;
  readonly index: number;
  readonly commit: number;
  readonly vote: string;
  readonly reject: boolean;
  readonly rejectHint: number;
};

export type TraceProposal = {
  readonly cc: {
    readonly changes?: readonly { readonly nid: string; readonly action: string }[];
    readonly newconf?: readonly string[];
  };
};

/** Receives trace events. */
export interface TraceLogger {
  traceEvent(event: TraceEvent): void;
}
