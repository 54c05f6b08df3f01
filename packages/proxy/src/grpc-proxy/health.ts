/** /health and /proxy/health: whether requests through the proxy succeed. */
import { messageOf } from "@quorate/base";
import { healthResponse } from "@quorate/fronts";
import { StatusCode } from "@quorate/grpc";
import { getOnly, type Handler } from "@quorate/http";
import { KVService, newRangeRequest, newWatchCreateRequest, newWatchRequest, WatchService } from "@quorate/proto";
import { CallFailed, type MemberClient } from "./member-client.ts";

const READ_MS = 1_000;
const WATCH_MS = 3_000;

/** Checks a read of `key`, which can be any key in the clients' namespace. */
export function readHealth(client: MemberClient, key: Uint8Array): Handler {
  return healthHandler(() => readError(client, key));
}

/** Checks a read and a watch. */
export function fullHealth(client: MemberClient, key: Uint8Array): Handler {
  return healthHandler(async () => (await readError(client, key)) || (await watchError(client, key)));
}

function healthHandler(check: () => Promise<string>): Handler {
  return getOnly((_request, respond) => void check().then((error) => respond(healthResponse(error))));
}

/** Returns the error, or "" if healthy. So does `watchError`. */
async function readError(client: MemberClient, key: Uint8Array): Promise<string> {
  try {
    await client.call(KVService.range, newRangeRequest({ key }), { timeoutMs: READ_MS });
    return "";
  } catch (error) {
    const isRefused = error instanceof CallFailed && error.detail.status === StatusCode.PermissionDenied;
    return isRefused ? "" : `GET ERROR:${messageOf(error)}`;
  }
}

async function watchError(client: MemberClient, key: Uint8Array): Promise<string> {
  const value = newWatchCreateRequest({ key });
  const request = newWatchRequest({ requestUnion: { kind: "createRequest", value } });
  try {
    await client.firstResponse(WatchService.watch, request, WATCH_MS);
    return "";
  } catch {
    return "WATCH TIMEOUT";
  }
}
