/**
 * Watchers that are frozen for a while, like processes in a debugger or on a closed laptop: stops them, keeps writing,
 * and resumes them. clientv3 counts its own events; `etcdctl watch` is started here.
 */
import { setTimeout as after } from "node:timers/promises";
import { LabClient } from "@quorate/harness";
import { encodeUtf8, KVService, newPutRequest } from "@quorate/proto";
import { start } from "../../common/children.ts";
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
export async function freeze({ reference }: Part, system: System, { child }: Asked): Promise<void> {
  const client = new LabClient(system.places[0]?.clientPort ?? 0);
  try {
    const { header } = await client.ok(KVService.put, PUT);
    const etcdctl = new EventCount(reference.etcdctl, system, header?.revision ?? 0);
    await etcdctl.reaches(1);
    for (const watcher of [child, etcdctl.child]) watcher.kill("SIGSTOP");
    for (let second = 0; second < SECONDS; second++) {
      const pause = after(1_000);
      for (let i = 0; i < PUTS_A_SECOND; i++) await client.ok(KVService.put, PUT);
      await pause;
    }
    for (const watcher of [child, etcdctl.child]) watcher.kill("SIGCONT");
    await etcdctl.reaches(1 + SECONDS * PUTS_A_SECOND);
    etcdctl.child.kill("SIGKILL");
  } finally {
    client.close();
  }
}

/** Counts the events that `etcdctl watch` prints. */
class EventCount {
  readonly child: ReturnType<typeof start>;
  #events = 0;
  #wake: () => void = () => {};

  constructor(binary: string, { endpoints, root }: System, revision: number) {
    const args = [`--endpoints=${endpoints}`, "watch", "frozen", `--rev=${revision}`];
    this.child = start(binary, args, { cwd: root, stdio: ["ignore", "pipe", "pipe"] });
    this.child.stdout?.on("data", (chunk: Uint8Array) => {
      for (const byte of chunk) if (byte === CAPITAL_P) this.#events++;
      this.#wake();
    });
    this.child.once("close", () => this.#wake());
  }

  /** @throws if fewer events arrive. */
  async reaches(count: number): Promise<void> {
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      this.#wake();
    }, ALL_WITHIN_MS);
    while (this.#events < count && !isLate && this.child.exitCode === null)
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    clearTimeout(timer);
    if (this.#events < count) throw new Error(`etcdctl watch printed ${this.#events} events, not of ${count}`);
  }
}
