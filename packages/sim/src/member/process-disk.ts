/** The server's full-disk policy over a simulated process, with the facts that its checker needs. */
import { latin1FromBytes, silentLogger } from "@quorate/base";
import { DiskGuard, type DiskGuardDeps, handOver } from "@quorate/control";
import type { DiskSpace } from "@quorate/member";
import { LOW_DISK_BYTES } from "@quorate/storage";
import { getRequest, type PeerClient } from "./peer-request.ts";
import type { SimServer } from "./process.ts";

export type DiskWorld = { readonly freeBytes: () => number; readonly resetClients: () => void };

/** Shorter than a server's, so that the policy settles within a fault. */
const POLL_TIMEOUT_MS = 500;
const DRAIN_MS = 200;

export class ProcessDisk {
  readonly guard: DiskGuard;
  state: DiskSpace = "enough";
  /** Clients cannot connect. */
  isSuspended = false;
  /** Grows at the start and at the end of each leadership transfer, so it is odd during one. */
  transferEvents = 0;
  /** Peers that have missed a poll since the checker last cleared this set. */
  readonly silentPeers: Set<bigint> = new Set();

  constructor(server: SimServer, heartbeatMs: number, peers: PeerClient, world: DiskWorld) {
    const { memberId, version, timers } = server;
    const hasDiskSpace = (id: bigint): boolean => this.guard.hasSpace(id);
    this.guard = new DiskGuard({
      memberId,
      version,
      timers,
      logger: silentLogger,
      dirs: ["/data"],
      lowBytes: LOW_DISK_BYTES,
      freeBytes: (_dir, done) => done(world.freeBytes()),
      members: () => server.machine.parts.cluster.list(),
      requestVersion: this.#versionPort(server, peers),
      isLeader: () => server.raft.isLeader,
      transferLeadership: (done) => {
        this.transferEvents++;
        handOver(server, { heartbeatMs, hasDiskSpace, lastForwardedMs: () => 0, timers, logger: silentLogger }, () => {
          this.transferEvents++;
          done();
        });
      },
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
        server.host.push({ kind: "disk", space });
      },
    });
  }

  #versionPort({ timers }: SimServer, { requestPeer }: PeerClient): DiskGuardDeps["requestVersion"] {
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
