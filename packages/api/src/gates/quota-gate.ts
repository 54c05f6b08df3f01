/**
 * Checks the backend quota for requests that grow the database. The check runs before the request is validated. If a
 * request does not fit, the member first raises the cluster-wide NOSPACE alarm through the log, and then refuses the
 * request.
 */
import { fitsQuota } from "@quorate/machine";
import { AlarmAction, AlarmType, newAlarmRequest } from "@quorate/proto";
import type { EtcdServer } from "../etcd-server.ts";

export class QuotaGate {
  readonly #server: EtcdServer;
  /**
   * The callbacks that refuse requests once the proposed NOSPACE alarm is applied. There is one per open call at most.
   */
  #waiting: (() => void)[] = [];

  constructor(server: EtcdServer) {
    this.#server = server;
  }

  /** Whether both the quota and the disk have space for `cost` more bytes. */
  fits(cost: number): boolean {
    if (cost > 0 && this.#server.isDiskLow) return false;
    const { quotaBytes } = this.#server.limits;
    if (quotaBytes === Number.POSITIVE_INFINITY || fitsQuota(this.#server.backendSize.sizeBytes, cost, quotaBytes))
      return true;
    // A read replica raises no alarm. The voters check their own quotas when they apply its writes.
    return this.#server.machine.parts.cluster.isReplica(this.#server.memberId);
  }

  /** Raises this member's NOSPACE alarm, and calls back after the attempt. The request is refused either way. */
  raise(refuse: () => void): void {
    // A full disk raises no alarm: the refusal ends when space is freed.
    if (this.#server.isDiskLow) return refuse();
    const { machine, memberId } = this.#server;
    if (machine.parts.alarms.list(AlarmType.NOSPACE).some(({ memberID }) => memberID === memberId)) return refuse();
    this.#waiting.push(refuse);
    if (this.#waiting.length > 1) return;
    const value = newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID: memberId, alarm: AlarmType.NOSPACE });
    this.#server.propose(machine.parts.auth.ofMembers, { kind: "alarm", value }, () => {
      const waiting = this.#waiting;
      this.#waiting = [];
      for (const go of waiting) go();
    });
  }
}
