/** Whether the members of a cluster are in a state in which one after the other can be stopped. Observations in, findings out. */
import { idToHex } from "@quorate/base";
import { compareMinor, parseVersion, type Version } from "@quorate/machine";
import { bytesInUse, secondsFor } from "./costs.ts";
import { about, type Finding } from "./finding.ts";
import { type ClusterView, leaderOf, type Present, presentIn } from "./observations.ts";
import { counted, listed, nameOf, shown } from "./words.ts";

const OLDEST: Version = { major: 3, minor: 5, patch: 0 };
const NEWEST: Version = { major: 3, minor: 7, patch: 0 };
/** Of 3.5: the first release that keeps its members' data equal when they are killed. */
const FIRST_SOUND_PATCH = 3;
/** A leader keeps as many entries for those who are behind. Whoever is further back needs all data again. */
const MAX_BEHIND = 5_000;
/** Go's members warn from here on. */
const CLOCKS_APART_MS = 1_000;

export function judgeMembers(cluster: ClusterView): Finding[] {
  return [
    ...judgeVersions(cluster),
    ...judgeDowngrade(cluster),
    ...judgeHealth(cluster),
    ...judgeLeader(cluster),
    ...judgeQuorum(cluster),
    ...judgeLag(cluster),
    ...judgeClocks(cluster),
  ];
}

function judgeVersions(cluster: ClusterView): Finding[] {
  const { ok, look, stop } = about("versions");
  const present = presentIn(cluster);
  const texts = [...new Set(present.map(({ status }) => shown(status.version)))].sort();
  const versions = texts.flatMap((text) => parseVersion(text) ?? []);
  const [first] = versions;
  if (first === undefined || versions.length < texts.length) return [stop(`${listed(texts)} is no version of etcd`)];
  const findings: Finding[] = [];
  if (versions.some((version) => compareMinor(version, OLDEST) < 0)) {
    findings.push(
      stop(`etcd ${listed(texts)}: upgrade to 3.5 first, because members of 3.4 cannot read what newer ones write`),
    );
  } else if (versions.some((version) => compareMinor(version, NEWEST) > 0)) {
    findings.push(stop(`etcd ${listed(texts)}: Quorate was tried with 3.5, 3.6 and 3.7 only`));
  } else if (versions.some((version) => compareMinor(version, first) !== 0)) {
    findings.push(stop(`members run etcd ${listed(texts)}: finish this upgrade first`));
  }
  if (versions.some(({ minor, patch }) => minor === OLDEST.minor && patch < FIRST_SOUND_PATCH)) {
    findings.push(look("etcd 3.5.0 to 3.5.2 may damage data when it is killed: upgrade to the latest 3.5 first"));
  }
  const spoken = new Set(present.flatMap(({ pages }) => pages.clusterVersion ?? []));
  const lower = [...spoken].find((text) => isOtherMinor(text, first));
  if (findings.length === 0 && lower !== undefined) {
    findings.push(
      stop(`members run etcd ${listed(texts)}, but the cluster still speaks ${shown(lower)}: wait until it follows`),
    );
  }
  return findings.length > 0 ? findings : [ok(`etcd ${listed(texts)}`)];
}

function isOtherMinor(text: string, version: Version): boolean {
  const spoken = parseVersion(text);
  return spoken === undefined || compareMinor(spoken, version) !== 0;
}

function judgeDowngrade({ downgrade }: ClusterView): Finding[] {
  if (downgrade === undefined) return [];
  return [
    about("downgrade").stop(
      `a downgrade to ${shown(downgrade)} is under way: finish it, or run "etcdctl downgrade cancel"`,
    ),
  ];
}

function judgeHealth({ members }: ClusterView): Finding[] {
  const { ok, stop } = about("health");
  const findings = members.flatMap(({ member, seen }) => {
    const name = nameOf(member);
    if (member.name === "" && "fault" in seen) {
      return [stop(`${name} was added and has not started (${shown(member.peerURLs.join(","))}): start or remove it`)];
    }
    if ("fault" in seen) return [stop(`${name} does not answer: ${shown(seen.fault)}`)];
    const { read } = seen.value;
    return "fault" in read ? [stop(`${name} cannot read: ${shown(read.fault)}`)] : [];
  });
  return findings.length > 0 ? findings : [ok(`${counted(members.length, "member")}, each answers and reads`)];
}

function judgeLeader(cluster: ClusterView): Finding[] {
  const { ok, stop } = about("leader");
  const id = leaderOf(cluster);
  if (id === undefined) {
    const isAnyNamed = presentIn(cluster).some(({ status }) => status.leader !== 0n);
    return [stop(isAnyNamed ? "the members do not agree on a leader" : "there is none")];
  }
  const leader = cluster.members.find(({ member }) => member.ID === id);
  return [ok(leader === undefined ? idToHex(id) : nameOf(leader.member))];
}

function judgeQuorum(cluster: ClusterView): Finding[] {
  const { members } = cluster;
  const { ok, look, stop } = about("quorum");
  const voters = members.filter(({ member }) => !member.isLearner);
  const left = voters.filter(({ seen }) => "value" in seen).length - 1;
  const findings = members
    .filter(({ member }) => member.isLearner)
    .map(({ member }) => about("learner").look(`${nameOf(member)} has no vote; change it like the others`));
  const wait = `some ${secondsFor(bytesInUse(cluster))} s`;
  if (voters.length === 1) {
    findings.push(
      look(`the only voter: clients wait while it changes, ${wait}. Add two members first, and nobody has to`),
    );
  } else if (voters.length === 2) {
    findings.push(
      look(`two voters: clients wait while each of them changes, ${wait}. Add a third member first, and nobody has to`),
    );
  } else if (left <= voters.length / 2) {
    findings.push(stop(`only ${left} of ${voters.length} voters would be left while one changes: clients would wait`));
  } else {
    findings.push(ok(`writes go on with ${left} of ${voters.length} voters while one changes`));
  }
  return findings;
}

function judgeLag(cluster: ClusterView): Finding[] {
  const { ok, stop } = about("log");
  const present = presentIn(cluster);
  const last = Math.max(0, ...present.map(({ status }) => status.raftIndex));
  const behind = (member: Present): number => last - member.status.raftAppliedIndex;
  const late = present.filter((member) => behind(member) > MAX_BEHIND);
  if (late.length > 0) {
    return late.map((one) =>
      stop(`${nameOf(one.member)} is ${behind(one)} entries behind: wait until it has caught up`),
    );
  }
  const revision = Math.max(0, ...present.map(({ status }) => status.header?.revision ?? 0));
  return [ok(`revision ${revision}, index ${last}; nobody is far behind`)];
}

/** The Date header has whole seconds: only what cannot be explained by them counts. */
function judgeClocks(cluster: ClusterView): Finding[] {
  const { ok, look } = about("clocks");
  const clocks = presentIn(cluster).flatMap(({ member, pages }) =>
    pages.clock === undefined ? [] : [{ ...pages.clock, name: nameOf(member) }],
  );
  if (clocks.length < 2) return [];
  const ahead = clocks.reduce((a, b) => (b.leastMs > a.leastMs ? b : a));
  const late = clocks.reduce((a, b) => (b.mostMs < a.mostMs ? b : a));
  const apartMs = ahead.leastMs - late.mostMs;
  if (apartMs < CLOCKS_APART_MS) return [ok("equal, as far as whole seconds tell")];
  return [
    look(
      `${ahead.name} is at least ${Math.floor(apartMs / 1_000)} s ahead of ${late.name}: set them by NTP, for certificates and logs`,
    ),
  ];
}
