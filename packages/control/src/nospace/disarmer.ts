/**
 * Lets a cluster accept writes again after space has been freed. In etcd the NOSPACE alarm stays until an operator
 * disarms it. One member cannot decide that from its own size, because each has its own file and quota.
 *
 * So the leader disarms the alarm once every voter has been well below its own quota for a while. The leader needs a
 * report from every voter that has ever started. A learner's report counts only if the learner responds and has an
 * alarm of its own. Members are polled only while an alarm is raised. Disarming too early is harmless, because the next
 * write that exceeds the quota raises the alarm again.
 *
 * An alarm that an operator has raised is not disarmed. The raft log does not record who raised an alarm, so each
 * member infers the cause of its own alarm:
 *
 *     from    to       when
 *     none    byHand   An alarm names the member, although it is well below its quota and any request would fit.
 *     none    byQuota  An alarm names the member otherwise.
 *     any     none     No alarm names the member.
 */
import type { EtcdServer } from "@quorate/api";
import { assert, type Cancel, idToHex, type Timers } from "@quorate/base";
import { type ClusterMember, isStarted } from "@quorate/machine";
import { AlarmAction, AlarmType, newAlarmRequest } from "@quorate/proto";
import { gather } from "../peers/gather.ts";
import type { Log, PeerResponse } from "../ports.ts";
import { parseSpaceReply, type SpaceReply, type SpaceReport, WELL_BELOW_SHARE } from "./space-report.ts";

/**
 * How long there must be enough space before the NOSPACE alarm is disarmed. The delay is for tools that free space and
 * then disarm the alarm themselves, and expect to find it still raised.
 */
const SETTLE_MS = 10_000;
const POLLS_PER_SETTLING = 10;
/** Each recent disarming doubles the wait before the next one. This is the maximum number of doublings. */
const MAX_DOUBLINGS = 5;
const RECENT_MS = 3_600_000;

export type NoSpaceDeps = {
  readonly server: Pick<EtcdServer, "memberId" | "machine" | "raft" | "limits" | "backendSize" | "now" | "propose">;
  readonly timers: Pick<Timers, "every">;
  /** Requests `SPACE_PATH` from a peer. Calls back exactly once, with undefined if there is no response. */
  readonly requestSpace: (id: bigint, done: (response: PeerResponse | undefined) => void) => void;
  readonly logger: Log;
};

type MemberReply = { readonly member: ClusterMember; readonly reply: SpaceReply };

export class NoSpaceDisarmer {
  readonly #isOn: boolean;
  readonly #settleMs: number;
  readonly #deps: NoSpaceDeps;
  /**
   * Whether this member's NOSPACE alarm was raised by its quota or by an operator. An alarm from before this process
   * started counts as "byQuota".
   */
  #ownAlarm: "none" | "byQuota" | "byHand" = "byQuota";
  /** True while a poll of the members' database sizes waits for responses. Only one poll runs at a time. */
  #isPolling = false;
  /** The time since which no poll has found a reason to keep the alarm. */
  #clearSinceMs: number | undefined;
  /** When this member last disarmed alarms, oldest first. It has at most `MAX_DOUBLINGS` entries. */
  #disarmedAtMs: readonly number[] = [];
  /** The last logged reason why the current alarm stays, so that it is not logged twice in a row. */
  #loggedObstacle: string | undefined;
  /** Cancels the timer. It is undefined before `start` and after `stop`, when nothing is disarmed. */
  #cancel: Cancel | undefined;

  /**
   * @param isOn The flag --auto-disarm-nospace.
   */
  constructor(isOn: boolean, deps: NoSpaceDeps, settleMs: number = SETTLE_MS) {
    this.#isOn = isOn;
    this.#settleMs = settleMs;
    this.#deps = deps;
  }

