/**
 * Turns the observations of a cluster into a list of problems, each with advice. It does no I/O, and also runs in a
 * browser. The texts contain unescaped names and errors from the cluster, so the code that shows them must escape them.
 */
import { checkCertificates } from "./certificates.ts";
import { checkCorruption, checkRetention, checkSpace } from "./data.ts";
import { hasLeader, type Observations, type ObservedMember } from "./observations.ts";
import type { Problem } from "./problem.ts";
import { checkCommits, checkProgress, checkSteppedDown } from "./progress.ts";
import { checkPeerPort, checkResponse, checkStrayEndpoints, failsOnCertificate } from "./reachability.ts";
import { recoveryAdvice, recoveryOf } from "./recovery.ts";
import { checkDuplicate, checkPeerUrl, checkReported, checkSettings } from "./reported.ts";
import { checkAuditLog, checkDisk, checkMemory, checkOpenFiles, checkRepair, checkSlowness } from "./resources.ts";

const MAY_BE_FULL = {
  text: 'A member also closes new connections if a client has leaked too many. Look for "rejected connection" in its log',
};

const BLAMES_NETWORK = /\b(?:network|MTU|firewalls?)\b/;

/**
 * Returns the problems, errors before warnings. A member that runs twice and certificate errors come first, since they
 * usually cause the others.
 */
export function diagnose(cluster: Observations): Problem[] {
  const problems = [
    ...checkCertificates(cluster),
    ...checkLeader(cluster),
    ...checkCommits(cluster),
    ...checkAccess(cluster),
    ...(cluster.supersededEndpoints ?? []).map(otherHistoryAt),
    ...checkCorruption(cluster),
    ...checkSpace(cluster),
    ...checkRetention(cluster),
    ...checkReported(cluster),
    ...checkSettings(cluster),
    ...cluster.members.flatMap((member) => checkMember(member, cluster)),
    ...checkStrayEndpoints(cluster),
  ];
  problems.sort((a, b) => Number(b.severity === "error") - Number(a.severity === "error"));
  const duplicates = problems.filter(({ kind, severity }) => kind === "peer_duplicate" && severity === "error");
  if (duplicates.length === 0) return problems;
  return [...duplicates, ...problems.filter((problem) => !duplicates.includes(problem)).map(besideDuplicate)];
}

/** A voter that runs twice loses messages, which looks like a bad network at the other members too. */
function besideDuplicate(problem: Problem): Problem {
  const advice = problem.advice.filter(({ text }) => !BLAMES_NETWORK.test(text));
  if (advice.length === problem.advice.length) return problem;
  const text = "The member that runs twice may cause this. Fix that first, and run this check again";
  return { ...problem, advice: [{ text }, ...advice] };
}

/** Checks one member. The problems of a read replica are only warnings, because the cluster does not depend on it. */
function checkMember(member: ObservedMember, cluster: Observations): Problem[] {
  if (cluster.supersededEndpoints?.some((url) => url === member.endpoint)) return [];
  const problems = [
    ...checkLinks(member, cluster),
    ...checkSteppedDown(member),
    ...checkSlowness(member),
    ...checkRepair(member),
    ...checkMemory(member),
    ...checkOpenFiles(member),
    ...checkDisk(member, cluster),
    ...checkAuditLog(member),
  ];
  return member.isReplica === true ? problems.map((problem) => ({ ...problem, severity: "warning" })) : problems;
}

/** Two processes with one ID break each other's connections, so the other checks would blame the network. */
function checkLinks(member: ObservedMember, cluster: Observations): Problem[] {
  const duplicate = checkDuplicate(member, cluster);
  if (duplicate.length > 0) return duplicate;
  return [checkResponse, checkProgress, checkPeerUrl, checkPeerPort].flatMap((check) => check(member, cluster));
}

function checkLeader(cluster: Observations): Problem[] {
  const { members, hasMemberList, authError } = cluster;
  if (hasLeader(cluster)) return [];
  if (members.every(({ state }) => state === undefined)) {
    if (authError !== undefined) return [];
    const refusing = members.find(failsOnCertificate);
    if (refusing !== undefined) {
      const advice = [{ text: "Fix the certificate, and run this check again. No member needs a restart" }];
      return [{ code: "Unreachable", severity: "error", summary: `No member can be asked: ${refusing.error}`, advice }];
    }
    const advice = [
      { text: "Check that the members are running, and that the endpoints, TLS settings and dial timeout are right" },
      ...(members.some(({ error = "" }) => /other end closed|ECONNRESET/.test(error)) ? [MAY_BE_FULL] : []),
    ];
    return [{ code: "Unreachable", severity: "error", summary: "No member responds", advice }];
  }
  const voters = members.filter(({ isLearner }) => !isLearner);
  const up = voters.filter(({ state }) => state !== undefined && state.repair?.isInProgress !== true).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const count = hasMemberList ? `: ${up} of ${voters.length} voters respond, and a quorum is ${quorum}` : "";
  const advice = recoveryAdvice(recoveryOf(cluster), cluster);
  const summary = `The cluster has no leader and accepts no writes${count}`;
  return [{ code: "NoLeader", severity: "error", summary, advice }];
}

function checkAccess({ authError, foreignEndpoints }: Observations): Problem[] {
  const problems = foreignEndpoints.map(
    (endpoint): Problem => ({
      code: "ForeignEndpoint",
      severity: "error",
      summary: `${endpoint} belongs to another cluster`,
      advice: [
        { text: "Remove it from the endpoints: a client that uses both clusters splits its data" },
        {
          text: "If both were one cluster before a restore or a forced start, stop the members of the one that you do not want, and keep their directories",
        },
      ],
    }),
  );
  if (authError === undefined) return problems;
  const summary = `This report is incomplete without a login: ${authError}`;
  const advice = [
    {
      text: "Log in as root, with --user or a client certificate. A password login needs a leader that commits, and on a slow link a longer --command-timeout",
    },
  ];
  return [...problems, { code: "AccessDenied", severity: "error", summary, advice }];
}

function otherHistoryAt(endpoint: string): Problem {
  const summary = `${endpoint} runs on a directory of another history, as from before a restore or a forced start, or with another --initial-cluster-token`;
  const advice = [
    {
      text: "Stop that member, and move its data directory aside. Keep it: it may have writes that this cluster lacks",
    },
    { text: "If this cluster has the data that you want, start that member empty, with --join ENDPOINTS --replace" },
  ];
  return { code: "OtherHistory", severity: "error", summary, advice };
}
