/** Fetches the members' load reports. Other views import this file on demand, because its codecs are large. */
import type { Client } from "@quorate/client";
import { type LoadResponse, LoadService } from "@quorate/proto";

const TIMEOUT_MS = 5_000;

export function fetchLoads(client: Client, limit: number, signal: AbortSignal): Promise<LoadResponse> {
  return client.call(LoadService.report, { cluster: true, limit }, { signal, timeoutMs: TIMEOUT_MS });
}
