/** Writes the keys and leases of a backup to a member's new backend, as the old cluster had them. */
import type { Backend } from "@quorate/base";
import { leaseKey } from "@quorate/machine";
import { encodeRevision, META_FINISHED_COMPACT, META_SCHEDULED_COMPACT } from "@quorate/mvcc";
import { decodeLease, encodeKeyValue, encodeLease } from "@quorate/proto";
import type { Replay } from "../../snapshot/node-replay.ts";
import type { CurrentRows } from "./node-current-rows.ts";
import { findTtls } from "./node-lease-ttls.ts";
import { bucketRows, type Row, visitChanges, visitSnapshot } from "./node-rows.ts";
import type { Source } from "./node-source.ts";

type Pace = () => Promise<void> | undefined;

export type MemberRowsOptions = {
  readonly current: CurrentRows;
  /** Writes only what a compaction at the restored revision keeps. */
  readonly isCompacted: boolean;
  /** The total size of the backend rows for the changes after the snapshot. */
  readonly bytes: number;
  readonly unknownTtl: number;
};

export class MemberRows implements Replay {
  readonly bytes: number;
  readonly writesAllKeys: boolean;
  /** The leases whose TTL is not in the backup, and which get the value of --unknown-ttl. `run` fills this set. */
  readonly withoutTtl: Set<bigint> = new Set();
  readonly #source: Source;
  readonly #options: MemberRowsOptions;

  constructor(source: Source, options: MemberRowsOptions) {
    this.bytes = options.bytes;
    this.writesAllKeys = options.isCompacted;
    this.#source = source;
    this.#options = options;
  }

  async run(backend: Backend, pace: Pace): Promise<number> {
    const { revision: main } = this.#source.plan;
    await this.#resetRemainingTtls(backend, pace);
    await this.#putKeys(backend, pace);
    await this.#putLeasesWithoutTtl(backend, pace);
    if (this.#options.isCompacted)
      for (const key of [META_SCHEDULED_COMPACT, META_FINISHED_COMPACT])
        backend.put("meta", key, encodeRevision({ main, sub: 0 }));
    return main;
  }

  /**
   * Resets each lease to its full TTL. The remaining TTLs in the snapshot may be out of date, because a backup does not
   * record lease renewals.
   */
  async #resetRemainingTtls(backend: Backend, pace: Pace): Promise<void> {
    for (const { value } of bucketRows(this.#source.snapshotFile, "lease")) {
      const { ID, TTL, RemainingTTL } = decodeLease(value);
      if (RemainingTTL === 0) continue;
      putLease(backend, ID, TTL);
      await pace();
    }
  }

  async #putKeys(backend: Backend, pace: Pace): Promise<void> {
    const { current, isCompacted } = this.#options;
    const matches = current.matcher();
    const visit = ({ revision, isDelete, kv, stored, ttl }: Row): void => {
      const isCurrent = matches(revision);
      // Even a compacted restore keeps all events of the restored revision, so that a watch can start there.
      if (isCurrent || !isCompacted || revision.main === this.#source.plan.revision)
        backend.put("key", encodeRevision(revision, isDelete), stored ?? encodeKeyValue(kv));
      // A lease that was granted after the snapshot is restored only if it still has a key. A lease without keys has
      // most likely ended, and its owner must not be able to renew it.
      if (isCurrent && stored === undefined && kv.lease !== 0n) this.#addLease(backend, kv.lease, ttl);
    };
    if (isCompacted) await visitSnapshot(this.#source, { visit, pace });
    await visitChanges(this.#source, { visit, pace });
  }

  #addLease(backend: Backend, lease: bigint, ttl: number | undefined): void {
    const row = backend.get("lease", leaseKey(lease));
    if (ttl === undefined) return void (row === undefined && this.withoutTtl.add(lease));
    this.withoutTtl.delete(lease);
    if (row === undefined || decodeLease(row).TTL !== ttl) putLease(backend, lease, ttl);
  }

  /** Writes the leases whose puts were saved without a TTL. If they were left out, their keys would never expire. */
  async #putLeasesWithoutTtl(backend: Backend, pace: Pace): Promise<void> {
    const found = await findTtls(this.#source, this.withoutTtl);
    for (const lease of this.withoutTtl) {
      putLease(backend, lease, found.get(lease) ?? this.#options.unknownTtl);
      if (found.has(lease)) this.withoutTtl.delete(lease);
      await pace();
    }
  }
}

function putLease(backend: Backend, ID: bigint, TTL: number): void {
  backend.put("lease", leaseKey(ID), encodeLease({ ID, TTL, RemainingTTL: 0 }));
}
