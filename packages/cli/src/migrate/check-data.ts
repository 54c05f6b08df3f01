/** Checks whether a cluster's data can be migrated as it is, and what that requires. Does no I/O. */
import { formatBytes } from "@quorate/base";
import { NEARLY_FULL } from "@quorate/diagnosis";
import { AlarmType, alarmTypeName } from "@quorate/proto";
import { type AuthState, type ClusterView, reachableIn } from "./cluster-view.ts";
import { bytesInUse, spaceNeeded } from "./costs.ts";
import { about, type Finding, listed, nameOf, sanitize } from "./finding.ts";

export function checkData(cluster: ClusterView): Finding[] {
  return [
    ...checkAlarms(cluster),
    ...checkHashes(cluster),
    ...checkSize(cluster),
    checkAuth(cluster.users),
    ...checkV2(cluster),
  ];
}

function checkAlarms({ alarms, members }: ClusterView): Finding[] {
  const { ok, look, stop } = about("alarms");
  if ("error" in alarms) return [look(`unknown (${sanitize(alarms.error)}): run "etcdctl alarm list"`)];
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

function checkHashes({ data, members }: ClusterView): Finding[] {
  const { ok, look, stop } = about("data");
  switch (data.kind) {
    case "empty":
      return [ok("no keys yet")];
    case "large":
      return [
        look(
          "not compared, to avoid slowing etcd down. When load is low, check that " +
            `"etcdctl endpoint hashkv --rev ${data.revision}" prints equal hashes`,
        ),
      ];
    case "failed":
      return [look(`not compared: ${sanitize(data.error)}`)];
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

function checkSize(cluster: ClusterView): Finding[] {
  const { ok, look } = about("size");
  const findings = reachableIn(cluster).flatMap(({ member, status, http }) => {
    const quota = http.quotaBytes || status.dbSizeQuota;
    if (quota <= 0 || status.dbSize <= quota * NEARLY_FULL) return [];
    const [size, limit] = [formatBytes(status.dbSize), formatBytes(quota)];
    return [look(`${nameOf(member)} uses ${size} of its ${limit} quota: compact and defragment first`)];
  });
  return findings.length > 0 ? findings : [ok(`${formatBytes(bytesInUse(cluster))} in use`)];
}

/** Asks the operator to check the free disk space, which a client cannot see. */
export function checkDisk(cluster: ClusterView): Finding {
  const space = formatBytes(spaceNeeded(bytesInUse(cluster)));
  return about("disk").look(`each member needs ${space} free for its data directory: run df there`);
}

function checkAuth(users: AuthState): Finding {
  const { ok, look } = about("users");
  switch (users.kind) {
    case "off":
      return ok("auth is disabled");
    case "anonymous":
      return look("auth is enabled. Run this again with --user root to check everything");
    case "known":
      return users.tokens === "simple"
        ? ok(`auth is enabled; logged in as ${sanitize(users.name)}. Clients log in again when a member stops`)
        : look("tokens are signed (JWT): Quorate needs the same --auth-token, and its key files");
  }
}

function checkV2(cluster: ClusterView): Finding[] {
  const { look, stop } = about("v2 API");
  return reachableIn(cluster).flatMap(({ member, http }) => {
    if (http.v2 === "keys")
      return [stop(`${nameOf(member)} has keys in the v2 API, which Quorate does not serve: move them first`)];
    return http.v2 === "empty" ? [look(`${nameOf(member)} serves it but has no keys; Quorate does not serve it`)] : [];
  });
}
