/**
 * Watchers that are frozen for a while, like processes in a debugger or on a closed laptop: stops them, keeps writing,
 * and resumes them. clientv3 counts its own events; `etcdctl watch` is started here.
 */
import { setTimeout as after } from "node:timers/promises";
import { LabClient } from "@quorate/harness";
import { encodeUtf8, KVService, newPutRequest } from "@quorate/proto";
import { startCommand, until } from "@quorate/testkit";
import type { Part } from "../../common/part.ts";
import type { System } from "../../common/system.ts";
import type { Asked } from "./program.ts";

/** Longer than the ping timeouts of servers and clients. */
const SECONDS = 40;
/** In total more than a connection's buffers hold. */
const PUTS_A_SECOND = 80;
const PUT = newPutRequest({ key: encodeUtf8("frozen"), value: new Uint8Array(10_000).fill("v".charCodeAt(0)) });
/** Occurs once in what etcdctl prints for an event. */
const CAPITAL_P = "P".charCodeAt(0);
const ALL_WITHIN_MS = 60_000;

/** @throws if `etcdctl watch` does not print every event. */
export function freeze({ reference }: Part, { port, endpoints }: System, { child }: Asked): Promise<void> {
  return LabClient.with(port, async (client) => {
    const { header } = await client.ok(KVService.put, PUT);
    const args = [`--endpoints=${endpoints}`, "watch", "frozen", `--rev=${header?.revision ?? 0}`];
    const etcdctl = startCommand(reference.etcdctl, args, { timeoutMs: 0 }).child;
    let events = 0;
    etcdctl.stdout?.on("data", (chunk: Uint8Array) => {
      for (const byte of chunk) if (byte === CAPITAL_P) events++;
    });
    const printed = (count: number): Promise<void> =>
      until(
        () => events >= count,
        () => `${count} events of etcdctl watch; it printed ${events}`,
        ALL_WITHIN_MS,
      );
    await printed(1);
    for (const watcher of [child, etcdctl]) watcher.kill("SIGSTOP");
    for (let second = 0; second < SECONDS; second++) {
      const pause = after(1_000);
      for (let i = 0; i < PUTS_A_SECOND; i++) await client.ok(KVService.put, PUT);
      await pause;
    }
    for (const watcher of [child, etcdctl]) watcher.kill("SIGCONT");
    await printed(1 + SECONDS * PUTS_A_SECOND);
    etcdctl.kill("SIGKILL");
  });
}
