/** Whether a cluster's data can be taken over as it is, and what that needs. Observations in, findings out. */
import { AlarmType, alarmTypeName } from "@quorate/proto";
import { formatBytes } from "../snapshot/format-status.ts";
import { bytesInUse, roomFor } from "./costs.ts";
import { about, type Finding } from "./finding.ts";
import { type ClusterView, presentIn, type UsersView } from "./observations.ts";
import { listed, nameOf, shown } from "./words.ts";

/** Of the quota. */
const NEARLY_FULL = 0.8;

export function judgeData(cluster: ClusterView): Finding[] {
  return [
    ...judgeAlarms(cluster),
    ...judgeEquality(cluster),
    ...judgeSize(cluster),
    judgeUsers(cluster.users),
    ...judgeV2(cluster),
  ];
}

function judgeAlarms({ alarms, members }: ClusterView): Finding[] {
  const { ok, look, stop } = about("alarms");
  if ("fault" in alarms) return [look(`not known (${shown(alarms.fault)}): run "etcdctl alarm list"`)];
  if (alarms.value.length === 0) return [ok("none")];
  return alarms.value.map(({ alarm, memberID }) => {
    const member = members.find(({ member: { ID } }) => ID === memberID)?.member;
    const where = member === undefined ? "the cluster" : nameOf(member);
    if (alarm === AlarmType.NOSPACE)
      return stop(`NOSPACE on ${where}: compact, defragment, then "etcdctl alarm disarm"`);
    if (alarm === AlarmType.CORRUPT) return stop(`CORRUPT on ${where}: replace that member first`);
    return stop(`${alarmTypeName(alarm)} on ${where}`);
  });
}

function judgeEquality({ data, members }: ClusterView): Finding[] {
  const { ok, look, stop } = about("data");
  switch (data.kind) {
    case "empty":
      return [ok("no keys yet")];
    case "large":
      return [
        look(
          `not compared, because reading so much slows etcd down. At a quiet hour: "etcdctl endpoint hashkv --rev ${data.revision}", which must print equal hashes`,
        ),
      ];
    case "failed":
      return [look(`not compared: ${shown(data.fault)}`)];
    case "compared": {
      const groups = new Map<number, string[]>();
      for (const { member } of members) {
        const hash = data.hashes.get(member.ID)?.hash;
        if (hash !== undefined) groups.set(hash, [...(groups.get(hash) ?? []), nameOf(member)]);
      }
      if (groups.size <= 1) return [ok(`equal on ${listed([...groups.values()].flat())} at revision ${data.revision}`)];
      const sides = [...groups.values()].map(listed).join(" | ");
      return [stop(`differs at revision ${data.revision}: ${sides}. Replace the member that differs first`)];
    }
  }
}

function judgeSize(cluster: ClusterView): Finding[] {
  const { ok, look } = about("size");
  const findings = presentIn(cluster).flatMap(({ member, status, pages }) => {
    const quota = pages.quotaBytes || status.dbSizeQuota;
    if (quota <= 0 || status.dbSize <= quota * NEARLY_FULL) return [];
    const [size, limit] = [formatBytes(status.dbSize), formatBytes(quota)];
    return [look(`${nameOf(member)} has ${size} of its quota of ${limit}: compact and defragment first`)];
  });
  return findings.length > 0 ? findings : [ok(`${formatBytes(bytesInUse(cluster))} in use`)];
}

/** Nobody can see from here how full a disk is. */
export function judgeDisk(cluster: ClusterView): Finding {
  const room = formatBytes(roomFor(bytesInUse(cluster)));
  return about("disk").look(`each member needs ${room} free for its data directory: run df there`);
}

function judgeUsers(users: UsersView): Finding {
  const { ok, look } = about("users");
  switch (users.kind) {
    case "off":
      return ok("none needed");
    case "stranger":
      return look("there are users. Run this again with --user root, so that all can be looked at");
    case "known":
      return users.tokens === "simple"
        ? ok(`there are users; ${shown(users.name)} logged in. Clients log in again by themselves when a member stops`)
        : look("tokens are signed (JWT): Quorate needs the same --auth-token, and its key files");
  }
}

function judgeV2(cluster: ClusterView): Finding[] {
  const { look, stop } = about("v2 API");
  return presentIn(cluster).flatMap(({ member, pages }) => {
    if (pages.v2 === "keys")
      return [stop(`${nameOf(member)} serves keys of the v2 API, which Quorate does not have: move them first`)];
    return pages.v2 === "empty" ? [look(`${nameOf(member)} serves it, without keys; Quorate does not`)] : [];
  });
}
