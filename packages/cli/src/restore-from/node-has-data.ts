/** Sends an empty member's request to the backup's process. `control/src/restore/has-data.ts` judges the response. */
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { messageOf } from "@quorate/base";
import { HAS_DATA_PATH, whyNotEmpty } from "@quorate/control";
import { lookup } from "@quorate/tls";

const TIMEOUT_MS = 30_000;
const MAX_CHARACTERS = 4_096;

/** @throws unless the process at this URL allows an empty cluster. */
export async function confirmNoBackup(url: string, stop: AbortSignal): Promise<undefined> {
  const { status, body } = await ask(url, stop).catch((cause: unknown) => {
    const advice =
      "start it, because only it can tell whether there is data; to start without asking, set --restore-from=";
    throw new Error(`its process at ${url} does not respond (${messageOf(cause)}): ${advice}`, { cause });
  });
  const reason = whyNotEmpty(status, body);
  if (reason !== undefined) throw new Error(reason);
}

async function ask(url: string, stop: AbortSignal): Promise<{ readonly status: number; readonly body: string }> {
  const signal = AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)]);
  const request = get(new URL(HAS_DATA_PATH, url), { agent: false, lookup, signal });
  // An error after the response has begun also ends the loop below, which reports it.
  request.on("error", () => {});
  const [response] = (await once(request, "response")) as [IncomingMessage];
  let body = "";
  for await (const chunk of response.setEncoding("utf8")) {
    body += chunk;
    if (body.length > MAX_CHARACTERS) break;
  }
  return { status: response.statusCode ?? 0, body };
}
