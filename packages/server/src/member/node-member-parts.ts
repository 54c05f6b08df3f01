/** Defines a running member's options and callbacks, and creates its host, transport and backends. */
import type { ServiceLimits, SignedTokens } from "@quorate/api";
import type { StartError } from "@quorate/base";
import type { ControlPorts, RepairStatus } from "@quorate/control";
import { MemberHost } from "@quorate/host";
import { nodeTimers } from "@quorate/http";
import type { ClusterMember } from "@quorate/machine";
import type { MemberOptions } from "@quorate/member";
import { type LmdbBackend, withCallbacks } from "@quorate/storage";
import type { SlowLog, Tracer } from "@quorate/telemetry";
import type { Config } from "../config/config.ts";
import { memberObserver } from "../observe/metrics/observers.ts";
import { type PeerImage, PeerLinks, type PeerLinksDeps, type PeerLinksOptions } from "../peers/node-peer-links.ts";
import type { BackendOptions, OpenedData } from "../start/node-open-data.ts";
import { NodeBackends } from "./node-backends.ts";
import { HistoryFile } from "./node-history.ts";
import type { IndexCheckpoints } from "./node-index-checkpoints.ts";
import { NodeMemory } from "./node-memory.ts";
import { SharedTimers } from "./shared-timers.ts";

export type NodeMemberOptions = PeerLinksOptions & {
  readonly config: Config;
  readonly member: MemberOptions;
  readonly limits: ServiceLimits;
  readonly signedTokens: SignedTokens | undefined;
  readonly backend: BackendOptions;
};

export type NodeMemberDeps = Omit<PeerLinksDeps, "host" | "timers"> &
  Pick<ControlPorts, "services" | "onServingChanged" | "onRepair"> &
  Pick<ControlPorts["disk"], "suspendClients" | "resumeClients"> & {
    readonly slow: SlowLog;
    /** Records spans for proposals and read indexes. */
    readonly tracer: Tracer | undefined;
    /** The members that the backend lists, or the members from the flags if the backend has none yet. */
    readonly knownMembers: readonly ClusterMember[];
    /** Called each time the member has processed a batch of events. */
    readonly afterStep: () => void;
    readonly onLeadChanged: () => void;
    readonly onFatal: (error: unknown) => void;
    readonly onOtherHistory: (refusal: StartError) => void;
    readonly repairs: () => RepairStatus;
  };

type Host = MemberHost<LmdbBackend, PeerImage>;
export type MemberParts = {
  readonly host: Host;
  readonly links: PeerLinks;
  readonly backends: NodeBackends;
  readonly memory: NodeMemory;
  readonly historyFile: HistoryFile;
  readonly sharedTimers: SharedTimers;
};

/** Creates the `MemberHost`, which drives raft, and connects it to the WAL, the backend and the peer transport. */
export function partsOf(
  options: NodeMemberOptions,
  opened: OpenedData,
  deps: NodeMemberDeps,
  checkpoints: () => IndexCheckpoints,
): MemberParts {
  const { metrics, slow, logger } = deps;
  const { storage, start, state } = opened;
  const fail = (error: unknown): void => host.fail(error);
  const sharedTimers = new SharedTimers(nodeTimers, options.member.tickMs, () => performance.now());
  const links = new PeerLinks(options, opened, { ...deps, host: () => host, timers: sharedTimers });
  const backends = new NodeBackends(state.backend, {
    dir: options.dir,
    options: { ...options.backend, logger },
    metrics,
    checkpoints,
    fail,
  });
  const memory: NodeMemory = new NodeMemory(() => host.machine, options.config.memoryLimitBytes);
  const host: Host = new MemberHost(
    { ...options.member, maxResponseBytes: memory.maxValueBytes },
    { ...start, backend: state.backend },
    {
      log: { ...withCallbacks(storage, fail), read: (lo, hi, use) => void storage.read(lo, hi).then(use).catch(fail) },
      peers: links,
      backends,
      now: () => performance.now(),
      timers: nodeTimers,
      schedule: (turn) => void setImmediate(turn),
      logger,
      figures: memberObserver(metrics, slow, logger),
    },
  );
  host.watchable.maxRevisionEvents = memory.maxRevisionEvents;
  host.watchable.maxPreviousBytes = memory.maxValueBytes;
  return { host, links, backends, memory, sharedTimers, historyFile: new HistoryFile(options.dir, logger) };
}
