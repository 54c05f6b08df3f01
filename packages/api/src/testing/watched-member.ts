/** A single member that flushes the watch pump after each applied entry, as a real one does. */

import type { Caller } from "@quorate/host";
import type { InternalRaftRequestBody } from "@quorate/proto";
import type { Settled } from "../etcd-server.ts";
import { WatchPump } from "../watch/pump.ts";
import { SingleMember } from "./single-member.ts";

export class WatchedMember extends SingleMember {
  readonly pump: WatchPump = new WatchPump(this);

  override propose(caller: Caller, body: InternalRaftRequestBody, settle: (settled: Settled) => void): void {
    super.propose(caller, body, (settled) => {
      settle(settled);
      this.pump.flush();
    });
  }
}
