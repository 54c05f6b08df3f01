/** Power cuts at all three members of raftexample, and of a service on `quorate/replicate` that has the same API. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { urlOf } from "@quorate/harness";
import { freePort, MEMBER_MAIN, request, type Spawned, WriteLoad, type Writer } from "@quorate/testkit";
import type { Disk } from "../disk.ts";
import type { Condition, Round } from "../round.ts";

const WRITES = 60;
/** So a round has a first start, appends, and several snapshots. */
const SNAPSHOT_COUNT = 15;

type Place = { readonly id: number; readonly disk: Disk; readonly port: number; readonly peerUrl: string };

/** It arms the trap, and returns the condition for its end. It may replace an element of `processes`. */
type Procedure = (service: {
  readonly load: { readonly acknowledged: number };
  readonly places: readonly Place[];
  readonly processes: Spawned[];
  readonly start: (place: Place) => Spawned;
}) => Promise<Condition>;

export function raftexample(round: Round): Promise<void> {
  return cutService(round, MEMBER_MAIN);
}

export function replicate(round: Round): Promise<void> {
  return cutService(round, join(import.meta.dirname, "replica-main.ts"));
}

/** One replica stops cleanly and starts again under writes, and keeps the file of its machine. */
export function quickRestart(round: Round): Promise<void> {
  return cutService(round, join(import.meta.dirname, "replica-main.ts"), async ({ load, places, processes, start }) => {
    const place = places[0]!;
    await round.until("the cluster has accepted writes", () => load.acknowledged >= SNAPSHOT_COUNT / 2, processes);
    await round.until("the replica has applied one", async () => !(await writerAt(place).put("probe", 0)), processes);
    round.arm(place.disk.path);
    const [first] = processes;
    first!.child.kill("SIGTERM");
    return () => {
      if (processes[0] === first && first!.child.exitCode === 0) processes[0] = start(place);
      const log = readFileSync(join(round.folder, "member-1.log"), "utf8");
      assert.doesNotMatch(log, /rebuilds/);
      return /resumed the state.*start snapshot/s.test(log);
    };
  });
}

async function cutService(round: Round, main: string, procedure?: Procedure): Promise<void> {
  const places: Place[] = [];
  for (const id of [1, 2, 3])
    places.push({ id, disk: await round.newDisk(), port: await freePort(), peerUrl: urlOf(await freePort()) });
  const shared = [`--cluster=${places.map(({ peerUrl }) => peerUrl).join()}`, `--snapshot-count=${SNAPSHOT_COUNT}`];
  const start = ({ id, disk, port }: Place): Spawned =>
    round.spawn(`member-${id}`, [main, `--id=${id}`, `--port=${port}`, `--data-dir=${disk.path}/data`, ...shared]);
  const disks = places.map(({ disk }) => disk);
  const load = new WriteLoad({ writers: places.map(writerAt), pauseMs: 20, readAll });
  round.onClose(() => load.stop());
  if (procedure === undefined) round.arm(round.prng.pick(disks).path);
  const started = places.map(start);
  const isDone = await procedure?.({ load, places, processes: started, start });
  await round.cut(disks, started, isDone ?? (() => load.acknowledged >= WRITES));
  await load.stop();
  // Any two members must have every write, so the third returns later.
  for (const group of [places.slice(0, 2), places.slice(2)]) {
    const processes = group.map(start);
    for (const place of group) {
      let lost: string[] | undefined;
      const serves = async (): Promise<boolean> => {
        if ((await writerAt(place).put("probe", 1)) !== undefined) return false;
        lost = await load.lostWrites(place).catch(() => undefined);
        return lost !== undefined;
      };
      await round.until(`member ${place.id} serves`, serves, processes);
      assert.deepEqual(lost, [], `member ${place.id} has lost acknowledged writes`);
    }
  }
}

/** It moves on to a new key after each acknowledgement, so no later write hides a lost one. */
function writerAt({ id, port }: Place): Writer {
  let acknowledged = 0;
  return {
    keyOf: () => `${id}-${acknowledged}`,
    async put(key, value) {
      const reply = await request(port, "PUT", `/${key}`, { body: `${value}` }).catch(() => undefined);
      if (reply?.status !== 204) return { outcome: "unknown", reason: reply?.body ?? "no response" };
      acknowledged++;
      return undefined;
    },
  };
}

/** @throws if the member is unavailable. */
async function readAll({ port }: Place, keys: readonly string[]): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  for (const key of keys) {
    const { status, body } = await request(port, "GET", `/${key}?consistent=linearizable`);
    if (status === 200) found.set(key, Number(body));
    else assert.equal(status, 404);
  }
  return found;
}
