/**
 * Rule C40: a stall of a few seconds, which loses no byte and no leader, ends no watch and no lease with an ample TTL.
 *
 * Among a run's other faults, nearly every loss would have an excuse. So the stall hits a cluster like the run's, on a
 * timeline of its own. Compactions make sure that a watch which gives up its stream cannot resume.
 */
import { messageOf, type Prng } from "@quorate/base";
import { perform } from "@quorate/client";
import { encodeUtf8, KVService, newPutRequest } from "@quorate/proto";
import { run, type Script, tolerate } from "../../client/script.ts";
import { StalledClient } from "../../client/stalled-client.ts";
import { CURRENT_VERSION } from "../../plan/plan.ts";
import type { Cluster } from "../../run/cluster.ts";
import { branchOf, clientSideOf, runUntil } from "../../start/branch.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

const IDLE = encodeUtf8("zz/idle");
const BUSY = encodeUtf8("zz/busy");
const OTHER = encodeUtf8("zz/other");
const MAX_CALM_MS = 5_000;
const MIN_STALL_MS = 2_000;
const MAX_STALL_MS = 8_000;
/** A renewal is due after a third of this, and can then wait for the longest stall. */
const TTL_MS = 18_000;
const PAUSE_SHARE = 0.3;

/** @throws RuleBroken */
export function checkShortStall(cluster: Cluster): void {
  const branch = branchOf(cluster, "short stall", ({ lane }, error) => {
    throw new RuleBroken("C40 member", `${lane} fails: ${messageOf(error)}`);
  });
  for (const member of branch.current) member.advertiseVersion = CURRENT_VERSION;
  for (const member of branch.current) branch.start(member);
  if (runUntil(branch, () => isCalm(branch))) new ShortStall(branch).run();
}

/** Whether every member is open and has a leader. Otherwise a member may end its watches. */
function isCalm({ current }: Cluster): boolean {
  return current.every(({ running }) => running?.server.serving.state === "serving" && running.host.member.lead !== 0n);
}

class ShortStall {
  readonly #cluster: Cluster;
  readonly #random: Prng;
  readonly #clients: readonly StalledClient[];
  /** This client never stalls. */
  readonly #writer: StalledClient;
  readonly #written: { readonly key: Uint8Array; readonly revision: number }[] = [];
  /** Set once something other than the stall has happened, after which the rule demands nothing. */
  #isExcused = false;
  #story = "before any stall";

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.randomOf("steps");
    const side = clientSideOf(cluster);
    const all = side.endpoints();
    let count = 0;
    const connect = (endpoints: readonly string[], hasSocketPerStream: boolean): StalledClient =>
      new StalledClient(side, { endpoints, hasSocketPerStream, random: side.random(count++) });
    this.#writer = connect(all, false);
    this.#clients = [all.slice(0, 1), all].flatMap((urls) => [connect(urls, false), connect(urls, true)]);
  }

  run(): void {
    const { queue, slackMs } = this.#cluster;
    const ttl = Math.ceil((TTL_MS + 2 * slackMs) / 1_000);
    for (const client of this.#clients) {
      for (const key of [IDLE, BUSY]) client.watch(key);
      run(client.holdLease(ttl), queue);
    }
    if (!this.#until(() => this.#clients.every(({ hasSession }) => hasSession) && this.#areCurrent())) return;
    const expiryMs = queue.nowMs + ttl * 1_000;
    this.#complete(this.#writeAndCompact());
    this.#waitUntil(queue.nowMs + this.#random.below(MAX_CALM_MS));
    this.#stall(MIN_STALL_MS + this.#random.below(MAX_STALL_MS - MIN_STALL_MS));
    this.#waitUntil(expiryMs);
    for (const key of [IDLE, BUSY]) this.#complete(this.#put(key));
    if (!this.#until(() => this.#areCurrent()) && !this.#isExcused)
      throw new RuleBroken("C40 watch", `${this.#story}, a watch stays interrupted, or has the wrong events`);
  }

  #stall(ms: number): void {
    const { queue, current, leader } = this.#cluster;
    const untilMs = queue.nowMs + ms;
    const member = current[0]!;
    const keepsLeader = current.length === 1 || (current.length > 2 && member !== leader);
    if (keepsLeader && this.#random.chance(PAUSE_SHARE)) {
      this.#story = `when ${member.lane} pauses for ${ms} ms`;
      member.running?.clock.pause();
      queue.after(ms, () => member.running?.clock.resume());
    } else {
      this.#story = `when a client's open connections stall for ${ms} ms`;
      for (const client of this.#clients) client.stallUntil(untilMs);
      this.#complete(this.#writeAndCompact());
    }
    this.#waitUntil(untilMs);
  }

  *#writeAndCompact(): Script<number> {
    let revision = 0;
    for (const key of [BUSY, OTHER, OTHER]) revision = yield* this.#put(key);
    yield* perform(this.#writer.core.call(KVService.compact, { revision, physical: false }));
    return revision;
  }

  *#put(key: Uint8Array): Script<number> {
    const { header } = yield* perform(this.#writer.core.call(KVService.put, newPutRequest({ key })));
    this.#written.push({ key, revision: header!.revision });
    return header!.revision;
  }

  /** After a failed write, the right events are unknown. */
  #complete(writes: Script<number>): void {
    const results: (number | undefined)[] = [];
    run(tolerate(writes), this.#cluster.queue, (revision) => results.push(revision));
    this.#until(() => results.length > 0);
    this.#isExcused ||= results[0] === undefined;
  }

  #areCurrent(): boolean {
    const expected = (key: Uint8Array): string =>
      this.#written.flatMap((put) => (put.key === key ? put.revision : [])).join();
    return this.#clients.every(({ watches }) =>
      watches.every(({ key, revisions, isConnected }) => isConnected && revisions.join() === expected(key)),
    );
  }

  #waitUntil(ms: number): void {
    this.#until(() => this.#cluster.queue.nowMs >= ms);
  }

  /** Checks the rule after every event. Returns false if the time is up, or the run is excused. */
  #until(isDone: () => boolean): boolean {
    const cluster = this.#cluster;
    const { installs } = cluster.counts;
    const isInTime = runUntil(cluster, () => {
      // A member that installs a snapshot skips revisions, so its watches may really have missed events.
      this.#isExcused ||= !isCalm(cluster) || cluster.counts.installs > installs;
      if (this.#isExcused) return true;
      for (const { loss } of this.#clients)
        if (loss !== undefined) throw new RuleBroken(`C40 ${loss.what}`, `${this.#story}, ${loss.why}`);
      return isDone();
    });
    return isInTime && !this.#isExcused;
  }
}
