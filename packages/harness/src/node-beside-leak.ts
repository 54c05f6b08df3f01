/** A client that behaves well while another one leaks. */
import { KVService, WatchService } from "@quorate/proto";
import { LabClient } from "./lab-client.ts";
import { LEAK_PREFIX } from "./node-leak.ts";
import { put, watchPrefix } from "./requests.ts";

const VALUE = "v".repeat(2_000);
const KEYS = 100;

/**
 * Opens a new connection and a new watch, and waits for the event of a put. The leaked watches get that event too.
 * @throws if anything is refused.
 */
export function workBesideLeak(port: number, round: number): Promise<void> {
  return LabClient.with(port, async (client) => {
    const watch = client.stream(WatchService.watch);
    watch.call.write(watchPrefix(LEAK_PREFIX));
    const [created] = await watch.until(1);
    if (created?.canceled !== false) throw new Error(`a new watch was refused: ${created?.cancelReason}`);
    await client.ok(KVService.put, put(`${LEAK_PREFIX}${round % KEYS}`, VALUE));
    await watch.until(2);
  });
}
