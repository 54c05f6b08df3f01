/** `member`, `move-leader`, `alarm` and `snapshot save` as etcdctl prints them. */
import { idFromHex, idToHex } from "@quorate/base";
import type { Client } from "@quorate/client";
import {
  AlarmAction,
  type AlarmResponse,
  AlarmType,
  ClusterService,
  MaintenanceService,
  type MemberAddResponse,
  type MemberListResponse,
} from "@quorate/proto";
import { checkPeerUrls } from "../admin/member.ts";
import { findMember, healthyEndpoint, transferLeadership, via } from "../admin/members.ts";
import { saveTo } from "../admin/node-snapshot.ts";
import type { Context } from "../command.ts";
import type { Flag } from "../values.ts";
import { ETCDCTL_EXIT, exitWith } from "./exit.ts";
import { percentQ } from "./go-format.ts";
import {
  type Forms,
  fieldLines,
  type Headed,
  headerFields,
  printerOf,
  type Runner,
  type Runners,
  tabular,
} from "./print.ts";

type PeerUrls = { peerUrls: Flag<string[] | undefined> };

const ALARMS: Forms<AlarmResponse> = {
  simple: ({ alarms }) => alarms.map(({ memberID, alarm }) => `memberID:${memberID} alarm:${alarmName(alarm)} `),
  fields: (response) => [
    ...headerFields(response),
    ...response.alarms.flatMap(({ memberID, alarm }) => [
      ...fieldLines({ MemberID: memberID, AlarmType: alarmName(alarm) }),
      "",
    ]),
  ],
};

function memberListForms(isHex: boolean): Forms<MemberListResponse> {
  return {
    ...tabular(({ members }: MemberListResponse) => ({
      heading: ["ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"],
      rows: members.map(({ ID, name, peerURLs, clientURLs, isLearner }) => [
        ...[idToHex(ID), name === "" ? "unstarted" : "started", name],
        ...[peerURLs.join(","), clientURLs.join(","), `${isLearner}`],
      ]),
    })),
    ...(isHex ? { json: hexMemberList } : {}),
    fields: (response) => [
      ...headerFields(response),
      ...response.members.flatMap(({ ID, name, peerURLs, clientURLs, isLearner }) => [
        ...fieldLines({ ID, Name: percentQ(name) }),
        ...peerURLs.flatMap((url) => fieldLines({ PeerURL: percentQ(url) })),
        ...clientURLs.flatMap((url) => fieldLines({ ClientURL: percentQ(url) })),
        ...fieldLines({ IsLearner: isLearner }),
        "",
      ]),
    ],
  };
}

/** The member list for `-w json --hex`. In this format etcdctl 3.5 really spells the field `clientURLS`. */
function hexMemberList({ header, members }: MemberListResponse): object {
  const { clusterId = 0n, memberId = 0n, raftTerm = 0 } = header ?? {};
  return {
    header: { cluster_id: idToHex(clusterId), member_id: idToHex(memberId), raft_term: raftTerm },
    members: members.map(({ ID, name, peerURLs, clientURLs }) => ({
      ID: idToHex(ID),
      name,
      peerURLs,
      clientURLS: clientURLs.length === 0 ? null : clientURLs,
    })),
  };
}

const listMembers: Runner<{ consistency: Flag }> = async ({ connect, out }, _, { consistency }) => {
  const print = printerOf(out, memberListForms(out.isHex));
  print(await (await connect()).call(ClusterService.memberList, { linearizable: consistency !== "s" }));
};

