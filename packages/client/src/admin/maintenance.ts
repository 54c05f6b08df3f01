/** The maintenance API. Calls that concern a single member take that member's endpoint. */
import { AlarmAction, AlarmType, DowngradeAction, MaintenanceService } from "@quorate/proto";
import { checkId, checkOptions, checkWhole, type StoredBytes } from "../bytes.ts";
import type { ClientCore } from "../core/client-core.ts";
import { ClientError, clientClosed } from "../core/errors.ts";
import type { RpcMethod } from "../core/ports.ts";
import { Feed } from "../feed.ts";
import { abortable } from "../iterators.ts";
import { printable } from "../json.ts";
import { choose } from "../op.ts";
import { CALL_OPTIONS, type CallOptions, onAbort, type Scope } from "../scope.ts";

export type MemberOptions = CallOptions & {
  /**
   * The endpoint of the member to ask. It need not be one of the client's endpoints. By default, any of the client's
   * endpoints is asked.
   */
  readonly endpoint?: string | undefined;
};

export type MemberStatus = {
  readonly clusterId: bigint;
  /**
   * An ID that changes with every bootstrap, restore and `--force-new-cluster`. It is undefined if the cluster has
   * members that run etcd or an earlier release.
   */
  readonly historyId: bigint | undefined;
  readonly memberId: bigint;
  /** Undefined if the member knows no leader. */
  readonly leader: bigint | undefined;
  readonly isLearner: boolean;
  /** A read replica is a learner that serves every request and is never promoted. */
  readonly isReplica: boolean;
  readonly version: string;
  readonly storageVersion: string;
  readonly revision: number;
  readonly raftTerm: number;
  readonly raftIndex: number;
  readonly raftAppliedIndex: number;
  /** The size of the database in bytes, including free pages. */
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** The quota in bytes, or undefined if the member does not report it. etcd 3.5 does not. */
  readonly dbSizeQuota: number | undefined;
  readonly errors: readonly string[];
};

export type Alarm = { readonly memberId: bigint; readonly type: "NOSPACE" | "CORRUPT" };
export type KeyspaceHash = { readonly hash: number; readonly revision: number; readonly compactRevision: number };

type SnapshotOptions = {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((receivedBytes: number, totalBytes: number) => void) | undefined;
};

/** What `Maintenance` needs of its client. */
export type MaintenanceDeps = {
  readonly scope: Scope;
  readonly core: ClientCore;
  /** Runs `work` with a temporary client for one endpoint. */
  readonly at: <T>(endpoint: string, work: EndpointWork<T>) => Promise<T>;
};

/** Work to do with a temporary client. `nextDown` waits until its connection is lost, and resolves to the reason. */
export type EndpointWork<T> = (scope: Scope, nextDown: () => Promise<string>) => Promise<T>;

const ALARMS = { NOSPACE: AlarmType.NOSPACE, CORRUPT: AlarmType.CORRUPT };
const DOWNGRADES = {
  validate: DowngradeAction.VALIDATE,
  enable: DowngradeAction.ENABLE,
  cancel: DowngradeAction.CANCEL,
};
const MEMBER_OPTIONS = ["endpoint", ...CALL_OPTIONS] as const;

export class Maintenance {
  readonly #deps: MaintenanceDeps;

  /** @internal */
  constructor(deps: MaintenanceDeps) {
    this.#deps = deps;
  }

  async status(options: MemberOptions = {}): Promise<MemberStatus> {
    checkOptions(options, MEMBER_OPTIONS);
    const knownId = options.endpoint === undefined ? this.#deps.core.history.current.historyId : 0n;
    const {
      header,
      historyId,
      hasStartedEmpty: _hasStartedEmpty,
      historyCopy: _historyCopy,
      leader,
      dbSizeQuota,
      downgradeInfo: _,
      ...rest
    } = await this.#ask(MaintenanceService.status, { history: { knownId } }, options);
    return printable({
      ...rest,
      clusterId: header?.clusterId ?? 0n,
      historyId: historyId || undefined,
      memberId: header?.memberId ?? 0n,
      revision: header?.revision ?? 0,
      leader: leader || undefined,
      dbSizeQuota: dbSizeQuota || undefined,
    });
  }

