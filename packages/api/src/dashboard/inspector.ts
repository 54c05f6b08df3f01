/** What the Dashboard service needs from the process: reports, traces, and calls on other members. */
import type { Caller } from "@quorate/host";
import type { ClusterReport, WriteTrace } from "@quorate/proto";
import type { Credentials } from "../call/call.ts";
import type { Status } from "../call/statuses.ts";
import type { Origin } from "../call-record/account.ts";

export type Outcome<T> = { readonly value: T } | { readonly failure: Status };

/** A unary call of the Maintenance service. The member that serves it checks the credentials again. */
export type MemberCall = {
  readonly memberId: bigint;
  readonly path: string;
  readonly request: Uint8Array;
  readonly credentials: Credentials;
  /** The call's origin, as seen by the member that serves it. */
  readonly origin?: Origin | undefined;
};

export interface Inspector {
  /** Whether the dashboard's actions that change the cluster are refused. */
  readonly isReadOnly: boolean;
  report(done: (outcome: Outcome<ClusterReport>) => void, withHistory?: boolean): void;
  traceWrite(caller: Caller, done: (outcome: Outcome<WriteTrace>) => void): void;
  callMember(call: MemberCall, done: (status: Status) => void): void;
}
