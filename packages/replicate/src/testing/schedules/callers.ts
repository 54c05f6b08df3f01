/** The programs on the replicas, which make every public call, and check what it gives them. */
import { hasCode, messageOf } from "@quorate/base";
import { BackupReader } from "../../backup/backup-format.ts";
import { ReplicaError } from "../../errors.ts";
import type { CallOptions } from "../../replica.ts";
import { decodeReplicaSnapshot } from "../../snapshots/replica-snapshot.ts";
import { collect } from "../../snapshots/state-stream.ts";
import { Commands } from "./commands.ts";
import type { Fleet, Serving } from "./fleet.ts";
import { type Command, parseState } from "./journal.ts";
import { MemberChanges } from "./member-changes.ts";
import type { Call } from "./plan.ts";
import { INJECTED } from "./simulated-files.ts";

const MAX_MEMBERS = 5;

export class Callers {
  readonly commands: Commands;
  readonly changes: MemberChanges;
  /** The newest backup, and the state in it. */
  backup: { readonly bytes: Uint8Array; readonly state: readonly number[] } | undefined;
  readonly #fleet: Fleet;
  readonly #pending = new Set<{ readonly call: Call; readonly run: Serving }>();

  constructor(fleet: Fleet, earlier: readonly Command[] = []) {
    this.#fleet = fleet;
    this.commands = new Commands(fleet, earlier);
    this.changes = new MemberChanges(fleet);
  }

  /** The calls that running processes are waiting for. */
  get pending(): Call[] {
    return [...this.#pending].filter(({ run }) => run.loop.isAlive).map(({ call }) => call);
  }

  call(call: Call, run: Serving): void {
    const { context } = this.#fleet;
    const pending = { call, run };
    const controller = context.goesWrong(context.plan.abortRate) ? new AbortController() : undefined;
    if (controller !== undefined) run.loop.after(context.delay(500), () => controller.abort());
    const timeoutMs = context.goesWrong(context.plan.abortRate) ? 1 + context.delay(15_000) : undefined;
    const failed = (error: unknown): void => {
      // A replica that has resumed meets the damage of its snapshot only when it reads it.
      if (call === "backup" && hasCode(error, "Corrupt") && this.#fleet.sites.get(run.id)?.undamaged) return;
      if (!(error instanceof ReplicaError) && !hasCode(error, "NoSpace") && !messageOf(error).includes(INJECTED))
        context.fail("progress", `${call}() at replica ${run.id} fails with: ${messageOf(error)}`);
    };
    this.#pending.add(pending);
    run.loop.post(() => {
      context.note(call, `at ${run.id}`);
      void this.#make(call, run, { signal: controller?.signal, timeoutMs })
        .catch(failed)
        .then(() => this.#pending.delete(pending));
    });
  }

  async read({ id, replica, journal }: Serving, options: CallOptions = {}): Promise<void> {
    const { ledger, context } = this.#fleet;
    const { acknowledged } = ledger;
    await replica.read(options);
    const { applied = 0, diverged = [] } = replica.status() ?? {};
    ledger.checkServed(`a read at replica ${id}`, journal, Math.max(acknowledged, ledger.countUpTo(applied)));
    if (diverged.length > 0) context.fail("states", `replica ${id} reports a divergence`);
  }

  async #make(call: Call, run: Serving, options: CallOptions): Promise<unknown> {
    const { commands, changes } = this;
    const {
      context: { prng },
      ledger,
    } = this.#fleet;
    const members = [...ledger.members.urls.keys()].map(Number);
    const anyId = members.length > 0 && prng.chance(0.9) ? prng.pick(members) : 1 + prng.below(changes.unusedId);
    switch (call) {
      case "propose":
        return commands.propose(run, commands.draw(), options);
      case "retry":
        return commands.propose(run, commands.drawRetry(), options);
      case "proposeAsLeader":
        return commands.propose(run, { ...commands.draw(), term: run.task?.term }, options);
      case "read":
        return this.read(run, options);
      case "addMember":
      case "addNonVoter": {
        const id = members.length < MAX_MEMBERS ? changes.unusedId + prng.below(2) : anyId;
        return changes.request(run, { kind: call === "addMember" ? "adding" : "adding the non-voting", id }, options);
      }
      case "promoteMember":
        return changes.request(run, { kind: "promoting", id: anyId }, options);
      case "removeMember":
        return changes.request(run, { kind: "removing", id: anyId }, options);
      case "transferLeadership":
        return run.replica.transferLeadership(anyId, options);
      case "snapshot":
        return run.replica.snapshot(options);
      case "backup":
        return this.#takeBackup(run, options);
    }
  }

  /** Reads a backup slowly. The oldest machine that may restore it must get the state at its index. */
  async #takeBackup({ id, replica, loop }: Serving, options: CallOptions): Promise<void> {
    const { context, ledger } = this.#fleet;
    const applied = replica.status()?.applied ?? 0;
    const local = context.prng.chance(0.3);
    const acknowledged = local ? 0 : ledger.acknowledged;
    async function* slowly(): AsyncGenerator<Uint8Array> {
      for await (const chunk of replica.backup(local ? { ...options, local } : options))
        yield await loop.sleep(context.delay(100)).then(() => chunk);
    }
    const bytes = await collect(slowly());
    const { header, data, state: chunks } = await new BackupReader(bytes).read();
    const state = parseState(await collect(chunks), decodeReplicaSnapshot(data).version);
    if (header.index < applied || !ledger.isStateAt(header.index, state))
      context.fail("states", `a backup of replica ${id} has a state that the log did not produce`);
    if (state.length < acknowledged)
      context.fail("reads", `a backup of replica ${id} has ${state.length} of ${acknowledged} commands`);
    this.backup = { bytes, state };
  }
}