  /** Returns the free pages of one member's backend to the file system. By default it waits as long as that takes. */
  async defragment(endpoint: string, options: CallOptions = {}): Promise<void> {
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = options;
    await this.#deps.at(endpoint, async (scope, nextDown) => {
      // Ask for the status first, with the usual timeout, so that an unreachable member causes an error.
      const { isLearner, isReplica } = await scope.call(MaintenanceService.status, {}, options);
      // The Defragment call may have no deadline, and would retry forever at a learner or a dead member. So reject a
      // learner here, and stop waiting if the connection is lost.
      if (isLearner && !isReplica) throw new ClientError("FailedPrecondition", "a learner refuses to defragment");
      const end = await Promise.race([
        scope.call(MaintenanceService.defragment, {}, { signal, timeoutMs }),
        nextDown(),
      ]);
      if (typeof end === "string") throw new ClientError("Unavailable", `${endpoint}: ${end}`);
    });
  }

  /** A hash of all revisions up to `revision`. It is equal on all members with the same `compactRevision`. */
  async hashKV(options: MemberOptions & { readonly revision?: number | undefined } = {}): Promise<KeyspaceHash> {
    checkOptions(options, ["revision"], MEMBER_OPTIONS);
    const revision = checkWhole(options.revision, "revision", 0) ?? 0;
    const { hash, compactRevision, header } = await this.#ask(MaintenanceService.hashKV, { revision }, options);
    return { hash, compactRevision, revision: revision || (header?.revision ?? 0) };
  }

  async alarms(options?: CallOptions): Promise<Alarm[]> {
    const request = { action: AlarmAction.GET, memberID: 0n, alarm: AlarmType.NONE };
    const { alarms } = await this.#deps.scope.call(MaintenanceService.alarm, request, options);
    return alarms
      .filter(({ alarm }) => alarm !== AlarmType.NONE)
      .map(({ memberID, alarm }) =>
        printable({
          memberId: memberID,
          type: alarm === AlarmType.CORRUPT ? "CORRUPT" : "NOSPACE",
        }),
      );
  }

  async disarm({ memberId, type }: Alarm, options?: CallOptions): Promise<void> {
    const alarm = choose(ALARMS, type, "type of an alarm");
    const request = { action: AlarmAction.DEACTIVATE, memberID: checkId(memberId, "member"), alarm };
    await this.#deps.scope.call(MaintenanceService.alarm, request, options);
  }

  /**
   * Transfers the leadership to a voter. Only the current leader accepts this request, so the leader must be among the
   * client's endpoints.
   */
  async moveLeader(targetId: bigint, options: CallOptions = {}): Promise<void> {
    const request = { targetID: checkId(targetId, "member") };
    const { core, at } = this.#deps;
    await this.status(options);
    const others = core.pool.statuses.filter(({ isLearner, state }) => !isLearner && state !== "down");
    for (const { url } of others.sort((a, b) => Number(b.state === "ready") - Number(a.state === "ready"))) {
      try {
        await at(url, (scope) => scope.call(MaintenanceService.moveLeader, request, options));
        return;
      } catch (error) {
        if (!(error instanceof ClientError && (error.code === "NotLeader" || error.code === "Unavailable")))
          throw error;
      }
    }
    throw new ClientError("NotLeader", "none of the reachable endpoints is the leader");
  }

  /**
   * Streams a snapshot file from any endpoint. To choose the member, use `db.at(endpoint)`. The last 32 bytes are the
   * SHA-256 of the preceding bytes. The iteration throws if the transfer is incomplete.
   */
  snapshot(options: SnapshotOptions = {}): AsyncGenerator<StoredBytes, void> {
    return abortable(options?.signal, (signal) => this.#snapshot({ ...options, signal }));
  }

  /** Validates, enables or cancels a downgrade. Resolves to the cluster's version. */
  async downgrade(action: "validate" | "enable" | "cancel", version = "", options?: CallOptions): Promise<string> {
    const request = { action: choose(DOWNGRADES, action, "action"), version };
    return (await this.#deps.scope.call(MaintenanceService.downgrade, request, options)).version;
  }

  async *#snapshot(options: SnapshotOptions): AsyncGenerator<StoredBytes, void> {
    checkOptions(options, ["signal", "onProgress"]);
    const { onProgress } = options;
    const signal = options.signal;
    if (signal?.aborted === true) throw new ClientError("Aborted", "the call was aborted", { cause: signal.reason });
    const feed = new Feed<{ readonly blob: Uint8Array; readonly remainingBytes: number }>();
    const control = this.#deps.core.download(
      MaintenanceService.snapshot,
      {},
      {
        onMessage: (response) => feed.push(response, response.blob.length),
        onEnd: ({ error }) => feed.end(error),
      },
    );
    feed.attach(control);
    const stop = (error: ClientError): void => {
      control.close();
      feed.discard(error);
    };
    const cleanups = [onAbort(signal, stop), this.#deps.scope.add(() => stop(clientClosed()))];
    try {
      let received = 0;
      for await (const { blob, remainingBytes } of feed.read()) {
        received += blob.length;
        onProgress?.(received, received + remainingBytes);
        yield blob as StoredBytes;
      }
    } finally {
      control.close();
      for (const cleanup of cleanups) cleanup?.();
    }
  }

  #ask<Req, Res>(method: RpcMethod<Req, Res>, request: Req, options: MemberOptions): Promise<Res> {
    const call = (scope: Scope): Promise<Res> => scope.send(method, request, options);
    return options.endpoint === undefined ? call(this.#deps.scope) : this.#deps.at(options.endpoint, call);
  }
}
