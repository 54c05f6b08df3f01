/** The server's metric families: raft, health, client requests and peers. Names, types and labels are etcd's. */
import { idToHex, PROBLEM_KINDS } from "@quorate/base";
import { STALLS } from "@quorate/control";
import type { Exposition, Labels } from "@quorate/telemetry";
import type { LabelledCounter } from "./labelled.ts";
import type { Metrics, PeerMetrics } from "./metrics.ts";
import type { MetricsSources } from "./sources.ts";

export function writeServerFamilies(out: Exposition, metrics: Metrics, sources: MetricsSources): void {
  writeIdentity(out, sources);
  writeReplicas(out, sources);
  writeRaft(out, metrics, sources);
  writeRequests(out, metrics);
  writeHealth(out, metrics, sources);
  writeWatchSendLoop(out, metrics);
}

export function writeMemberId(out: Exposition, id: bigint): void {
  out.family("etcd_server_id", "gauge", "1 for the id of this member, in hexadecimal.");
  out.sample(1, ["server_id", idToHex(id)]);
}

function writeIdentity(out: Exposition, sources: MetricsSources): void {
  const clusterVersion = sources.clusterVersion();
  out.family("etcd_cluster_version", "gauge", "1 for the current cluster version.");
  if (clusterVersion !== undefined) out.sample(1, ["cluster_version", clusterVersion]);
  writeMemberId(out, sources.memberId);
  out.family("etcd_server_version", "gauge", "1 for the version that this server claims.");
  out.sample(1, ["server_version", sources.serverVersion]);
  out.family("etcd_server_feature_enabled", "gauge", "1 for an enabled feature gate.");
  for (const { name, stage, isEnabled } of sources.features())
    out.sample(isEnabled ? 1 : 0, ["name", name, "stage", stage]);
}

function writeRaft(out: Exposition, { server, disk }: Metrics, sources: MetricsSources): void {
  out
    .gauge("etcd_server_has_leader", "1 while this member knows a leader.", Number(sources.hasLeader()))
    .gauge("etcd_server_is_leader", "1 while this member is the leader.", Number(sources.isLeader()))
    .gauge("etcd_server_is_learner", "1 while this member is a learner.", Number(sources.isLearner()))
    .counter("etcd_server_leader_changes_seen_total", "Leader changes seen.", server.leaderChangesSeenTotal)
    .counter(
      "etcd_server_heartbeat_send_failures_total",
      "Heartbeats sent late, usually from disk or CPU overload.",
      server.heartbeatSendFailuresTotal,
    )
    .gauge("etcd_server_proposals_committed_total", "The committed index.", sources.committedIndex())
    .gauge("etcd_server_proposals_applied_total", "The applied index.", sources.appliedIndex())
    .gauge("quorate_raft_last_index", "The index of the last entry of the stored log.", sources.lastEntry().index)
    .gauge("quorate_raft_last_term", "The term of the last entry of the stored log.", sources.lastEntry().term)
    .gauge("etcd_server_proposals_pending", "Proposals that wait for their result.", sources.pendingProposals())
    .counter("etcd_server_proposals_failed_total", "Proposals that failed.", server.proposalsFailedTotal)
    .counter("etcd_server_slow_apply_total", "Batches of entries that took long to apply.", server.slowApplyTotal)
    .counter(
      "quorate_tracing_spans_dropped_total",
      "Spans that could not be exported.",
      server.tracingSpansDroppedTotal,
    )
    .counter("etcd_server_slow_read_indexes_total", "Read index requests that were slow.", server.slowReadIndexesTotal)
    .counter("etcd_server_read_indexes_failed_total", "Read index requests that failed.", server.readIndexesFailedTotal)
    .gauge(
      "etcd_server_snapshot_apply_in_progress_total",
      "1 while a snapshot from the leader is being applied.",
      server.snapshotApplyInProgress,
    )
    .counter("etcd_server_learner_promote_successes", "Learners that became voters.", server.learnerPromoteSuccesses)
    .gauge("etcd_server_quota_backend_bytes", "The backend quota in bytes.", sources.quotaBytes())
    .gauge("etcd_disk_defrag_inflight", "1 while the backend is defragmented.", disk.defragInflight);
  out.family("etcd_server_learner_promote_failures", "counter", "Failed learner promotions, by reason.");
  for (const [reason, count] of server.learnerPromoteFailures.entries()) out.sample(count, ["Reason", reason]);
}

