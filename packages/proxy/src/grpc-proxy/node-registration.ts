/** Registers this proxy in the store while it runs, under a lease that is granted again if it is lost. */
import { setTimeout as pause } from "node:timers/promises";
import { messageOf } from "@quorate/base";
import {
  KVService,
  LeaseService,
  newLeaseGrantRequest,
  newLeaseKeepAliveRequest,
  newLeaseRevokeRequest,
  newPutRequest,
} from "@quorate/proto";
import type { StructuredLogger } from "@quorate/telemetry";
import type { MemberClient } from "./member-client.ts";
import { encodeRegistration, type RegisteredProxy, registrationKey } from "./member-list.ts";
import type { Registration } from "./request.ts";

export type RegistrationDeps = { readonly client: MemberClient; readonly logger: StructuredLogger };

const MS = 1_000;
const RETRY_MS = 1_000;
const TIMEOUT_MS = 5_000;
/** The process exits after this time even if its lease could not be revoked. */
const DEREGISTER_TIMEOUT_MS = 2_000;

export class Registrar {
  readonly #self: RegisteredProxy;
  readonly #registration: Registration;
  readonly #deps: RegistrationDeps;
  #lease = 0n;
  #isEnded = false;

  constructor(self: RegisteredProxy, registration: Registration, deps: RegistrationDeps) {
    this.#self = self;
    this.#registration = registration;
    this.#deps = deps;
    void this.#run();
  }

  /** Deregisters the proxy. */
  async end(): Promise<void> {
    this.#isEnded = true;
    if (this.#lease === 0n) return;
    const request = newLeaseRevokeRequest({ ID: this.#lease });
    await this.#deps.client
      .call(LeaseService.leaseRevoke, request, { timeoutMs: DEREGISTER_TIMEOUT_MS })
      .catch(() => {});
  }

  async #run(): Promise<void> {
    const { logger } = this.#deps;
    while (!this.#isEnded) {
      try {
        await this.#add();
        await this.#keep();
        if (!this.#isEnded) logger.warn("the proxy's lease has expired; registering again");
      } catch (error) {
        logger.warn("cannot register the proxy; retrying", { error: messageOf(error) });
        await pause(RETRY_MS, undefined, { ref: false });
      }
    }
  }

  async #add(): Promise<void> {
    const { client, logger } = this.#deps;
    const { prefix, ttlSeconds } = this.#registration;
    const grant = newLeaseGrantRequest({ TTL: ttlSeconds });
    const { ID: lease } = await client.call(LeaseService.leaseGrant, grant, { timeoutMs: TIMEOUT_MS });
    const { address } = this.#self;
    const entry = newPutRequest({
      key: registrationKey(prefix, address),
      value: encodeRegistration(this.#self),
      lease,
    });
    await client.call(KVService.put, entry, { timeoutMs: TIMEOUT_MS });
    this.#lease = lease;
    logger.info("registered session with lease", { addr: address, "lease-ttl": ttlSeconds });
  }

  /** Returns once the lease is gone. */
  async #keep(): Promise<void> {
    const { client } = this.#deps;
    const request = newLeaseKeepAliveRequest({ ID: this.#lease });
    const everyMs = (this.#registration.ttlSeconds * MS) / 3;
    while (!this.#isEnded) {
      await pause(everyMs, undefined, { ref: false });
      // A failed keep-alive says nothing about the lease; the next response will.
      const answer = await client
        .firstResponse(LeaseService.leaseKeepAlive, request, TIMEOUT_MS)
        .catch(() => undefined);
      if (answer !== undefined && answer.TTL <= 0) return;
    }
  }
}
