/** Incidents between two membership changes of a mixed cluster. Each ends when the cluster has recovered. */
import {
  AlarmAction,
  AlarmType,
  DowngradeAction,
  encodeUtf8,
  MaintenanceService,
  newAlarmRequest,
  newCompactionRequest,
  newDefragmentRequest,
  newDowngradeRequest,
  newPutRequest,
  newTxnRequest,
} from "@quorate/proto";
import type { Side } from "./lines.ts";
import type { IncidentKind } from "./plan.ts";
import { pickSeat, type Scene } from "./scene.ts";
import { switchUsers } from "./users.ts";

/** A member this far behind needs a snapshot: more than --snapshot-count plus the catch-up entries. */
const FAR_BEHIND = 150;
/** The revisions that a compaction keeps. */
const KEPT_REVISIONS = 10;

type Play = (scene: Scene, side: Side) => Promise<void>;

export const PLAYS: Readonly<Record<IncidentKind, Play>> = {
  "move leader": ({ cluster, random }, side) => cluster.lead(pickSeat({ cluster, random }, side)),
  kill,
  pause,
  lag,
  compact,
  defragment,
  users: switchUsers,
  learner,
  alarm,
  downgrade,
};

async function kill(scene: Scene, side: Side): Promise<void> {
  const { cluster } = scene;
  const seat = pickSeat(scene, side);
  await cluster.end(seat, "SIGKILL");
  await cluster.leader();
  await cluster.restart(seat);
}

/** Freezes the leader until the others elect a new one. */
async function pause(scene: Scene, side: Side): Promise<void> {
  const { cluster } = scene;
  const seat = pickSeat(scene, side);
  await cluster.lead(seat);
  cluster.system.signal(seat.place.name, "SIGSTOP");
  seat.isUp = false;
  try {
    await cluster.leader();
  } finally {
    cluster.system.signal(seat.place.name, "SIGCONT");
    seat.isUp = true;
  }
  await cluster.caughtUp();
}

/** A member is down until the other side's leader has discarded the entries that it needs. */
async function lag(scene: Scene, side: Side): Promise<void> {
  const { cluster } = scene;
  const seat = pickSeat(scene, side);
  const sender = cluster.seats.find((other) => other !== seat && other.side !== seat.side);
  if (sender !== undefined) await cluster.lead(sender);
  await cluster.end(seat, "SIGTERM");
  const from = await appliedIndex(scene);
  await cluster.wait(`${FAR_BEHIND} entries without ${seat.place.name}`, async () =>
    (await appliedIndex(scene)) >= from + FAR_BEHIND ? true : undefined,
  );
  await cluster.restart(seat);
  await cluster.caughtUp();
}

async function appliedIndex({ cluster }: Scene): Promise<number> {
  return Math.min(...(await cluster.statuses()).map(({ raftAppliedIndex }) => raftAppliedIndex));
}

async function compact({ cluster, operator }: Scene): Promise<void> {
  const [status] = await cluster.statuses();
  const revision = Math.max(1, (status?.header?.revision ?? 0) - KEPT_REVISIONS);
  await operator.ask({ kind: "compact", request: newCompactionRequest({ revision, physical: true }) });
}

async function defragment({ cluster }: Scene): Promise<void> {
  for (const { place } of cluster.running)
    await cluster.wait(`${place.name} is defragmented`, () =>
      cluster.ask(place, MaintenanceService.defragment, newDefragmentRequest()),
    );
}

/** A fourth member joins as a learner, is promoted, and is removed. */
async function learner({ cluster }: Scene, side: Side): Promise<void> {
  const seat = await cluster.add(side, true);
  await cluster.promote(seat);
  await cluster.compareHashes();
  await cluster.remove(seat);
}

/** There is no space until the alarm is disarmed. */
async function alarm(scene: Scene, side: Side): Promise<void> {
  const { cluster, operator } = scene;
  const { place, id } = pickSeat(scene, side);
  const set = (action: AlarmAction): Promise<unknown> => {
    const request = newAlarmRequest({ action, alarm: AlarmType.NOSPACE, memberID: id });
    return cluster.wait("the alarm is set", () => cluster.ask(place, MaintenanceService.alarm, request));
  };
  await agreeOnVersion(scene);
  await set(AlarmAction.ACTIVATE);
  const put = async (): Promise<boolean> => {
    const request = newPutRequest({ key: encodeUtf8("alarm"), value: operator.values.next() });
    const answer = await operator.ask({ kind: "put", request });
    return answer !== undefined;
  };
  await cluster.wait("writes are refused", async () => ((await put()) ? undefined : true));
  // etcd 3.5 applies this anyway; later versions do not.
  const value = newPutRequest({ key: encodeUtf8("alarm"), value: operator.values.next() });
  const inner = newTxnRequest({ success: [{ request: { kind: "requestPut", value } }] });
  const request = newTxnRequest({ success: [{ request: { kind: "requestTxn", value: inner } }] });
  await operator.ask({ kind: "txn", request });
  await set(AlarmAction.DEACTIVATE);
  await cluster.wait("writes are taken again", async () => ((await put()) ? true : undefined));
}

/** For some seconds after its start or a cancelled downgrade, the cluster version is older than that of its members. */
async function agreeOnVersion({ cluster, line }: Scene): Promise<void> {
  const { place } = await cluster.leader();
  await cluster.wait(`the cluster speaks ${line}`, async () => {
    const page = await fetch(`http://127.0.0.1:${place.clientPort}/version`);
    const { etcdcluster } = (await page.json()) as { readonly etcdcluster: string };
    return etcdcluster === `${line}.0` ? true : undefined;
  });
}

/** Enables and cancels a downgrade; every member applies both. */
async function downgrade(scene: Scene, side: Side): Promise<void> {
  const { cluster, line } = scene;
  const { place } = pickSeat(scene, side);
  const [major, minor] = line.split(".").map(Number) as [number, number];
  const version = `${major}.${minor - 1}.0`;
  const isHeard = async (isEnabled: boolean): Promise<boolean> =>
    (await cluster.statuses()).every(({ downgradeInfo }) => (downgradeInfo?.enabled ?? false) === isEnabled);
  const set = (action: DowngradeAction, isEnabled: boolean): Promise<true> =>
    cluster.wait(`all members know that the downgrade is ${isEnabled ? "on" : "off"}`, async () => {
      if (await isHeard(isEnabled)) return true;
      // etcd does not report a failure of this.
      await cluster.ask(place, MaintenanceService.downgrade, newDowngradeRequest({ action, version }));
      return undefined;
    });
  await set(DowngradeAction.ENABLE, true);
  await set(DowngradeAction.CANCEL, false);
  // The leader may have lowered the cluster version already, and must raise it again. A Quorate member that started
  // before then would report the lower version, and keep the cluster there.
  await agreeOnVersion(scene);
}
