/** In-memory services with a client, for tests of services. */

import { NOBODY } from "@quorate/host";
import type { Method } from "@quorate/proto";
import { type Client, NO_CREDENTIALS } from "../call/call.ts";
import type { Status } from "../call/statuses.ts";
import type { AccountUsers } from "../call-record/ports.ts";
import type { EtcdServer } from "../etcd-server.ts";
import { MethodRegistry } from "../gates/method-registry.ts";
import { LoadCounters } from "../load/load-counters.ts";
import { LabCall } from "./lab-call.ts";

const CLIENT: Client = { caller: NOBODY, credentials: NO_CREDENTIALS, apiVersion: "unknown", wantsLeader: false };

/** What a lab needs of a test's context. */
export type TestHooks = { after(hook: () => void): void };

type Service = { register(registry: MethodRegistry): void };

export class ServiceLab {
  readonly registry: MethodRegistry;
  /** The load counters. The gates update them as in a real member, unless the constructor's `users` has its own. */
  readonly load: LoadCounters;
  readonly #open = new Set<Pick<LabCall<unknown, unknown>, "cancel">>();

  /** All open calls are cancelled at the end of the test. */
  constructor(t: TestHooks, server: EtcdServer, services: readonly Service[], users?: AccountUsers) {
    this.load = new LoadCounters(server);
    this.registry = new MethodRegistry(server, undefined, { load: this.load, ...users });
    for (const service of services) service.register(this.registry);
    t.after(() => this.close());
  }

  /** The client leaves: its calls are cancelled. */
  close(): void {
    for (const call of this.#open) call.cancel();
  }

  /** A unary call with any outcome. */
  async call<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    client?: Partial<Client>,
  ): Promise<{ readonly status: Status; readonly response: Res | undefined }> {
    const call = this.send(method, request, client);
    const status = await call.ended;
    return { status, response: call.messages[0] };
  }

  /** A call that must succeed. */
  async ok<Req, Res>(method: Method<Req, Res>, request: Req): Promise<Res> {
    const { status, response } = await this.call(method, request);
    if (response === undefined) throw new Error(`${method.path}: ${status.code} ${status.message}`);
    return response;
  }

  /** Makes a call that is expected to fail, and returns its status code and message as one string. */
  async failure<Req, Res>(method: Method<Req, Res>, request: Req, client?: Partial<Client>): Promise<string> {
    const { status } = await this.call(method, request, client);
    return `${status.code} ${status.message}`;
  }

  /** Opens a call, and writes its first request. */
  send<Req, Res>(method: Method<Req, Res>, request: Req, client?: Partial<Client>): LabCall<Req, Res> {
    const call = this.stream(method, client);
    call.write(request);
    return call;
  }

  stream<Req, Res>(method: Method<Req, Res>, client: Partial<Client> = {}): LabCall<Req, Res> {
    const served = this.registry.find(method.path);
    if (served === undefined) throw new Error(`${method.path} is not served`);
    const call = new LabCall(method, served, { ...CLIENT, ...client });
    this.#open.add(call);
    void call.ended.then(() => this.#open.delete(call));
    return call;
  }
}
