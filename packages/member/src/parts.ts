/** Assembles the parts of a member. Each owns its state; `Member` and `ReadyLoop` drive them. */

import { Succession } from "@quorate/raftkit";
import { Answers } from "./answers.ts";
import { Applier } from "./applier.ts";
import { Backlog } from "./backlog.ts";
import { ConfChanges } from "./conf-changes.ts";
import { type MemberOptions, type MemberPorts, type MemberStart, requestTimeoutMs } from "./member-options.ts";
import { RaftDriver } from "./raft-driver.ts";
import { LeaderTransfer } from "./replication/leader-transfer.ts";
import { Leadership } from "./replication/leadership.ts";
import { Proposals } from "./requests/proposals.ts";
import { Proposer } from "./requests/proposer.ts";
import { Reads } from "./requests/reads.ts";
import { RequestIds } from "./requests/request-ids.ts";
import { Duties } from "./upkeep/duties.ts";
import { Maintenance } from "./upkeep/maintenance.ts";

/**
 * Before it revokes leases, the leader confirms its leadership with a linearizable read. This symbol takes the place of
 * that read's caller.
 */
export const LEASE_ROUND: unique symbol = Symbol("lease round");

export type Parts<W> = {
  readonly options: MemberOptions;
  readonly ports: MemberPorts<W>;
  readonly ids: RequestIds;
  readonly raft: RaftDriver;
  readonly leadership: Leadership;
  readonly transfer: LeaderTransfer<W>;
  readonly succession: Succession;
  readonly proposals: Proposals<W>;
  readonly proposer: Proposer<W>;
  readonly reads: Reads<W | typeof LEASE_ROUND>;
  readonly applier: Applier<W>;
  readonly backlog: Backlog;
  readonly answers: Answers<W>;
  readonly confChanges: ConfChanges;
  readonly duties: Duties;
  readonly maintenance: Maintenance;
};

/** @throws RaftError `InvalidConfig`. */
export function newParts<W>(options: MemberOptions, start: MemberStart, ports: MemberPorts<W>): Parts<W> {
  const timeoutMs = requestTimeoutMs(options);
  const index = start.machine.appliedIndex;
  const applied = { index, term: index === 0 ? 0 : start.backend.committed.term };
  const { quotaBytes, maxRequestBytes, maxResponseBytes } = options;
  const ids = new RequestIds(options.id, options.startedAtMs);
  const raft = new RaftDriver(options, start, ports.backendBytes);
  const proposals = new Proposals<W>(timeoutMs);
  const applier = new Applier(
    proposals,
    { id: options.id, quotaBytes, maxResponseBytes, backendBytes: ports.backendBytes, figures: ports.figures },
    start,
    applied,
  );
  const answers = new Answers(applier);
  const backlog = new Backlog();
  return {
    options,
    ports,
    ids,
    raft,
    leadership: new Leadership(options, ports.activeSince),
    transfer: new LeaderTransfer(answers),
    succession: new Succession(),
    proposals,
    proposer: new Proposer({
      maxRequestBytes,
      electionMs: options.electionTicks * options.tickMs,
      ids,
      raft,
      proposals,
      backlog,
      answers,
      ownWaiter: ports.ownWaiter,
    }),
    reads: new Reads(timeoutMs, ids),
    applier,
    backlog,
    answers,
    confChanges: new ConfChanges(options.id, raft, start.confState),
    duties: new Duties(options),
    maintenance: new Maintenance(options, start, raft, ports),
  };
}
