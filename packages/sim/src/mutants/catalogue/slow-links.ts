/** Time limits that fail on long or thin links, and missing ones on dead connections. */
import type { Mutant } from "../mutant.ts";

const CALM = { slow: true, only: [], voters: 3, spares: 0, replicas: false, durationMs: 15_000 } as const;
const NEARBY = {
  peerBytesPerSecond: 10_000_000,
  clientDelayMs: 1,
  distantDelayMs: 20,
  distantBytesPerSecond: 250_000,
  valueBytes: 10_000,
};
const THIN = { ...CALM, network: { minDelayMs: 40, slow: { ...NEARBY, valueBytes: 1_000_000 } } };
const farAway = (distantDelayMs: number): Mutant["hint"] & object => ({
  ...CALM,
  network: { minDelayMs: 40, slow: { ...NEARBY, distantDelayMs } },
});

export const SLOW_LINK_MUTANTS: readonly Mutant[] = [
  {
    name: "late-read-index-dropped",
    bug: "Only the response to the last request for a read index counted, and a distant member repeated it before that.",
    expects: "C37 slow links: member",
    hint: { ...CALM, network: { minDelayMs: 200 } },
    module: "member/src/requests/reads.ts",
    find: "this.#round?.ids.includes(id)",
    replace: "this.#round?.ids.at(-1) === id",
  },
  {
    name: "lost-snapshot-awaited",
    bug: "The sender waited for a snapshot whose connection had been forgotten, and never sent it again.",
    expects: "C11 liveness",
    hint: { only: [], favour: ["forget"], voters: 3, member: { snapshotCount: 10, catchUpEntries: 1 } },
    module: "rafthttp/src/lost-requests.ts",
    find: "request.giveUp();",
    replace: "",
  },
  {
    name: "silent-watch-trusted",
    bug: "A watch stayed on its dead socket, because the probes succeeded on another.",
    expects: "C11 liveness",
    hint: { only: [], favour: ["forgetClients"], voters: 1 },
    module: "client/src/core/watch/stream-silence.ts",
    find: "this.#onSilent();",
    replace: "",
  },
  {
    name: "client-ignores-progress",
    bug: "A probe waited behind a large response, so the client moved that call from member to member.",
    expects: "C37 slow links: read",
    hint: THIN,
    module: "client/src/core/endpoints/connection.ts",
    find: "channel.progress !== this.#progress",
    replace: "false",
  },
  {
    name: "client-ignores-distance",
    bug: "A probe was overdue after a fixed time, so a distant client moved its calls before they could end.",
    expects: "C37 slow links",
    hint: farAway(1_000),
    module: "client/src/core/endpoints/connection.ts",
    find: "Math.max(this.#bestRoundTripMs, commonRoundTripMs)",
    replace: "0",
  },
  {
    name: "late-renewal-dropped",
    bug: "A renewal was abandoned after a part of the TTL, so a distant holder lost its lock.",
    expects: "C37 slow links: lease",
    hint: farAway(350),
    module: "client/src/core/calls/late-attempts.ts",
    find: 'result.value.kind === "ok"',
    replace: "false",
  },
];
