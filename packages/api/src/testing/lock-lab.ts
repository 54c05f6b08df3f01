/** The test fixture for locks and elections: both services on an in-memory member, with a client. */
import { latin1FromBytes } from "@quorate/base";
import { readRange } from "@quorate/machine";
import { decodeKeyValue, newRangeRequest } from "@quorate/proto";
import { ElectionService } from "../election/election-service.ts";
import { LockQueue } from "../lock/lock-queue.ts";
import { LockService } from "../lock/lock-service.ts";
import { ServiceLab, type TestHooks } from "./service-lab.ts";
import type { SingleMemberOptions } from "./single-member.ts";
import { WatchedMember } from "./watched-member.ts";

export class LockLab extends ServiceLab {
  readonly server: WatchedMember;

  private constructor(t: TestHooks, server: WatchedMember) {
    const queue = new LockQueue(server, server.pump);
    super(t, server, [new LockService(queue), new ElectionService(queue)]);
    this.server = server;
  }

  /** Creates a lab in which the leases 1, 2 and 3 are granted. */
  static async start(t: TestHooks, options?: SingleMemberOptions): Promise<LockLab> {
    const lab = new LockLab(t, new WatchedMember(options));
    await lab.grant(1n, 2n, 3n);
    return lab;
  }

  /** All keys, in the order in which they were created. */
  get keys(): string[] {
    const request = newRangeRequest({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
    const found = readRange(this.server.machine.parts.store, request).rows.map(decodeKeyValue);
    return found.sort((a, b) => a.createRevision - b.createRevision).map(({ key }) => latin1FromBytes(key));
  }

  async grant(...ids: readonly bigint[]): Promise<void> {
    for (const ID of ids) await this.server.ask({ kind: "leaseGrant", value: { ID, TTL: 60 } });
  }

  /** Revokes a lease, which deletes its keys. */
  async revoke(ID: bigint): Promise<void> {
    await this.server.ask({ kind: "leaseRevoke", value: { ID } });
  }
}
