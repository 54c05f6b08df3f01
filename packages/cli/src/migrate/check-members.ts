/** Checks whether the members of a cluster can be restarted one at a time. Does no I/O. */
import { idToHex } from "@quorate/base";
import { compareMinor, parseVersion, type Version } from "@quorate/machine";
import { counted } from "../ctl/text.ts";
import { type ClusterView, leaderOf, type ReachableMember, reachableIn } from "./cluster-view.ts";
import { bytesInUse, secondsFor } from "./costs.ts";
import { about, type Finding, listed, nameOf, sanitize } from "./finding.ts";

const OLDEST: Version = { major: 3, minor: 5, patch: 0 };
const NEWEST: Version = { major: 3, minor: 7, patch: 0 };
/** The first 3.5 release whose data stays consistent when a member is killed. */
const FIRST_SAFE_PATCH = 3;
/** A leader keeps this many entries for slow followers. A follower that is further behind needs a snapshot. */
const MAX_BEHIND = 5_000;
/** etcd warns about clock drift from this value on. */
const CLOCKS_APART_MS = 1_000;

export function checkMembers(cluster: ClusterView): Finding[] {
  return [
    ...checkVersions(cluster),
    ...checkDowngrade(cluster),
    ...checkReplicas(cluster),
    ...checkHealth(cluster),
    ...checkLeader(cluster),
    ...checkQuorum(cluster),
    ...checkLag(cluster),
    ...checkClocks(cluster),
  ];
}

function checkVersions(cluster: ClusterView): Finding[] {
  const { ok, look, stop } = about("versions");
  const reachable = reachableIn(cluster);
  const texts = [...new Set(reachable.map(({ status }) => sanitize(status.version)))].sort();
  const versions = texts.flatMap((text) => parseVersion(text) ?? []);
  const [first] = versions;
  if (first === undefined || versions.length < texts.length) return [stop(`${listed(texts)} is not an etcd version`)];
  const findings: Finding[] = [];
  if (versions.some((version) => compareMinor(version, OLDEST) < 0)) {
    findings.push(
      stop(`etcd ${listed(texts)}: upgrade to 3.5 first, because 3.4 members cannot read what newer ones write`),
    );
  } else if (versions.some((version) => compareMinor(version, NEWEST) > 0)) {
    findings.push(stop(`etcd ${listed(texts)}: Quorate was tested with 3.5, 3.6 and 3.7 only`));
  } else if (versions.some((version) => compareMinor(version, first) !== 0)) {
    findings.push(stop(`members run etcd ${listed(texts)}: finish this upgrade first`));
  }
  if (versions.some(({ minor, patch }) => minor === OLDEST.minor && patch < FIRST_SAFE_PATCH)) {
    findings.push(look("etcd 3.5.0 to 3.5.2 may damage data when it is killed: upgrade to the latest 3.5 first"));
  }
  const agreed = new Set(reachable.flatMap(({ http }) => http.clusterVersion ?? []));
  const lower = [...agreed].find((text) => isOtherMinor(text, first));
  if (findings.length === 0 && lower !== undefined) {
    findings.push(
      stop(`members run etcd ${listed(texts)}, but the cluster version is still ${sanitize(lower)}: wait for it`),
    );
  }
  return findings.length > 0 ? findings : [ok(`etcd ${listed(texts)}`)];
}

function isOtherMinor(text: string, version: Version): boolean {
  const agreed = parseVersion(text);
  return agreed === undefined || compareMinor(agreed, version) !== 0;
}

function checkDowngrade({ downgrade }: ClusterView): Finding[] {
  if (downgrade === undefined) return [];
  return [
    about("downgrade").stop(
      `a downgrade to ${sanitize(downgrade)} is in progress: finish it, or run "etcdctl downgrade cancel"`,
    ),
  ];
}

function checkReplicas({ members }: ClusterView): Finding[] {
  const replicas = members.filter(({ member }) => member.isReplica);
  return replicas.map(({ member }) =>
    about("replica").stop(
      `${nameOf(member)} is a read replica, which etcd does not support: ` +
        `remove it first with "quorate member remove ${idToHex(member.ID)}"`,
    ),
  );
}

