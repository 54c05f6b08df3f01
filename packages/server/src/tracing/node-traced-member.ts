/** A member that tells what its requests wait for: for the log, from a proposal to its result, and for the read index. */
import type { Confirmed, Settled } from "@quorate/api";
import type { Caller } from "@quorate/host";
import type { InternalRaftRequestBody } from "@quorate/proto";
import type { Tracer } from "@quorate/telemetry";
import { MemberServer, type MemberServerDeps, type MemberServerOptions } from "../member/node-member-server.ts";
import type { OpenedMember } from "../member/node-open-member.ts";

type Settle = (settled: Settled) => void;

/** A member that records spans for proposals and for read indexes. */
export class TracedMember extends MemberServer {
  readonly #tracer: Tracer;

  constructor(options: MemberServerOptions, opened: OpenedMember, deps: MemberServerDeps, tracer: Tracer) {
    super(options, opened, deps);
    this.#tracer = tracer;
  }

  override propose(caller: Caller, body: InternalRaftRequestBody, settle: Settle): void {
    super.propose(caller, body, this.#proposed(settle));
  }

  override proposePut(caller: Caller, request: Uint8Array, settle: Settle): void {
    super.proposePut(caller, request, this.#proposed(settle));
  }

  override proposeTxn(caller: Caller, request: Uint8Array, settle: Settle): void {
    super.proposeTxn(caller, request, this.#proposed(settle));
  }

  override confirmRead(confirmed: Confirmed): void {
    super.confirmRead(this.#tracer.waiting("read index", confirmed, (code) => code));
  }

  #proposed(settle: Settle): Settle {
    return this.#tracer.waiting("propose", settle, (settled) => (settled.kind === "failed" ? settled.code : undefined));
  }
}
