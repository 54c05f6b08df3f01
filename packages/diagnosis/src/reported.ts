/** Explains the problems that the members report about themselves, and compares the settings that they report. */
import { idToHex, type ProblemKind, type SettingName } from "@quorate/base";
import { hasLeader, labelOf, labelsOf, type Observations, type ObservedMember } from "./observations.ts";
import { LAST_LOG_LINES, type Problem, type Step } from "./problem.ts";

/**
 * In the summary, WHO stands for the members that report the problem, PEER for the peers that it concerns, and AMOUNT
 * for the range of the amounts that they report.
 */
type Explanation = readonly [summary: string, advice: string];

const READ_LOG = "The member's log names the cause";
const FIX_FILE = "Fix the file that the log names, or its owner and mode. The old contents stay in use until a restart";
const unusable = (file: string): Explanation => [`WHO cannot load ${file}, so the next start will fail`, FIX_FILE];

const EXPLANATIONS: Readonly<Record<Exclude<ProblemKind, "peer_url" | "peer_duplicate">, Explanation>> = {
  data_missing: [
    "The data files of WHO were deleted or moved, so the data there is lost at the next stop",
    "If they were moved, move them back. Otherwise stop no member until you have a snapshot of a healthy one, or a " +
      "dump. Then start one affected member at a time empty, with --join ENDPOINTS --replace",
  ],
  data_read_only: ["WHO cannot create files in the data directory", "Check its owner, mode and mount"],
  inodes: [
    "The disk of WHO is running out of inodes",
    "Delete other files there, but none of the data directory. `df -i` shows the count",
  ],
  damage: [
    "The data of WHO is damaged",
    "A repair needs --auto-repair and a healthy member. Otherwise replace the member, or restore a backup",
  ],
  client_tls_files: unusable("a certificate, key or revocation list of the client port"),
  peer_tls_files: unusable("a certificate, key or revocation list of the peer port"),
  limits_file: unusable("the limits file"),
  audit_policy: unusable("the audit policy"),
  peer_revoked: [
    "PEER is refused by WHO: its peer certificate is revoked",
    "Give it a new certificate and key; no restart is needed",
  ],
  peer_address: [
    "PEER is refused by WHO: its peer certificate lacks the address that it connects from",
    'Issue the certificate again with that address, which is logged in "rejected connection"; no restart is needed',
  ],
  peer_name: [
    "PEER is refused by WHO: its peer certificate has no allowed name",
    "Compare the certificate with --peer-cert-allowed-cn and --peer-cert-allowed-hostname",
  ],
  peer_lookup: [
    "PEER is refused by WHO: its host name does not resolve there, so its address cannot be verified",
    "Check the DNS record, and /etc/resolv.conf and the name servers of the members that refuse it",
  ],
  clock: ["The time at WHO differs from that at PEER by over a second", "Synchronize the clocks"],
  defrag: ["The last automatic defragmentation of WHO has failed", READ_LOG],
  checkpoint: ["WHO cannot save the index checkpoint, so the next start will be slow", READ_LOG],
  etcd_copy: ["WHO cannot update member/snap/db, the copy for etcd's tools", READ_LOG],
  history_file: ["WHO cannot store the history ID", READ_LOG],
  tracing: ["WHO cannot send traces to the collector", READ_LOG],
  client_memory: [
    "The clients of WHO hold AMOUNT% of the memory that they may; from 100%, the largest can open nothing more",
    "That client probably leaks, or one behind it if it is a proxy. Restart it, and make it close what it opens. If " +
      "it needs all that, give the members more memory",
  ],
  slow_disk: [
    "The disk of WHO is slow: a sync of the WAL takes AMOUNT ms",
    "Writes wait for these syncs, which should take under 10 ms. Check the disk of --data-dir or --wal-dir for " +
      "throttling, errors and other load, or move to a faster one",
  ],
  unclean_stops: [
    "WHO had AMOUNT unclean stops in the last hour",
    "It was killed or has crashed. Look for the OOM killer, a failing liveness probe or a short stop timeout, and " +
      `read the log before its last start: ${LAST_LOG_LINES}`,
  ],
};
const ERRORS: readonly string[] = ["data_missing", "damage"] satisfies ProblemKind[];
const DENIALS: readonly string[] = ["peer_revoked", "peer_address", "peer_name", "peer_lookup"] satisfies ProblemKind[];

const RESTART = "Give all members the same value, and restart them one at a time";
const COPY_LIST = "Some members accept a revoked certificate. Give all of them the newest list";
const SETTINGS: Readonly<Record<SettingName, readonly [flag: string, advice: string]>> = {
  quota: ["--quota-backend-bytes", `The smallest quota stops the writes of all. ${RESTART}`],
  request: ["--max-request-bytes", `A large request succeeds only at some members. ${RESTART}`],
  client_crl: ["--client-crl-file", COPY_LIST],
  peer_crl: ["--peer-crl-file", COPY_LIST],
  token: ["--auth-token", `Some members refuse the tokens of others. ${RESTART}`],
  cert_auth: ["--client-cert-auth", `A certificate identifies its user only at some members. ${RESTART}`],
  compaction: ["--auto-compaction-retention", `Only the value of the current leader applies. ${RESTART}`],
  heartbeat: ["--heartbeat-interval", `A leader with rare heartbeats can lose its leadership. ${RESTART}`],
  election: ["--election-timeout", `Members with a short timeout can depose a healthy leader. ${RESTART}`],
};

