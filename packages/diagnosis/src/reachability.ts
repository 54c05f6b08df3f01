/**
 * Checks whether the members can be reached, both from this program and from their peers. A member that this program
 * cannot reach may still be healthy. So the advice is to remove a member only if its peers have lost contact with it
 * too.
 */
import { idToHex } from "@quorate/base";
import { refusedCertificate } from "@quorate/client";
import {
  hasLeader,
  labelOf,
  labelsOf,
  leaderOf,
  type Observations,
  type ObservedMember,
  viewOf,
} from "./observations.ts";
import { LAST_LOG_LINES, type Problem, type Step } from "./problem.ts";
import { denies, hasOtherPeerUrl } from "./reported.ts";

type DialFailure = { readonly why: string; readonly advice: string; readonly provesRunning?: true };

/** A waiting member keeps its client port closed, so from outside it cannot be told from one that is down. */
const MAY_BE_WAITING: Step = {
  text:
    "A member without data may be waiting for the other founders, a join or a restore. " +
    "`systemctl status quorate` on its machine, or its log, says what it waits for",
};
const MAY_HAVE_EXITED: Step = { text: `If it exits, the last line of its log says why: ${LAST_LOG_LINES}` };
const MAY_HAVE_FOUNDED: Step = {
  text:
    "If it has already run without that flag, it has founded another cluster, and now ignores the flag. " +
    "Then stop it, and move its data directory aside first",
};
const OTHER_FAILURE: DialFailure = {
  why: "the connection breaks",
  advice: "Check that this is its peer port, with the right scheme, and read the logs at both ends",
};
const DIAL_FAILURES: ReadonlyMap<string, DialFailure> = new Map([
  [
    "refused",
    {
      why: "the connection is refused",
      advice: "Check that its --listen-peer-urls cover that URL, and check the firewalls",
    },
  ],
  [
    "silent",
    {
      why: "the connection opens, but no response comes",
      advice:
        "Its process may hang on its disk, swap, or be suspended. Otherwise check the MTU and any proxy on the path",
      provesRunning: true,
    },
  ],
  [
    "usage",
    {
      why: "a peer certificate lacks a key usage",
      advice:
        "Issue the peer certificates again, with the extended key usages serverAuth and clientAuth; no restart is needed",
      provesRunning: true,
    },
  ],
  ["timeout", { why: "there is no response", advice: "Check the firewalls and routes between them" }],
  [
    "name",
    {
      why: "the host name does not resolve",
      advice:
        "Check the DNS record, and the callers' /etc/resolv.conf and name servers. Or correct the URL with `quorate member update`",
    },
  ],
  [
    "their_certificate",
    {
      why: "the certificate there is not accepted",
      advice: "Check the dates, host names and CA of its --peer-cert-file, and the callers' --peer-trusted-ca-file",
      provesRunning: true,
    },
  ],
  [
    "own_certificate",
    {
      why: "it refuses the caller's peer certificate",
      advice: "Check the dates, host names and CA of the callers' --peer-cert-file, and its --peer-trusted-ca-file",
      provesRunning: true,
    },
  ],
  [
    "tls",
    {
      why: "the two ends do not agree on TLS",
      advice: "Check that this URL and its --listen-peer-urls have the same scheme, and compare the TLS flags",
      provesRunning: true,
    },
  ],
  [
    "rejected",
    {
      why: "the server there rejects the request",
      advice:
        "Check that the URL leads to that member, and not to another member or cluster. The callers' logs have the response",
    },
  ],
]);

/**
 * Returns the advice to run `quorate member VERB ID`. Returns nothing without a leader, because the command would fail.
 */
export function memberCommand({ id }: ObservedMember, cluster: Observations, verb: string, text: string): Step[] {
  if (id === undefined || !cluster.hasMemberList || !hasLeader(cluster)) return [];
  return [{ text, command: ["member", verb, idToHex(id)] }];
}

/** Returns true if the connection to the member failed because one side did not accept the other's certificate. */
export function failsOnCertificate({ error = "" }: ObservedMember): boolean {
  return refusedCertificate(error) !== undefined;
}

/**
 * Returns the IDs of the members that have shown a sign of life, even if they do not respond here. It also works
 * without a member list, because the members report their peers by ID.
 */
