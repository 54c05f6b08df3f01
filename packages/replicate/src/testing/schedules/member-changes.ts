/** Adds, promotes and removes members, starts the new ones, and checks each change against its calls. */
import { hasCode, messageOf } from "@quorate/base";
import { type ConfChange, ConfChangeType } from "@quorate/proto";
import type { CallOptions } from "../../replica.ts";
import { url } from "../cluster.ts";
import type { Fleet, Serving } from "./fleet.ts";

type Change = { readonly kind: "adding" | "adding the non-voting" | "promoting" | "removing"; readonly id: number };

/** `denial` is an error that said that the call has changed nothing. */
type Request = Change & { readonly calledMs: number; denial?: string };

export class MemberChanges {
  readonly #fleet: Fleet;
  readonly #requests: Request[] = [];
  /** For each committed change, the calls that can have caused it. */
  readonly #causes = new Map<Change, readonly Request[]>();
  readonly #everNonVoters = new Set<number>();

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
    fleet.ledger.onChange = (change, by) => this.#committed(change, by);
  }

  get unusedId(): number {
    const { urls, removed } = this.#fleet.ledger.members;
    return Math.max(...this.#fleet.founders, ...[...urls.keys(), ...removed].map(Number)) + 1;
  }

  async request({ replica, id: caller }: Serving, { kind, id }: Change, options: CallOptions = {}): Promise<void> {
    const { context } = this.#fleet;
    const request: Request = { kind, id, calledMs: context.clock.nowMs };
    this.#requests.push(request);
    context.print(`${kind} ${id} at ${caller}`);
    if (kind.startsWith("adding") && id >= this.unusedId) this.#maybeStartEarly(id);
    try {
      if (kind === "removing") await replica.removeMember(id, options);
      else if (kind === "promoting") await replica.promoteMember(id, options);
      else await replica.addMember(id, url(id), { ...options, voter: kind === "adding" });
      if (!this.#hasEffect({ kind, id })) context.fail("members", `${kind} member ${id} succeeds without effect`);
    } catch (error) {
      context.print(`${kind} ${id} at ${caller}: ${messageOf(error)}`);
      if (!hasCode(error, "OutcomeUnknown")) request.denial = messageOf(error);
    }
  }

  checkDenials(): void {
    for (const [{ kind, id }, causes] of this.#causes)
      if (causes.every(({ denial }) => denial !== undefined))
        this.#fleet.context.fail(
          "outcomes",
          `${kind} member ${id} took effect, although its caller got: ${causes.at(-1)?.denial}`,
        );
  }

  #hasEffect({ kind, id }: Change): boolean {
    const { members, voters } = this.#fleet.ledger;
    if (members.removed.has(BigInt(id))) return true;
    if (kind === "removing" || kind === "promoting") return kind === "promoting" && voters.includes(id);
    return members.urls.has(BigInt(id)) && this.#everNonVoters.has(id) === (kind !== "adding");
  }

  #kindOf({ type, nodeId }: ConfChange): Change["kind"] {
    if (type === ConfChangeType.ConfChangeRemoveNode) return "removing";
    if (type === ConfChangeType.ConfChangeAddNode) return "promoting";
    return this.#fleet.ledger.members.nonVoters.has(nodeId) ? "adding the non-voting" : "adding";
  }

  /** The operator starts the new replica too early, and deletes its folder when it has been added. */
  #maybeStartEarly(id: number): void {
    const { context, sites } = this.#fleet;
    const { earlyStartRate } = context.plan.scarcity;
    if (earlyStartRate === 0 || sites.has(id) || !context.goesWrong(earlyStartRate)) return;
    context.note("early start", id);
    this.#fleet.add(id).start();
  }

  #committed(change: ConfChange, by: number): void {
    const { nodeId, id: changeId } = change;
    const { context, ledger, respondedMs, founders } = this.#fleet;
    const id = Number(nodeId);
    // Only the changes that a program has asked for have an id.
    if (changeId === 0n && this.#everNonVoters.has(id)) context.fail("members", `non-voter ${id} is promoted unasked`);
    if (changeId === 0n) return founders.includes(id) ? undefined : context.note("promotion", id);
    const kind = this.#kindOf(change);
    if (kind === "adding the non-voting") this.#everNonVoters.add(id);
    const causes = this.#requests.filter((request) => request.kind === kind && request.id === id && !request.denial);
    this.#causes.set({ kind, id }, causes);
    context.note(kind === "adding the non-voting" ? "adding a non-voter" : `${kind} a member`, id);
    const { voters } = ledger;
    const responders = voters.filter(
      (voter) => voter === by || (respondedMs.get(voter) ?? -1) >= (causes[0]?.calledMs ?? 0),
    );
    if (responders.length <= voters.length / 2)
      context.fail(
        "members",
        `${kind} member ${id} leaves the voters ${voters}, of which only [${responders}] responded`,
      );
    if (!kind.startsWith("adding")) return;
    // A wrong list may have made the early replica a voter. Its storage is then on record, and must not be deleted.
    if (ledger.hasMetWrongMembers && this.#fleet.sites.has(id)) return;
    this.#fleet.sites.get(id)?.retire();
    this.#fleet.sites.delete(id);
    if (context.goesWrong(context.plan.absentRate)) return;
    const site = this.#fleet.add(id);
    context.clock.at(context.clock.nowMs + context.delay(context.plan.faultMs), () => site.start());
  }
}
