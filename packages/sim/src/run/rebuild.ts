/**
 * Rebuilds a member's state from its disk alone: the last backend commit and the log entries after it. The result must
 * equal the running member's state (C5, C6).
 */
import { assert, Prng, silentLogger } from "@quorate/base";
import type { Opened } from "@quorate/host";
import type { Machine } from "@quorate/machine";
import { Member, memberStart } from "@quorate/member";
import { MemberStorage } from "@quorate/storage";
import type { MemberDump } from "../check/convergence-check.ts";
import { dumpOf } from "../check/convergence-dump.ts";
import { openState } from "../member/open-state.ts";
import type { SimBackend } from "../member/sim-backend.ts";
import type { DiskCopy, SimMember } from "../member/sim-member.ts";

/** The state of the running member. */
export function liveDump(member: SimMember): MemberDump {
  const { host } = member.running ?? {};
  assert(host !== undefined, "the member runs");
  return dump(member.lane, host.machine, host.backend);
}

/** The state that a restart from its disk reaches at the entry `upTo`. */
export function rebuiltDump(member: SimMember, upTo: number): MemberDump {
  const { machine, backend } = rebuild(member, member.copyOfDisk(), upTo);
  return dump(`${member.lane} rebuilt`, machine, backend);
}

/** Applies the log of `copy` up to the entry `upTo`, or by default its commit index. This uses the copy up. */
export function rebuild(member: SimMember, copy: DiskCopy, upTo?: number): Opened<SimBackend> {
  const { restored } = openLog(member, copy);
  const { backend } = copy;
  const machine = openState(backend, member.options.settings);
  const hardState = { ...restored.hardState, commit: upTo ?? restored.hardState.commit };
  const log = { ...restored, hardState, snapshot: restored.snapshot?.metadata };
  const start = memberStart(log, { backend, machine }, undefined);
  const ports = { backendBytes: () => 0, activeSince: () => undefined };
  const restarted = new Member<never>(member.memberOptions(new Prng("rebuild")), start, ports);
  while (restarted.step(0, []).more);
  return { machine: restarted.machine, backend };
}

export function openLog({ options }: SimMember, { disk }: DiskCopy): MemberStorage {
  return new MemberStorage(disk.files, {
    dir: disk.dir,
    metadata: new Uint8Array(0),
    logger: silentLogger,
    segmentSizeBytes: options.disk.segmentBytes,
  });
}

function dump(name: string, machine: Machine, backend: SimBackend): MemberDump {
  const { store } = machine.parts;
  while (store.compacting) store.stepCompaction(Number.MAX_SAFE_INTEGER);
  const { hash, revision, compactRevision } = store.hashKv(0).finish();
  return {
    name,
    appliedIndex: machine.appliedIndex,
    hashKv: { hash, revision, compactRevision },
    digests: store.compactionDigests,
    rows: dumpOf(backend),
  };
}