function checkHealth({ members }: ClusterView): Finding[] {
  const { ok, stop } = about("health");
  const findings = members.flatMap(({ member, seen }) => {
    const name = nameOf(member);
    if (member.name === "" && "error" in seen) {
      return [
        stop(`${name} was added and has not started (${sanitize(member.peerURLs.join(","))}): start or remove it`),
      ];
    }
    if ("error" in seen) return [stop(`${name} is unreachable: ${sanitize(seen.error)}`)];
    const { read } = seen.value;
    return "error" in read ? [stop(`${name} cannot read: ${sanitize(read.error)}`)] : [];
  });
  return findings.length > 0 ? findings : [ok(`${counted(members.length, "member")}, all serving reads`)];
}

function checkLeader(cluster: ClusterView): Finding[] {
  const { ok, stop } = about("leader");
  const id = leaderOf(cluster);
  if (id === undefined) {
    const isAnyNamed = reachableIn(cluster).some(({ status }) => status.leader !== 0n);
    return [stop(isAnyNamed ? "the members do not agree on a leader" : "there is none")];
  }
  const leader = cluster.members.find(({ member }) => member.ID === id);
  return [ok(leader === undefined ? idToHex(id) : nameOf(leader.member))];
}

function checkQuorum(cluster: ClusterView): Finding[] {
  const { members } = cluster;
  const { ok, look, stop } = about("quorum");
  const voters = members.filter(({ member }) => !member.isLearner);
  const left = voters.filter(({ seen }) => "value" in seen).length - 1;
  const findings = members
    .filter(({ member }) => member.isLearner && !member.isReplica)
    .map(({ member }) => about("learner").look(`${nameOf(member)} is a learner; migrate it like the others`));
  const wait = `about ${secondsFor(bytesInUse(cluster))} s`;
  if (voters.length === 1) {
    findings.push(look(`the only voter: clients wait ${wait} while it migrates. Add two members first to avoid that`));
  } else if (voters.length === 2) {
    findings.push(look(`two voters: clients wait ${wait} while each migrates. Add a third member first to avoid that`));
  } else if (left <= voters.length / 2) {
    findings.push(stop(`only ${left} of ${voters.length} voters would remain while one migrates: clients would wait`));
  } else {
    findings.push(ok(`writes continue with ${left} of ${voters.length} voters while one migrates`));
  }
  return findings;
}

function checkLag(cluster: ClusterView): Finding[] {
  const { ok, stop } = about("log");
  const reachable = reachableIn(cluster);
  const last = Math.max(0, ...reachable.map(({ status }) => status.raftIndex));
  const behind = (member: ReachableMember): number => last - member.status.raftAppliedIndex;
  const late = reachable.filter((member) => behind(member) > MAX_BEHIND);
  if (late.length > 0) {
    return late.map((one) =>
      stop(`${nameOf(one.member)} is ${behind(one)} entries behind: wait until it has caught up`),
    );
  }
  const revision = Math.max(0, ...reachable.map(({ status }) => status.header?.revision ?? 0));
  return [ok(`revision ${revision}, index ${last}; no member is far behind`)];
}

/** Compares the members' clocks by their HTTP Date headers, which are accurate only to one second. */
function checkClocks(cluster: ClusterView): Finding[] {
  const { ok, look } = about("clocks");
  const clocks = reachableIn(cluster).flatMap(({ member, http }) =>
    http.clock === undefined ? [] : [{ ...http.clock, name: nameOf(member) }],
  );
  if (clocks.length < 2) return [];
  const ahead = clocks.reduce((a, b) => (b.leastMs > a.leastMs ? b : a));
  const late = clocks.reduce((a, b) => (b.mostMs < a.mostMs ? b : a));
  const apartMs = ahead.leastMs - late.mostMs;
  if (apartMs < CLOCKS_APART_MS) return [ok("in sync, to a resolution of one second")];
  const drift = `${ahead.name} is at least ${Math.floor(apartMs / 1_000)} s ahead of ${late.name}`;
  return [look(`${drift}: sync them with NTP; certificates and logs depend on it`)];
}