export function knownToRun({ members }: Observations): bigint[] {
  return members.flatMap((member) => {
    const { connected = [], health } = member.state ?? {};
    const dialed = health?.peers.filter(({ dialFailure }) => DIAL_FAILURES.get(dialFailure)?.provesRunning) ?? [];
    const own = member.id !== undefined && failsOnCertificate(member) ? [member.id] : [];
    return [...own, ...connected, ...dialed.map(({ ID }) => ID)];
  });
}

export function checkResponse(member: ObservedMember, cluster: Observations): Problem[] {
  const { state, endpoint, error, isReplica } = member;
  if (state !== undefined && (error === undefined || state.health?.isOutOfFiles)) return [];
  if (endpoint === undefined) return [notStarted(member, cluster)];
  const label = `${isReplica ? "The read replica " : ""}${labelOf(member)}`;
  if (state === undefined && !isInContact(member, cluster)) {
    const advice = adviceForMissing(member, cluster);
    return [{ code: "MemberUnreachable", severity: "error", summary: `${label} cannot be reached: ${error}`, advice }];
  }
  const summary = `${label} is connected to the cluster, but cannot be reached from here: ${error}`;
  const other = member.isAskedByPeer
    ? ". If it has moved, `quorate status` prints the `member update` that it needs"
    : ", and that its --advertise-client-urls lead to its --listen-client-urls. " +
      "If that URL is for another network, add an address at which it can be reached to --endpoints";
  const what = failsOnCertificate(member) ? "that certificate" : `the path to ${placeOf(member)}${other}`;
  const advice = [{ text: `It is running, so do not remove it. Check ${what}` }];
  if (refusedCertificate(error ?? "") === "client")
    advice.push({ text: "If other members accept it, compare their --trusted-ca-file, --client-crl-file and clocks" });
  if (state === undefined) advice.push({ text: "Its own health has not been checked" });
  return [{ code: "MemberUnreachable", severity: "warning", summary, advice }];
}

/**
 * Returns true if the cluster is in contact with the member. The leader's list of connected peers decides. If that list
 * is unavailable, the other members' lists are used.
 */
function isInContact(member: ObservedMember, cluster: Observations): boolean {
  const leader = leaderOf(cluster);
  const replication = viewOf(leader, member)?.replication;
  if (replication === "silent" || replication === "stuck") return false;
  const witnesses = leader?.state?.connected === undefined ? cluster.members : [leader];
  return witnesses.some((witness) => witness.state?.hasLeader && isConnected(witness, member));
}

function isConnected({ state }: ObservedMember, { id }: ObservedMember): boolean {
  return id !== undefined && state?.connected?.includes(id) === true;
}

function placeOf({ isAskedByPeer, peerUrls, endpoint }: ObservedMember): string | undefined {
  return isAskedByPeer === true ? `its peer URL ${peerUrls.join(",")}` : endpoint;
}

function adviceForMissing(member: ObservedMember, cluster: Observations): Step[] {
  if (failsOnCertificate(member)) return [{ text: "It is running. Fix the certificate, and run this check again" }];
  const check = `read its log and check the path to ${placeOf(member)}`;
  if (knownToRun(cluster).some((id) => id === member.id))
    return [{ text: `Its process still runs, so ${check}, and to the other members. If it hangs, restart it` }];
  // The missing member may be healthy on the other side of a network partition. So advise its removal only if there is
  // a witness: a member that has a leader, and that reports which peers it is connected to.
  const isWitnessed = cluster.members.some(({ state }) => state?.hasLeader && state.connected !== undefined);
  const remove = (text: string): Step[] => (isWitnessed ? memberCommand(member, cluster, "remove", text) : []);
  if (member.isReplica === true) {
    const text = "The voters do not need it. Start it if it is down, or check its log and network";
    return [{ text }, MAY_HAVE_EXITED, MAY_BE_WAITING, ...remove("If it is gone for good, remove it")];
  }
  return [
    { text: `Start it if it is down. If it is running, ${check}` },
    MAY_HAVE_EXITED,
    MAY_BE_WAITING,
    ...remove("Only if its data is lost or damaged, start it empty with --join ENDPOINTS --replace, or remove it"),
    ...waitingFor(member, cluster),
  ];
}

