/** Lists this proxy in the store for as long as it runs: under a lease, which is granted again where it was lost. */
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
import { encodeListing, type ListedProxy, listingKey } from "./listing.ts";
import type { MemberClient } from "./member-client.ts";
import type { Registration } from "./request.ts";

export type RegistrationDeps = { readonly client: MemberClient; readonly logger: StructuredLogger };

const MS = 1_000;
const RETRY_MS = 1_000;
const TIMEOUT_MS = 5_000;
/** The process ends, whether the members hear of it or not. */
const FAREWELL_MS = 2_000;

export class Listing {
  readonly #self: ListedProxy;
  readonly #place: Registration;
  readonly #deps: RegistrationDeps;
  #lease = 0n;
  #isEnded = false;

  constructor(self: ListedProxy, place: Registration, deps: RegistrationDeps) {
    this.#self = self;
    this.#place = place;
    this.#deps = deps;
    void this.#run();
  }

  /** Takes the proxy off the list. */
  async end(): Promise<void> {
    this.#isEnded = true;
    if (this.#lease === 0n) return;
    const request = newLeaseRevokeRequest({ ID: this.#lease });
    await this.#deps.client.ask(LeaseService.leaseRevoke, request, { timeoutMs: FAREWELL_MS }).catch(() => {});
  }

  async #run(): Promise<void> {
    const { logger } = this.#deps;
    while (!this.#isEnded) {
      try {
        await this.#add();
        await this.#keep();
        if (!this.#isEnded) logger.warn("this proxy is no longer listed: its lease is gone; it is listed again");
      } catch (error) {
        logger.warn("cannot list this proxy; it is tried again", { error: messageOf(error) });
        await pause(RETRY_MS, undefined, { ref: false });
      }
    }
  }

  async #add(): Promise<void> {
    const { client, logger } = this.#deps;
    const { prefix, ttlSeconds } = this.#place;
    const grant = newLeaseGrantRequest({ TTL: ttlSeconds });
    const { ID: lease } = await client.ask(LeaseService.leaseGrant, grant, { timeoutMs: TIMEOUT_MS });
    const { address } = this.#self;
    const entry = newPutRequest({ key: listingKey(prefix, address), value: encodeListing(this.#self), lease });
    await client.ask(KVService.put, entry, { timeoutMs: TIMEOUT_MS });
    this.#lease = lease;
    logger.info("registered session with lease", { addr: address, "lease-ttl": ttlSeconds });
  }

  /** Returns once the lease is gone. */
  async #keep(): Promise<void> {
    const { client } = this.#deps;
    const request = newLeaseKeepAliveRequest({ ID: this.#lease });
    const everyMs = (this.#place.ttlSeconds * MS) / 3;
    while (!this.#isEnded) {
      await pause(everyMs, undefined, { ref: false });
      // Whoever cannot ask does not know: the next answer tells.
      const answer = await client.askStream(LeaseService.leaseKeepAlive, request, TIMEOUT_MS).catch(() => undefined);
      if (answer !== undefined && answer.TTL <= 0) return;
    }
  }
}