  get report(): SpaceReport {
    const isRaisedByHand = this.#ownAlarm === "byHand";
    return { isWellBelowQuota: this.#isWellBelowQuota, allowsDisarming: this.#isOn, isRaisedByHand };
  }

  /** Whether writes are refused until this member's file shrinks. */
  get needsSpace(): boolean {
    return this.#deps.server.machine.parts.alarms.has(AlarmType.NOSPACE) && !this.#isWellBelowQuota;
  }

  start(): void {
    this.afterStep();
    this.#cancel = this.#deps.timers.every(this.#settleMs / POLLS_PER_SETTLING, () => this.#tick());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /**
   * Decides whether a new NOSPACE alarm for this member came from its quota or from an operator. It runs right after
   * entries are applied, because the decision needs the database size before any space is freed.
   */
  afterStep(): void {
    const { server } = this.#deps;
    const { alarms } = server.machine.parts;
    if (!alarms.isAnyRaised || !alarms.list(AlarmType.NOSPACE).some(({ memberID }) => memberID === server.memberId))
      this.#ownAlarm = "none";
    else if (this.#ownAlarm === "none") {
      const anyRequestFits = server.backendSize.sizeBytes + server.limits.maxRequestBytes < server.limits.quotaBytes;
      this.#ownAlarm = this.#isWellBelowQuota && anyRequestFits ? "byHand" : "byQuota";
    }
  }

  get #isWellBelowQuota(): boolean {
    const { backendSize, limits } = this.#deps.server;
    return backendSize.sizeBytes <= WELL_BELOW_SHARE * limits.quotaBytes;
  }

  /** The members that NOSPACE alarms name. The list is empty unless this member is the leader and is running. */
  get #alarmed(): bigint[] {
    const { raft, machine } = this.#deps.server;
    if (this.#cancel === undefined || !raft.isLeader) return [];
    return machine.parts.alarms.list(AlarmType.NOSPACE).map(({ memberID }) => memberID);
  }

  #tick(): void {
    if (this.#isPolling) return;
    const alarmed = this.#alarmed;
    if (alarmed.length === 0) {
      this.#clearSinceMs = undefined;
      this.#loggedObstacle = undefined;
      return;
    }
    const { server, requestSpace } = this.#deps;
    const members = server.machine.parts.cluster
      .list()
      .filter(({ id, isLearner }) => !isLearner || alarmed.includes(id));
    this.#isPolling = true;
    gather<ClusterMember, MemberReply>(
      members.filter(({ id }) => this.#isOn || id === server.memberId),
      (member, done) => {
        if (member.id === server.memberId) done({ member, reply: this.report });
        else requestSpace(member.id, (response) => done({ member, reply: parseSpaceReply(response) }));
      },
      (replies) => {
        assert(this.#isPolling, "a poll ends once");
        this.#isPolling = false;
        this.#decide(replies);
      },
    );
  }

  #decide(replies: readonly MemberReply[]): void {
    const { server, logger } = this.#deps;
    const alarmed = this.#alarmed;
    if (alarmed.length === 0) return;
    // Select the alarms to disarm. An alarm that names no member was raised by an operator, and stays. Alarms of
    // removed members are disarmed elsewhere.
    const ended = replies.filter(
      ({ member, reply }) =>
        alarmed.includes(member.id) && (typeof reply === "object" ? !reply.isRaisedByHand : member.isLearner),
    );
    const obstacle =
      replies.map(obstacleIn).find(Boolean) ?? (ended.length === 0 ? "it was raised by hand" : undefined);
    if (obstacle !== undefined) {
      if (obstacle !== this.#loggedObstacle) logger.warn("the NOSPACE alarm stays raised", { reason: obstacle });
      this.#loggedObstacle = obstacle;
      this.#clearSinceMs = undefined;
      return;
    }
    const nowMs = server.now();
    this.#clearSinceMs ??= nowMs;
    const recent = this.#disarmedAtMs.filter((atMs) => nowMs - atMs < RECENT_MS);
    if (nowMs - this.#clearSinceMs < this.#settleMs * 2 ** recent.length) return;
    assert(server.raft.isLeader, "only the leader disarms the alarm");
    this.#disarmedAtMs = [...recent, nowMs].slice(-MAX_DOUBLINGS);
    this.#clearSinceMs = undefined;
    for (const { member } of ended) this.#disarm(member.id);
  }

  /** Proposes to disarm a member's alarm. If the proposal is lost, a later poll finds the alarm and tries again. */
  #disarm(memberID: bigint): void {
    const { server, logger } = this.#deps;
    logger.info("disarming the NOSPACE alarm: every voter is well below its quota", { from: idToHex(memberID) });
    const value = newAlarmRequest({ action: AlarmAction.DEACTIVATE, memberID, alarm: AlarmType.NOSPACE });
    server.propose(server.machine.parts.auth.ofMembers, { kind: "alarm", value }, () => {});
  }
}

function obstacleIn({ member, reply }: MemberReply): string | undefined {
  const who = `member ${member.name === "" ? "" : `${member.name} `}(${idToHex(member.id)})`;
  // Do not wait for a member that has never started: it has no data, and may never start.
  if (reply === "silent") return isStarted(member) && !member.isLearner ? `${who} does not respond` : undefined;
  if (reply === "unsupported") return `${who} runs etcd or an earlier release: disarm it with \`quorate alarm disarm\``;
  if (!reply.allowsDisarming) return `${who} has --auto-disarm-nospace=false`;
  return reply.isWellBelowQuota
    ? undefined
    : `${who} uses more than ${Math.round(100 * WELL_BELOW_SHARE)}% of its quota`;
}