/** Members that report the same problem share one entry. */
export function checkReported({ members }: Observations): Problem[] {
  const reports = members.flatMap((member) =>
    (member.state?.health?.problems ?? []).flatMap(({ kind, peers, amount }) =>
      hasOwnCheck(member, kind)
        ? []
        : (peers.length === 0 ? [0n] : peers).map((peerId) => ({ member, kind, peerId, amount })),
    ),
  );
  return groupsOf(reports, ({ kind, peerId }) => `${kind} ${peerId}`).map((group) => {
    const { kind, peerId } = group[0]!;
    const reporters = group.map(({ member }) => member);
    const peer = members.find(({ id }) => id === peerId);
    // A later release may have further kinds.
    const [pattern, text] = new Map(Object.entries(EXPLANATIONS)).get(kind) ?? [`WHO: ${kind}`, READ_LOG];
    const peerLabel = peer === undefined ? idToHex(peerId) : labelOf(peer);
    const amounts = group.map(({ amount }) => amount);
    const range = [...new Set([Math.min(...amounts), Math.max(...amounts)])].join(" to ");
    const words: Record<string, string> = { WHO: labelsOf(reporters), PEER: peerLabel, AMOUNT: range };
    const summary = pattern.replace(/WHO|PEER|AMOUNT/g, (word) => words[word]!);
    const isSevere = ERRORS.includes(kind) || (kind === "client_memory" && Math.max(...amounts) >= 100);
    const isError = isSevere && reporters.some(({ isReplica }) => !isReplica);
    return { code: "MemberProblem", kind, severity: isError ? "error" : "warning", summary, advice: [{ text }] };
  });
}

/** Returns true if another check describes this problem: `checkPeerUrl`, `checkDuplicate` or `checkSlowness`. */
function hasOwnCheck({ state }: ObservedMember, kind: string): boolean {
  return (
    kind === "peer_url" || kind === "peer_duplicate" || (kind === "slow_disk" && state?.slowness?.cause === "disk")
  );
}

/** Returns true if `member` reports that it refuses the certificate of `peer`. */
export function denies(member: ObservedMember, peer: ObservedMember): boolean {
  const problems = member.state?.health?.problems ?? [];
  return problems.some(({ kind, peers }) => DENIALS.includes(kind) && peers.some((id) => id === peer.id));
}

/** Returns true if the membership lacks a configured peer URL of the member. */
export function hasOtherPeerUrl({ state, peerUrls }: ObservedMember): boolean {
  const { problems = [], configuredPeerUrls: urls = [] } = state?.health ?? {};
  // A member that lags may not know yet that it has been updated.
  const isUpdated = urls.length > 0 && urls.every((url) => peerUrls.includes(url));
  return !isUpdated && problems.some(({ kind }) => kind === "peer_url");
}

export function checkPeerUrl(member: ObservedMember, cluster: Observations): Problem[] {
  if (member.id === undefined || !hasOtherPeerUrl(member)) return [];
  const urls = member.state?.health?.configuredPeerUrls.join(",") || "URL";
  const listed = member.peerUrls.join(",") || "another one";
  const summary = `${labelOf(member)} is configured with the peer URL ${urls}, but the cluster has ${listed} for it`;
  const advice: Step[] = [
    {
      text: "If it has moved, tell the cluster before you move another member",
      command: ["member", "update", idToHex(member.id), `--peer-urls=${urls}`],
    },
    { text: "Otherwise correct its --initial-advertise-peer-urls" },
  ];
  if (!hasLeader(cluster))
    advice.push({ text: "That command needs a leader. If all members have moved, see docs/guides/members.md" });
  return [{ code: "MemberProblem", kind: "peer_url", severity: "warning", summary, advice }];
}

/** Reports a member whose peers are dialled by two live processes with its ID. */
export function checkDuplicate(member: ObservedMember, { members }: Observations): Problem[] {
  const report = members
    .flatMap(({ state }) => state?.health?.problems ?? [])
    .find(({ kind, peers, addresses }) => kind === "peer_duplicate" && peers[0] === member.id && addresses.length > 1);
  if (report === undefined) return [];
  const summary = `${labelOf(member)} runs twice: processes with its ID connect from ${report.addresses.join(" and from ")}`;
  const listed = member.peerUrls.length === 0 ? "the member's peer URL" : member.peerUrls.join(",");
  const advice = [
    {
      text: `One of them runs on a copy of the data directory. Keep the one at ${listed}, and stop the other for good`,
    },
    {
      text: "Then restart the one that you keep. If it refuses to start, start it empty with --join ENDPOINTS --replace",
    },
  ];
  return [{ code: "MemberProblem", kind: "peer_duplicate", severity: "error", summary, advice }];
}

/** A member that does not report a setting takes no part in its comparison. */
export function checkSettings({ members }: Observations): Problem[] {
  return Object.entries(SETTINGS).flatMap(([kind, [flag, text]]): Problem[] => {
    const valueAt = ({ state }: ObservedMember): string | undefined =>
      state?.health?.settings.find(({ name }) => name === kind)?.value;
    const groups = groupsOf(members.filter(valueAt), valueAt);
    if (groups.length < 2) return [];
    const values = groups.map((group) => `${valueAt(group[0]!)} at ${labelsOf(group)}`).join("; ");
    const summary = `The members differ in ${flag}: ${values}`;
    return [{ code: "SettingsDiffer", kind, severity: "warning", summary, advice: [{ text }] }];
  });
}

function groupsOf<T>(items: readonly T[], keyOf: (item: T) => string | undefined): T[][] {
  return [...new Set(items.map(keyOf))].map((key) => items.filter((item) => keyOf(item) === key));
}
