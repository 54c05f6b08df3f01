/**
 * Serves /health and /proxy/health, which check that requests through the proxy succeed.
 *
 * The proxy has no credentials, so its read gets an auth error if auth is enabled. That error counts as healthy,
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
import { encodeUtf8, KVService, newRangeRequest, newWatchCreateRequest } from "@quorate/proto";
import { isAuthError } from "./caller.ts";
import { withRoundTrips } from "./distance.ts";

/** Attempts are short, so that there is time to try another member if the first is frozen or cut off. */
const READ = { timeoutMs: 2_000, attemptMs: 600 };
const WATCH_MS = 3_000;
/** Members neither limit a read of this key nor log its denial. So it gets no namespace, and its value is discarded. */
const KEY = encodeUtf8("health");

/** Checks a read. */
export function readHealth(client: ClientCore): Handler {
  return healthHandler(function* () {
    return reasonOf(yield* readError(client));
  });
}

/** Checks a read and a watch. After a denied read, the watch would be denied too, and the member would log that. */
export function fullHealth(client: ClientCore): Handler {
  return healthHandler(function* () {
    const error = yield* readError(client);
    return error === undefined ? yield* watchError(client) : reasonOf(error);
  });
}

function healthHandler(check: () => Task<string>): Handler {
  return getOnly((_request, respond) => {
    operationOf(check())((result) =>
      respond(healthResponse(result.error === undefined ? result.value : result.error.message)),
    );
  });
}

function* readError(client: ClientCore): Task<ClientError | undefined> {
  const options = { ...READ, timeoutMs: withRoundTrips(READ.timeoutMs, client.pool) };
  const { error } = yield* attempt(client.call(KVService.range, newRangeRequest({ key: KEY }), options));
  return error;
}

/** Returns "" if the outcome of a read shows that the cluster is healthy. */
function reasonOf(error: ClientError | undefined): string {
  return error === undefined || isAuthError(error) ? "" : `GET ERROR:${error.message}`;
}

function* watchError(client: ClientCore): Task<string> {
  const created: Operation<boolean | undefined> = (done) => {
    const watch = client.watch(newWatchCreateRequest({ key: KEY }), {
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
