/** A client for rule C40. It has watches and a session, and its open connections can stall while new ones work. */
import { decodeUtf8, fail, type Prng } from "@quorate/base";
import { ClientCore, openSession, persist } from "@quorate/client";
import { newWatchCreateRequest } from "@quorate/proto";
import { AttemptLog } from "./attempts.ts";
import { RecordingChannel } from "./channel.ts";
import type { ClientLink, ClientWorld } from "./client-world.ts";
import { countedDial } from "./counted-dial.ts";
import type { Script } from "./script.ts";

const OPTIONS = { credentials: { kind: "none" }, timeoutMs: 30_000, sync: undefined } as const;

export type StalledClientOptions = {
  readonly endpoints: readonly string[];
  readonly hasSocketPerStream: boolean;
  readonly random: Prng;
};

type Watched = { readonly key: Uint8Array; readonly revisions: number[]; isConnected: boolean };

export class StalledClient {
  readonly core: ClientCore;
  readonly watches: Watched[] = [];
  hasSession = false;
  /** The first watch or lease that has ended. */
  loss: { readonly what: "watch" | "lease"; readonly why: string } | undefined;
  readonly #links: ClientLink[] = [];

  constructor(world: ClientWorld, { endpoints, hasSocketPerStream, random }: StalledClientOptions) {
    const attempts = new AttemptLog(world, 0, { called: 0, answered: 0, unknown: 0 });
    const dial = countedDial(world, (url, onClosed) => {
      const link = { lagMs: 0, stalledUntilMs: 0 };
      this.#links.push(link);
      const deps = { world, attempts, link, hasSocketPerStream, omitsLeaderHeader: false };
      return new RecordingChannel(deps, world.memberAt(url) ?? fail("no such host"), onClosed);
    });
    const host = { now: () => world.nowMs, after: world.after.bind(world), random };
    this.core = new ClientCore({ ...OPTIONS, endpoints }, host, dial);
  }

  watch(key: Uint8Array): void {
    const watch: Watched = { key, revisions: [], isConnected: false };
    this.watches.push(watch);
    this.core.watch(newWatchCreateRequest({ key }), {
      onConnected: () => {
        watch.isConnected = true;
      },
      onInterrupted: () => {
        watch.isConnected = false;
      },
      onEvents: (events) => watch.revisions.push(...events.map(({ kv }) => kv!.modRevision)),
      onError: ({ message }) => {
        this.loss ??= { what: "watch", why: `the watch of ${decodeUtf8(key)} ends: ${message}` };
      },
    });
  }

  *holdLease(ttl: number): Script {
    const session = yield* persist(this.core.host, () => openSession(this.core, ttl));
    this.hasSession = true;
    session.ended(({ error }) => {
      this.loss ??= { what: "lease", why: `a session of ${ttl} s ends: ${error?.message}` };
    });
  }

  stallUntil(ms: number): void {
    for (const link of this.#links) link.stalledUntilMs = ms;
  }
}
