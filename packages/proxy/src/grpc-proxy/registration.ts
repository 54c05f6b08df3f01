/** Registers this proxy in the store while it runs, under a lease that is granted again if it is lost. */
import {
  attempt,
  ClientError,
  delay,
  grantLease,
  ignore,
  LeaseSession,
  operationOf,
  perform,
  promiseOf,
  type Rpc,
  type Task,
} from "@quorate/client";
import { KVService, newPutRequest } from "@quorate/proto";
import type { StructuredLogger } from "@quorate/telemetry";
import { encodeRegistration, type RegisteredProxy, registrationKey } from "./member-list.ts";
import type { Registration } from "./request.ts";

export type RegistrationDeps = { readonly client: Rpc; readonly logger: StructuredLogger };

const RETRY_MS = 1_000;
/** The process exits after this time even if its lease could not be revoked. */
const DEREGISTER_TIMEOUT_MS = 2_000;
const ENDED = new ClientError("Closed", "the registration has ended");

/** Returns a function that deregisters the proxy. */
export function register(
  self: RegisteredProxy,
  { prefix, ttlSeconds }: Registration,
  { client, logger }: RegistrationDeps,
): () => Promise<void> {
  let session: LeaseSession | undefined;

  function* registerUntilLost(): Task<void> {
    session = new LeaseSession(client, yield* grantLease(client, ttlSeconds));
    const entry = { key: registrationKey(prefix, self.address), value: encodeRegistration(self), lease: session.id };
    yield* perform(client.call(KVService.put, newPutRequest(entry), { isIdempotent: true }));
    logger.info("registered session with lease", { addr: self.address, "lease-ttl": ttlSeconds });
    yield* attempt(session.ended);
    logger.warn("the proxy's lease has expired; registering again");
  }

  function* run(): Task<never> {
    for (;;) {
      const { error } = yield* attempt(operationOf(registerUntilLost()));
      if (error === undefined) continue;
      session?.stop(error);
      logger.warn("cannot register the proxy; retrying", { error: error.message });
      yield* perform(delay(client.host, RETRY_MS));
    }
  }

  const cancel = operationOf(run())(ignore);
  return async () => {
    cancel();
    if (session !== undefined) await promiseOf(operationOf(session.close(ENDED, DEREGISTER_TIMEOUT_MS)));
  };
}
