/** /health and /proxy/health: whether clients get answers through the proxy. */
import { messageOf } from "@quorate/base";
import { healthAnswer } from "@quorate/fronts";
import { StatusCode } from "@quorate/grpc";
import { getOnly, type Handler } from "@quorate/http";
import { KVService, newRangeRequest, newWatchCreateRequest, newWatchRequest, WatchService } from "@quorate/proto";
import { CallFailed, type MemberClient } from "./member-client.ts";

const READ_MS = 1_000;
const WATCH_MS = 3_000;

/** A read. @param key any one that clients may ask for. */
export function readHealth(client: MemberClient, key: Uint8Array): Handler {
  return answering(() => readFault(client, key));
}

/** A read, and a watcher. */
export function fullHealth(client: MemberClient, key: Uint8Array): Handler {
  return answering(async () => (await readFault(client, key)) || (await watchFault(client, key)));
}

function answering(findFault: () => Promise<string>): Handler {
  return getOnly((_request, respond) => void findFault().then((fault) => respond(healthAnswer(fault))));
}

/** "" where there is none, as the next. */
async function readFault(client: MemberClient, key: Uint8Array): Promise<string> {
  try {
    await client.ask(KVService.range, newRangeRequest({ key }), { timeoutMs: READ_MS });
    return "";
  } catch (error) {
    const isRefused = error instanceof CallFailed && error.detail.status === StatusCode.PermissionDenied;
    return isRefused ? "" : `GET ERROR:${messageOf(error)}`;
  }
}

async function watchFault(client: MemberClient, key: Uint8Array): Promise<string> {
  const value = newWatchCreateRequest({ key });
  const request = newWatchRequest({ requestUnion: { kind: "createRequest", value } });
  try {
    await client.askStream(WatchService.watch, request, WATCH_MS);
    return "";
  } catch {
    return "WATCH TIMEOUT";
  }
}