function writeReplicas(out: Exposition, sources: MetricsSources): void {
  const replicas = sources.replicas();
  const isReplica = replicas.some(({ id }) => id === sources.memberId);
  out.gauge("quorate_server_is_replica", "1 if this member is a read replica.", Number(isReplica));
  out.family("quorate_replica_known", "gauge", "1 for each read replica of the cluster.");
  for (const { id } of replicas) out.sample(1, ["replica_id", idToHex(id)]);
  const help = "Committed entries that a read replica has not acknowledged. Only the leader reports it.";
  out.family("quorate_replica_lag_entries", "gauge", help);
  for (const { id, name, lag } of replicas)
    if (lag !== undefined) out.sample(lag, ["name", name, "replica_id", idToHex(id)]);
}

function writeRequests(out: Exposition, { server, network }: Metrics): void {
  const type = (name: string) => (counter: LabelledCounter) => {
    for (const [version, count] of counter.entries()) out.sample(count, ["client_api_version", version, "type", name]);
  };
  out.family("etcd_server_client_requests_total", "counter", "Client requests, by client version.");
  type("unary")(server.unaryRequests);
  type("stream")(server.streamRequests);
  out.family("etcd_server_apply_duration_seconds", "histogram", "Seconds to apply an entry.");
  server.applySeconds.writeTo(out, (op, success) => ["op", op, "success", success, "version", "v3"]);
  out.family("etcd_server_request_duration_seconds", "histogram", "Seconds to serve a request.");
  server.requestSeconds.writeTo(out, (op, success) => ["success", success, "type", op]);
  out.family("etcd_server_range_duration_seconds", "histogram", "Seconds to read a range.");
  server.rangeSeconds.writeTo(out, (_, success) => ["success", success]);
  const { clientGrpcReceivedBytesTotal: received, clientGrpcSentBytesTotal: sent } = network;
  out
    .counter("etcd_network_client_grpc_received_bytes_total", "Bytes received from gRPC clients.", received)
    .counter("etcd_network_client_grpc_sent_bytes_total", "Bytes sent to gRPC clients.", sent)
    .family("etcd_network_server_stream_failures_total", "counter", "Client streams that failed.");
  const failures: readonly [number, string, string][] = [
    [network.watchReceiveFailuresTotal, "watch", "receive"],
    [network.leaseKeepAliveReceiveFailuresTotal, "lease-keepalive", "receive"],
  ];
  for (const [count, api, kind] of failures) if (count > 0) out.sample(count, ["API", api, "Type", kind]);
}

function writeHealth(out: Exposition, { health }: Metrics, sources: MetricsSources): void {
  out
    .counter("etcd_server_health_success", "Successful /health checks.", health.successes)
    .counter("etcd_server_health_failures", "Failed /health checks.", health.failures)
    .family("etcd_debugging_server_alarms", "gauge", "1 for an alarm that is active.");
  for (const { memberId, alarm } of sources.alarms())
    out.sample(1, ["alarm_type", alarm, "server_id", idToHex(memberId)]);
  health.checks.writeTo(out);
  const filesHelp = "1 while this member turns new clients away because of its limit of open files.";
  out.gauge("quorate_server_out_of_files", filesHelp, Number(sources.isOutOfFiles()));
  const current = sources.problems().map(({ kind }) => kind);
  out.family("quorate_server_problem", "gauge", "1 while this member has this problem.");
  for (const kind of PROBLEM_KINDS) out.sample(Number(current.includes(kind)), ["kind", kind]);
  const stopsHelp = "How often this member has started after a kill or a crash in the last hour.";
  out.gauge("quorate_server_unclean_stops_recent", stopsHelp, sources.uncleanStops());
  out.family(
    "quorate_server_stalled",
    "gauge",
    "1 while this member's work makes no progress, by the stage that waits.",
  );
  for (const cause of STALLS) out.sample(Number(sources.stall() === cause), ["cause", cause]);
}

function writeWatchSendLoop(out: Exposition, { server }: Metrics): void {
  const name = "etcd_debugging_server_watch_send_loop";
  out
    .histogram(`${name}_watch_stream_duration_seconds`, "Seconds to send a response of a watch.", server.watchSendLoop)
    .histogram(
      `${name}_watch_stream_duration_per_event_seconds`,
      "Seconds to send a response of a watch, divided by its events.",
      server.watchSendLoopPerEvent,
    )
    .histogram(
      `${name}_control_stream_duration_seconds`,
      "Seconds to send a control response of a watch.",
      server.watchSendLoopControl,
    )
    .histogram(
      `${name}_progress_duration_seconds`,
      "Seconds to send a progress notification.",
      server.watchSendLoopProgress,
    );
}

