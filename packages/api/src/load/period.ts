/** The load counters of one period of the one-minute sliding window. */
import type { SlowRequest } from "@quorate/proto";
import { type Counts, newCounts } from "./counts.ts";
import { TopTable } from "./top-table.ts";

const MAX_SLOW_REQUESTS = 20;

export type Slow = Omit<SlowRequest, "ageMs"> & { readonly endedMs: number };

export class Period {
  readonly total: Counts = newCounts();
  readonly users: TopTable = new TopTable();
  readonly addresses: TopTable = new TopTable();
  readonly prefixes: TopTable = new TopTable();
  readonly keys: TopTable = new TopTable();
  /** The period's slow requests, slowest first. */
  readonly slow: Slow[] = [];
  /** The period's sequence number since the counters were created. */
  index = -1;
  isSampled = false;

  restart(index: number): void {
    this.index = index;
    this.isSampled = false;
    this.total.fill(0);
    this.slow.length = 0;
    for (const table of [this.users, this.addresses, this.prefixes, this.keys]) table.clear();
  }

  isAmongSlowest(durationMs: number): boolean {
    return durationMs > (this.slow[MAX_SLOW_REQUESTS - 1]?.durationMs ?? 0);
  }

  addSlow(request: Slow): void {
    this.slow.push(request);
    this.slow.sort((a, b) => b.durationMs - a.durationMs).splice(MAX_SLOW_REQUESTS);
  }
}
