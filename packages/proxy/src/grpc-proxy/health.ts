/**
 * Serves /health and /proxy/health, which check that requests through the proxy succeed.
 *
 * The proxy has no credentials, so its checks get an auth error if auth is enabled. That error counts as healthy,
 * because it shows that the member has a leader. A member without a leader refuses the request before it checks auth.
 */

import {
  attempt,
  type ClientCore,
  type ClientError,
  delay,
  type Operation,
  operationOf,
  perform,
  race,
  type Task,
} from "@quorate/client";
import { healthResponse } from "@quorate/fronts";
import { getOnly, type Handler } from "@quorate/http";
import { KVService, newRangeRequest, newWatchCreateRequest } from "@quorate/proto";
import { withRoundTrips } from "./distance.ts";

/** Attempts are short, so that there is time to try another member if the first is frozen or cut off. */
const READ = { timeoutMs: 2_000, attemptMs: 600 };
const WATCH_MS = 3_000;

/** Checks a read of `key`, which can be any key in the clients' namespace. */
export function readHealth(client: ClientCore, key: Uint8Array): Handler {
  return healthHandler(() => readError(client, key));
}

/** Checks a read and a watch. */
export function fullHealth(client: ClientCore, key: Uint8Array): Handler {
  return healthHandler(function* () {
    return (yield* readError(client, key)) || (yield* watchError(client, key));
  });
}

function healthHandler(check: () => Task<string>): Handler {
  return getOnly((_request, respond) => {
    operationOf(check())((result) =>
      respond(healthResponse(result.error === undefined ? result.value : result.error.message)),
    );
  });
}

/** Tries a read. Returns the error message, or "" if the cluster is healthy. */
function* readError(client: ClientCore, key: Uint8Array): Task<string> {
  const options = { ...READ, timeoutMs: withRoundTrips(READ.timeoutMs, client.pool) };
  const { error } = yield* attempt(client.call(KVService.range, newRangeRequest({ key }), options));
  return error === undefined || isAuthError(error) ? "" : `GET ERROR:${error.message}`;
}

function* watchError(client: ClientCore, key: Uint8Array): Task<string> {
  const created: Operation<boolean | undefined> = (done) => {
    const watch = client.watch(newWatchCreateRequest({ key }), {
      onConnected: () => {
        watch.close();
        done({ value: true });
      },
      onEvents: () => {},
      onError: (error) => done({ value: isAuthError(error) }),
    });
    return () => watch.close();
  };
  const timeout = delay(client.host, withRoundTrips(WATCH_MS, client.pool));
  return (yield* perform(race(created, timeout))) === true ? "" : "WATCH TIMEOUT";
}

function isAuthError({ code }: ClientError): boolean {
  return code === "Unauthenticated" || code === "PermissionDenied";
}
