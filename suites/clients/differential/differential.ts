/**
 * The part "differential": sends random gRPC requests to both systems and compares the responses field by field. Writes
 * are sequential, because concurrent ones could be ordered differently; reads between two writes are concurrent. After
 * each round the watchers are compared and the history is compacted.
 */
import { messageOf } from "@quorate/base";
import { newCompactionRequest, newHashKVRequest, newPutRequest } from "@quorate/proto";
import type { Part, PartResult } from "../../common/part.ts";
import { deathsOf, type System, withSystems } from "../../common/system.ts";
import { DivergedError, Pair } from "./pair.ts";
import { Draw, LEASES } from "./random-requests.ts";
import { runScenarios } from "./scenarios.ts";
import { WatchPairs } from "./watch-pairs.ts";
import { type Operation, operation } from "./wire.ts";

const OPERATIONS = 24_000;
const ROUND = 400;
/** Concurrent reads. */
const MAX_READS = 24;
const CREATE_CHANCE = 0.02;
const KEEP_ALIVE_CHANCE = 0.015;

/** Runs the random requests, then the scenarios that they would not produce. */
export function testDifferential(part: Part): Promise<PartResult> {
  return withSystems(part.recipes, { size: 1 }, (systems) => compare(systems, part));
}

async function compare(systems: readonly [System, System], { seed, falsifier }: Part): Promise<PartResult> {
  const pair = new Pair(systems, falsifier);
  const draw = new Draw(seed);
  const watches = new WatchPairs(pair, draw, falsifier);
  const start = performance.now();
  let perSecond = 0;
  try {
    while (pair.count < OPERATIONS) await playRound(pair, draw, watches);
    perSecond = (pair.count * 1_000) / (performance.now() - start);
    if (falsifier === undefined) await runScenarios(pair);
  } catch (error) {
    if (!(error instanceof DivergedError)) pair.differences.push(broken(systems, error));
  } finally {
    pair.close();
  }
  const errors = [...pair.errors.values()].reduce((sum, n) => sum + n, 0);
  return {
    count: pair.count,
    unit: "operations",
    failures: pair.differences,
    note: `, ${perSecond.toFixed(0)}/s, ${errors} errors of ${pair.errors.size} texts, ${watches.watchers} watchers, ${watches.events} events`,
  };
}

async function playRound(pair: Pair, draw: Draw, watches: WatchPairs): Promise<void> {
  const { prng } = draw;
  let reads: Promise<void>[] = [];
  const settle = async (): Promise<void> => {
    await Promise.all(reads);
    reads = [];
  };
  const end = pair.count + ROUND;
  while (pair.count < end) {
    const next = draw.next();
    if (next.isRead) {
      reads.push(run(pair, draw, next));
      if (reads.length >= MAX_READS) await settle();
      continue;
    }
    await settle();
    await run(pair, draw, next);
    if (prng.chance(CREATE_CHANCE)) await watches.create();
    if (prng.chance(KEEP_ALIVE_CHANCE)) await pair.keepAlive({ ID: prng.chance(0.1) ? 99n : prng.pick(LEASES) });
  }
  await settle();
  while (draw.revision < watches.latestStart)
    await run(
      pair,
      draw,
      operation("put", newPutRequest({ key: draw.prng.pick([Uint8Array.of(1), Uint8Array.of(122)]) })),
    );
  await watches.compare();
  await watches.prune();
  await run(pair, draw, operation("hashKV", newHashKVRequest({ revision: draw.someRevision() })));
  if (prng.chance(0.5)) await compact(pair, draw);
}

/** Compacts at an existing revision. No watcher is behind now, so none is cancelled. */
async function compact(pair: Pair, draw: Draw): Promise<void> {
  const { prng } = draw;
  const revision = draw.revision - prng.below(Math.min(80, draw.revision - Math.max(draw.compacted, 0)));
  await run(pair, draw, operation("compact", newCompactionRequest({ revision, physical: prng.chance(0.5) })));
  await run(pair, draw, operation("hashKV", newHashKVRequest()));
}

/** Runs one operation and takes the store's revision from its response. */
async function run(pair: Pair, draw: Draw, next: Operation): Promise<void> {
  const response = await pair.run(next);
  if (response === undefined) return;
  const { header } = response as { header?: { revision: number } };
  draw.revision = Math.max(draw.revision, header?.revision ?? 0);
  if (next.name === "compact") draw.compacted = (next.request as { revision: number }).revision;
}

function broken(systems: readonly System[], error: unknown): { short: string; whole: string } {
  const short = `the test could not go on: ${messageOf(error)}`;
  return { short, whole: `${short}\n${deathsOf(systems)}` };
}
