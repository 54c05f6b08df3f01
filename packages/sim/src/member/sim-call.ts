/** A call that the simulated network carries to a process. */
import { type CallSink, type Client, MessageCall, type ServedMethod } from "@quorate/api";
import type { CallHeaders } from "@quorate/client";
import { type Caller, NOBODY } from "@quorate/host";
import type { Requester } from "@quorate/machine";

/** The threshold of backpressure. It is low, so that services often have to wait. */
const MAX_QUEUED_BYTES = 1_024;

/** The caller of one call. It collects the ids of the call's proposals, for the checkers. */
export type SimCaller = Caller & { readonly proposals: bigint[] };

export function isSimCaller(caller: Caller): caller is SimCaller {
  return "proposals" in caller;
}

export class SimCall extends MessageCall {
  readonly #proposals: bigint[];

  /** A client without a token has root's certificate. */
  constructor(method: ServedMethod, sink: CallSink, proposals: bigint[], { token, requiresLeader }: CallHeaders) {
    const credentials = { token, commonName: token === undefined ? "root" : undefined };
    const caller: SimCaller = { ...NOBODY, proposals };
    super(method, sink, {
      client: { caller, credentials, apiVersion: "unknown", wantsLeader: requiresLeader },
      maxQueuedBytes: MAX_QUEUED_BYTES,
    });
    this.#proposals = proposals;
  }

  override get client(): Client {
    return super.client;
  }

  /** The gate has identified the caller. Its auth revision may still change while the call waits. */
  override set client(client: Client) {
    const identified: Requester = client.caller;
    const { user, passwordStamp } = identified;
    const caller: SimCaller = {
      user,
      ...(passwordStamp === undefined ? {} : { passwordStamp }),
      get authRevision() {
        return identified.authRevision;
      },
      proposals: this.#proposals,
    };
    super.client = { ...client, caller };
  }
}
