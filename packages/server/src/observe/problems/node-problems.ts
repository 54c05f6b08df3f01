/**
 * The list of a member's current problems, for `status`, the dashboard and the metrics. The list is never stored. Each
 * part of the member knows whether it is failing, and is asked when somebody looks, so no entry outlives its cause.
 */

import { PROBLEM_KINDS, type ProblemKind } from "@quorate/base";
import { dialFailureOf } from "@quorate/control";
import { textsOf } from "@quorate/flags";
import type { TlsFiles } from "@quorate/http";
import type { HealthReport } from "@quorate/proto";
import { systemResolver } from "@quorate/tls";
import type { ServerContext } from "../../context.ts";
import type { NodeMember } from "../../member/node-member-server.ts";
import { DataDirCheck } from "./node-data-dir-check.ts";
import { settingsSampler } from "./node-settings.ts";
import { PeerDenials } from "./peer-denials.ts";
import { PeerUrlCheck } from "./peer-url-check.ts";

type RuleFiles = Readonly<Record<"limitsFile" | "auditPolicy", { isValid(): boolean } | undefined>>;

/** The interval of the checks that need I/O. */
const CHECK_MS = 5_000;
/** Fewer unclean stops in an hour are no problem, because an operator or a power cut explains them. */
const MIN_UNCLEAN_STOPS = 3;

export class MemberProblems {
  readonly denials: PeerDenials;
  readonly #member: NodeMember;
  readonly #context: ServerContext;
  readonly #ruleFiles: RuleFiles;
  readonly #tlsFiles: Readonly<Record<"client" | "peer", TlsFiles | undefined>>;
  readonly #dataDir: DataDirCheck;
  readonly #peerUrls: PeerUrlCheck;
  readonly #settings: () => HealthReport["settings"];

  constructor(member: NodeMember, context: ServerContext, ruleFiles: RuleFiles) {
    const { config, logger, listeners, peerTls } = context;
    const { dir, hooks } = context.process;
    this.#member = member;
    this.#context = context;
    this.#ruleFiles = ruleFiles;
    this.#tlsFiles = { client: listeners.tlsFiles, peer: peerTls?.files };
    this.#settings = settingsSampler(member, config, this.#tlsFiles);
    this.#dataDir = new DataDirCheck(dir, () => member.backend.file, logger);
    this.denials = new PeerDenials({
      now: () => performance.now(),
      peers: () => member.machine.parts.cluster.list().filter(({ id }) => id !== member.memberId),
      isDialledBy: (id) => member.transport.isDialledBy(id),
    });
    this.#peerUrls = new PeerUrlCheck({
      configured:
        config.hasGivenPeerUrls && !hooks.acceptsOtherPeerUrls ? textsOf(config.initialAdvertisePeerUrls) : [],
      listed: () => member.machine.parts.cluster.members.get(member.memberId)?.peerUrls,
      addressesOf: (host) => systemResolver.addressesOf(host),
      logger,
    });
    void this.#peerUrls.check();
    member.sharedTimers.every(CHECK_MS, () => {
      if (hooks.isDisposable !== true) void this.#dataDir.check();
      void this.#peerUrls.check();
    });
  }

  /** Returns the part of the member's report that this class knows. */
  report(): Pick<HealthReport, "problems" | "settings" | "configuredPeerUrls"> {
    return { problems: this.list(), settings: this.#settings(), configuredPeerUrls: this.#peerUrls.published };
  }

  list(): HealthReport["problems"] {
    const found = this.#ask();
    const { transport } = this.#member;
    return PROBLEM_KINDS.flatMap((kind): HealthReport["problems"] => {
      const state = found[kind];
      const peers = Array.isArray(state) ? state : [];
      if (kind === "peer_duplicate")
        return peers.map((id) => ({ kind, peers: [id], amount: 0, addresses: transport.duplicatesOf(id) }));
      const amount = typeof state === "number" ? state : 0;
      return state === true || peers.length > 0 || amount > 0 ? [{ kind, peers, amount, addresses: [] }] : [];
    });
  }

  /** Returns for each kind whether the member has that problem, with which peers, or its amount (0 for none). */
  #ask(): Record<ProblemKind, boolean | bigint[] | number> {
    const [tlsFiles, { limitsFile, auditPolicy }] = [this.#tlsFiles, this.#ruleFiles];
    const { uncleanStops } = this.#context.process;
    const { machine, transport, repairMonitor, resources, etcdCopy, unwrittenFiles, leadership } = this.#member;
    const ids = [...machine.parts.cluster.members.keys()];
    const connected = ids.filter((id) => transport.activeSince(id) !== undefined);
    // While a peer's name does not resolve here, its address matches no certificate, not even the right one.
    const unmatched = this.denials.deniedFor("address");
    const isUnresolved = (id: bigint): boolean => dialFailureOf(transport.stats(id)?.dialError ?? "") === "name";
    return {
      data_missing: this.#dataDir.fault === "missing",
      data_read_only: this.#dataDir.fault === "read-only",
      inodes: this.#dataDir.fault === "inodes",
      damage: repairMonitor.isDamaged,
      client_tls_files: tlsFiles.client?.areUsable() === false,
      peer_tls_files: tlsFiles.peer?.areUsable() === false,
      limits_file: limitsFile?.isValid() === false,
      audit_policy: auditPolicy?.isValid() === false,
      peer_url: this.#peerUrls.differs,
      peer_revoked: this.denials.deniedFor("revoked"),
      peer_address: unmatched.filter((id) => !isUnresolved(id)),
      peer_name: this.denials.deniedFor("name"),
      peer_lookup: unmatched.filter(isUnresolved),
      peer_duplicate: ids.filter((id) => transport.duplicatesOf(id).length > 0),
      clock: connected.filter((id) => transport.stats(id)?.hasClockDrift),
      defrag: resources.defragmenter.isFailing,
      checkpoint: unwrittenFiles.checkpoint,
      etcd_copy: etcdCopy.isFailing,
      history_file: unwrittenFiles.history,
      tracing: this.#context.tracing?.isFailing === true,
      client_memory: resources.clientMemory.shortage,
      slow_disk: leadership.meter.slowSyncMs,
      unclean_stops: uncleanStops.recent >= MIN_UNCLEAN_STOPS && uncleanStops.recent,
    };
  }
}
