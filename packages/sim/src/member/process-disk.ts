/** The disk and the client port of a simulated process, with the facts that the full-disk checker needs. */
import { latin1FromBytes, type Timers } from "@quorate/base";
import type { ControlPorts, HandOverObserver } from "@quorate/control";
import type { DiskSpace } from "@quorate/member";
import { LOW_DISK_BYTES } from "@quorate/storage";
import { getRequest, type PeerClient } from "./peer-request.ts";

export type DiskWorld = { readonly freeBytes: () => number; readonly resetClients: () => void };

/** Shorter than a server's, so that the policy settles within a fault. */
const POLL_TIMEOUT_MS = 500;
const DRAIN_MS = 200;

export class ProcessDisk {
  readonly port: ControlPorts["disk"];
  state: DiskSpace = "enough";
  /** Clients cannot connect. */
  isSuspended = false;
  /** Grows at the start and at the end of each leadership transfer, so it is odd during one. */
  transferEvents = 0;
  /** Peers that have missed a poll since the checker last cleared this set. */
  readonly silentPeers: Set<bigint> = new Set();

  constructor(timers: Pick<Timers, "after">, peers: PeerClient, world: DiskWorld) {
    this.port = {
      dirs: ["/data"],
      lowBytes: LOW_DISK_BYTES,
      freeBytes: (_dir, done) => done(world.freeBytes()),
      requestVersion: this.#versionPort(timers, peers),
      suspendClients: (done) => {
        this.isSuspended = true;
        timers.after(DRAIN_MS, () => {
          world.resetClients();
          done();
        });
      },
      resumeClients: () => {
        this.isSuspended = false;
      },
      onState: (space) => {
        this.state = space;
      },
    };
  }

  counting({ trying, ended }: HandOverObserver): HandOverObserver {
    this.transferEvents++;
    return {
      trying,
      ended: () => {
        this.transferEvents++;
        ended();
      },
    };
  }

  #versionPort(timers: Pick<Timers, "after">, { requestPeer }: PeerClient): ControlPorts["disk"]["requestVersion"] {
    return ({ id }, done) => {
      let isOver = false;
      const finish = (body: Uint8Array | undefined): void => {
        if (isOver) return;
        isOver = true;
        cancel();
        if (body === undefined) this.silentPeers.add(id);
        const fields = body && (JSON.parse(latin1FromBytes(body)) as { etcdserver: string; disk?: string });
        done(fields && { server: fields.etcdserver, isDiskLow: fields.disk === "low" });
      };
      const cancel = timers.after(POLL_TIMEOUT_MS, () => finish(undefined));
      requestPeer(id, getRequest("/version"), (response) =>
        finish(response?.status === 200 ? response.body : undefined),
      );
    };
  }
}