const add: Runner<PeerUrls & { learner: Flag<boolean> }> = async ({ connect, out }, [name = ""], flags) => {
  const peerURLs = [...checkPeerUrls(flags.peerUrls)];
  const simple = (response: MemberAddResponse): string[] => {
    const id = response.member?.ID ?? 0n;
    const cluster = response.members.flatMap((one) =>
      one.peerURLs.map((url) => `${one.ID === id ? name : one.name}=${url}`),
    );
    return [
      sentence(id, "added to", response),
      "",
      `ETCD_NAME=${percentQ(name)}`,
      `ETCD_INITIAL_CLUSTER=${percentQ(cluster.join(","))}`,
      `ETCD_INITIAL_ADVERTISE_PEER_URLS=${percentQ(peerURLs.join(","))}`,
      'ETCD_INITIAL_CLUSTER_STATE="existing"',
    ];
  };
  const print = printerOf(out, { simple });
  print(await (await connect()).call(ClusterService.memberAdd, { peerURLs, isLearner: flags.learner }));
};

const remove: Runner = (context, [word = ""]) =>
  change(context, word, "removed from", async (db, ID) =>
    // Prefer to send the request to another member, because the removed member may stop before it responds.
    via(db, await healthyEndpoint(db, ID), (other) => other.call(ClusterService.memberRemove, { ID })),
  );

const update: Runner<PeerUrls> = (context, [word = ""], { peerUrls }) => {
  const peerURLs = [...checkPeerUrls(peerUrls)];
  return change(context, word, "updated in", (db, ID) => db.call(ClusterService.memberUpdate, { ID, peerURLs }));
};

const promote: Runner = (context, [word = ""]) =>
  change(context, word, "promoted in", (db, ID) => db.call(ClusterService.memberPromote, { ID }));

async function change(
  { connect, out }: Context,
  word: string,
  done: string,
  apply: (db: Client, id: bigint) => Promise<Headed>,
): Promise<void> {
  const print = printerOf<Headed>(out, { simple: (response) => [sentence(id, done, response)] });
  const db = await connect();
  const id: bigint = idFromHex(word) ?? findMember(await db.cluster.members(), word).id;
  print(await apply(db, id));
}

function sentence(id: bigint, done: string, { header }: Headed): string {
  return `Member ${idToHex(id).padStart(16)} ${done} cluster ${idToHex(header?.clusterId ?? 0n).padStart(16)}`;
}

const moveLeader: Runner = async ({ connect, out }, [word = ""]) => {
  const print = printerOf<Awaited<ReturnType<typeof transferLeadership>>>(out, {
    simple: ({ from, to }) => [`Leadership transferred from ${idToHex(from.id)} to ${idToHex(to.id)}`],
    json: () => ({}),
  });
  print(await transferLeadership(await connect(), word).catch(exitWith(ETCDCTL_EXIT.error)));
};

const listAlarms: Runner = async ({ connect, out }) => {
  const print = printerOf(out, ALARMS);
  print(await alarmsOf(await connect()));
};

const disarm: Runner = async ({ connect, out }) => {
  const print = printerOf(out, ALARMS);
  const db = await connect();
  const { alarms } = await alarmsOf(db);
  for (const one of alarms) await db.call(MaintenanceService.alarm, { action: AlarmAction.DEACTIVATE, ...one });
  print({ header: undefined, alarms });
};

const saveSnapshot: Runner<{ consistency: Flag<string | undefined> }> = async (
  context,
  [file = ""],
  { consistency },
) => {
  await saveTo(context, file, consistency).catch(exitWith(ETCDCTL_EXIT.interrupted));
  context.out.line(`Snapshot saved at ${file}`);
};

export function clusterRunners(): Runners {
  return {
    "member list": listMembers,
    "member add": add,
    "member remove": remove,
    "member update": update,
    "member promote": promote,
    "move-leader": moveLeader,
    "alarm list": listAlarms,
    "alarm disarm": disarm,
    "snapshot save": saveSnapshot,
  };
}

export function alarmsOf(db: Client): Promise<AlarmResponse> {
  return db.call(MaintenanceService.alarm, { action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE });
}

export function alarmName(alarm: AlarmType): string {
  return Object.entries(AlarmType).find(([, value]) => value === alarm)?.[0] ?? `${alarm}`;
}