/** Writes the metrics that have one series per peer. A single-member cluster exports only `known_peers`. */
export function writePeerFamilies(out: Exposition, { network }: Metrics, sources: MetricsSources): void {
  const local = idToHex(sources.memberId);
  const samples = sources.peers().map((peer) => ({ ...peer, hex: idToHex(peer.id) }));
  const between = (hex: string): Labels => ["Local", local, "Remote", hex];
  out.family("etcd_network_known_peers", "gauge", "1 for each member, this one included; 0 for a removed one.");
  const known = new Map([sources.memberId, ...samples.map(({ id }) => id)].map((id) => [id, 1]));
  for (const id of sources.removedIds()) known.set(id, 0);
  for (const [id, value] of known) out.sample(value, between(idToHex(id)));
  out.family("etcd_network_active_peers", "gauge", "1 for a peer whose connection is up.");
  for (const { hex, isActive } of samples) out.sample(Number(isActive), between(hex));
  out.family("etcd_network_peer_sent_bytes_total", "counter", "Bytes sent to a peer.");
  for (const { hex, stats } of samples) out.sample(stats.sentBytes, ["To", hex]);
  out.family("etcd_network_peer_received_bytes_total", "counter", "Bytes received from a peer.");
  for (const { hex, stats } of samples) out.sample(stats.receivedBytes, ["From", hex]);
  out.family("etcd_network_peer_sent_failures_total", "counter", "Messages that did not reach a peer.");
  for (const { hex, stats } of samples) out.sample(stats.sendFailures + stats.dropped, ["To", hex]);

  const peers = Array.from(network.peers, ([id, peer]) => ({ hex: idToHex(id), peer }));
  out.family("etcd_network_disconnected_peers_total", "counter", "Connections to a peer that were lost.");
  for (const { hex, peer } of peers) if (peer.disconnectedTotal > 0) out.sample(peer.disconnectedTotal, between(hex));
  out.family("etcd_network_peer_round_trip_time_seconds", "histogram", "Round-trip time to a peer, in seconds.");
  for (const { hex, peer } of peers)
    if (peer.roundTripSeconds.count > 0) out.buckets(peer.roundTripSeconds, ["To", hex]);

  const count = (
    name: string,
    type: "counter" | "gauge",
    label: string,
    help: string,
    of: (peer: PeerMetrics) => number,
  ) => {
    out.family(name, type, help);
    for (const { hex, peer } of peers) if (type === "gauge" || of(peer) > 0) out.sample(of(peer), [label, hex]);
  };
  const failures = "etcd_network_peer_received_failures_total";
  count(failures, "counter", "From", "Failures to receive from a peer.", (p) => p.receiveFailuresTotal);
  const sends = "etcd_network_snapshot_send";
  count(`${sends}_success`, "counter", "To", "Snapshots that were sent.", (p) => p.snapshotSendSuccesses);
  count(`${sends}_failures`, "counter", "To", "Snapshots that could not be sent.", (p) => p.snapshotSendFailures);
  count(`${sends}_inflights_total`, "gauge", "To", "Snapshots being sent.", (p) => p.snapshotSendsInflight);
  const receives = "etcd_network_snapshot_receive";
  count(`${receives}_success`, "counter", "From", "Snapshots received.", (p) => p.snapshotReceiveSuccesses);
  count(`${receives}_failures`, "counter", "From", "Failed snapshot receives.", (p) => p.snapshotReceiveFailures);
  count(`${receives}_inflights_total`, "gauge", "From", "Snapshots being received.", (p) => p.snapshotReceivesInflight);
  out.family(`${sends}_total_duration_seconds`, "histogram", "Seconds to send a snapshot.");
  for (const { hex, peer } of peers)
    if (peer.snapshotSendSeconds.count > 0) out.buckets(peer.snapshotSendSeconds, ["To", hex]);
  out.family(`${receives}_total_duration_seconds`, "histogram", "Seconds to receive a snapshot.");
  for (const { hex, peer } of peers)
    if (peer.snapshotReceiveSeconds.count > 0) out.buckets(peer.snapshotReceiveSeconds, ["From", hex]);
}