function notStarted(member: ObservedMember, cluster: Observations): Problem {
  const [code, severity, label] = ["MemberNotStarted", "error", labelOf(member)] as const;
  if (member.isReplica === true) {
    const summary = `The read replica ${label} has not finished joining`;
    return {
      code,
      severity,
      summary,
      advice: [
        { text: "If it is running, wait, or read its log" },
        MAY_HAVE_EXITED,
        ...memberCommand(member, cluster, "remove", "If it is gone for good, remove it"),
      ],
    };
  }
  const start = `start it with --initial-cluster-state existing and the peer URL ${member.peerUrls.join(",")}`;
  const advice = [
    { text: `If it is joining, wait, or read its log. Otherwise ${start}` },
    MAY_HAVE_FOUNDED,
    MAY_HAVE_EXITED,
    ...memberCommand(member, cluster, "remove", "Or, if it was added by mistake, remove it"),
    ...waitingFor(member, cluster),
  ];
  return { code, severity, summary: `${label} was added but has not started`, advice };
}

/** Returns a note on the operations that a working cluster cannot complete while this member is missing. */
function waitingFor(member: ObservedMember, cluster: Observations): Step[] {
  if (!cluster.hasMemberList || !hasLeader(cluster)) return [];
  const alarm = member.endpoint === undefined ? "" : " or end a NOSPACE alarm";
  const upkeep = member.isLearner ? "" : `, and does not defragment${alarm} by itself`;
  return [{ text: `Until ${labelOf(member)} runs or is removed, the cluster cannot finish an upgrade${upkeep}` }];
}

function dialFailureOf(caller: ObservedMember, member: ObservedMember): DialFailure | undefined {
  const word = viewOf(caller, member)?.dialFailure;
  return word ? (DIAL_FAILURES.get(word) ?? OTHER_FAILURE) : undefined;
}

/** A member looks up the name of a peer that calls over TLS. If its name servers are silent, so is its peer port. */
function waitsForLookup(member: ObservedMember, caller: ObservedMember): boolean {
  return viewOf(member, caller)?.dialFailure === "name" && viewOf(caller, member)?.dialFailure === "silent";
}

/** Reports the peers that cannot connect to a running member. Read replicas need no link to each other. */
export function checkPeerPort(member: ObservedMember, { members }: Observations): Problem[] {
  const { state, peerUrls, isReplica } = member;
  if (state?.repair?.isInProgress || state?.health?.hasJustStarted || hasOtherPeerUrl(member)) return [];
  // If one end has reported why it refuses the other, the failed connections need no second explanation.
  const isExplained = (peer: ObservedMember): boolean =>
    denies(member, peer) ||
    waitsForLookup(member, peer) ||
    (denies(peer, member) && viewOf(peer, member)?.dialFailure === "their_certificate");
  const peers = members.filter((peer) => !(isReplica && peer.isReplica) && !isExplained(peer));
  const place = peerUrls.length === 0 ? "" : ` at ${peerUrls.join(",")}`;
  return [...new Set(peers.flatMap((peer) => dialFailureOf(peer, member) ?? []))]
    .filter(({ provesRunning }) => state !== undefined || provesRunning)
    .map((failure) => {
      const callers = labelsOf(peers.filter((peer) => dialFailureOf(peer, member) === failure));
      const summary = `${callers} cannot connect to ${labelOf(member)}${place}: ${failure.why}`;
      return { code: "PeerLink", severity: "warning", summary, advice: [{ text: failure.advice }] };
    });
}

/**
 * Names the members that respond only at a URL which they do not advertise. That is no problem, because it is also what
 * a healthy member looks like from the other side of a port mapping.
 */
export function describeDeadClientUrls({ members }: Observations): string | undefined {
  const places = members.flatMap((member) =>
    member.deadClientUrls?.length ? `${labelOf(member)} (${member.deadClientUrls.join(",")})` : [],
  );
  if (places.length === 0) return undefined;
  return (
    `From here, nothing responds at the advertised client URL of ${places.join(", ")}. Clients that take their ` +
    "endpoints from the member list will go there. Unless it is for another network, correct --advertise-client-urls."
  );
}

export function checkStrayEndpoints({ strayEndpoints = [], members }: Observations): Problem[] {
  const size = members.length === 1 ? "one member" : `${members.length} members`;
  const advice = [
    { text: `The cluster has ${size}. If another belongs there, start it on an empty directory with --join ENDPOINTS` },
    { text: "If you have done that already, wait. Its log says what it waits for" },
    {
      text: "If this is another address of a listed member, check that member. Otherwise remove it from the endpoints",
    },
  ];
  return strayEndpoints.map(({ endpoint, error }) => {
    const summary = `No member of this cluster is at ${endpoint}: ${error}`;
    return { code: "StrayEndpoint", severity: "warning", summary, advice };
  });
}
