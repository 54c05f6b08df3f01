/** Checks that a cluster serves again in time: after its faults have ended, and after a planned stop. */
import { futureVotersOf } from "../../members.ts";
import type { Callers } from "./callers.ts";
import type { Fleet, Serving } from "./fleet.ts";
import type { Site } from "./site.ts";

/** The README states these two times. The first includes the pauses and restores that have already begun. */
const RECOVERY_MS = 30_000;
const HANDOVER_MS = 2_000;

/** Ends the faults, and follows the advice of the errors. All members must then serve the same state. */
export async function checkRecovery(fleet: Fleet, callers: Callers): Promise<void> {
  const { context } = fleet;
  const { clock } = context;
  const endMs = clock.nowMs + RECOVERY_MS;
  context.conditions = "calm";
  context.note("the faults end");
  for (const site of fleet.sites.values()) {
    site.disk.armPowerLoss(Number.POSITIVE_INFINITY);
    site.resizeDisk(Number.POSITIVE_INFINITY);
  }
  for (;;) {
    for (const site of fleet.sites.values()) await attend(fleet, callers, site);
    const problem = waitingFor(fleet, callers) ?? (await tryCalls(fleet, callers));
    if (problem === undefined) break;
    if (clock.nowMs > endMs) return context.fail("progress", `after the faults, ${problem}\n${fleet.describe()}`);
    await clock.sleep(100);
  }
  callers.commands.checkDenials();
  callers.changes.checkDenials();
  context.conditions = "faulty";
}

/** Starts a replica. One that has lost data is replaced if the others can do that, or gets its folder back. */
async function attend(fleet: Fleet, { changes }: Callers, site: Site): Promise<void> {
  const { context, ledger, leading } = fleet;
  site.start();
  if (site.service === "retired") return;
  if (site.service !== "refused" && site.run?.remains === undefined && site.wrongMembers === undefined) return;
  if (leading !== undefined && context.prng.chance(0.5)) {
    await unlessExited(fleet, leading, changes.request(leading, { kind: "removing", id: site.id }));
    if (ledger.members.removed.has(BigInt(site.id))) {
      context.note("replacement", site.id);
      site.retire();
      return unlessExited(fleet, leading, changes.request(leading, { kind: "adding", id: changes.unusedId }));
    }
  }
  site.repair();
}

function waitingFor({ ledger, sites, serving, leading }: Fleet, { pending }: Callers): string | undefined {
  if (leading === undefined) return "no leader task runs";
  for (const id of ledger.members.urls.keys()) {
    if (!sites.has(Number(id))) continue;
    if (!serving.some((run) => run.id === Number(id) && !run.isStopping)) return `member ${id} does not run`;
    if (futureVotersOf(ledger.members).includes(id)) return `learner ${id} is not promoted`;
  }
  // These calls can wait for a member that never starts, and have a timeout.
  const call = pending.find((kind) => kind !== "transferLeadership");
  return call && `a call of ${call}() does not end`;
}

async function tryCalls(fleet: Fleet, callers: Callers): Promise<string | undefined> {
  const { serving, ledger, leading } = fleet;
  const use = async (run: Serving): Promise<boolean> =>
    (await callers.commands.propose(run, {
      id: `${callers.commands.all.length}`,
      term: run === leading ? run.task?.term : undefined,
    })) &&
    callers.read(run).then(
      () => true,
      () => false,
    );
  const mustServe = ({ id }: Serving): boolean =>
    ledger.voters.includes(id) || ledger.members.nonVoters.has(BigInt(id));
  for (const run of serving)
    if (mustServe(run) && !(await unlessExited(fleet, run, use(run))))
      return `a command or a read fails at replica ${run.id}`;
  return undefined;
}

async function unlessExited<T>({ context }: Fleet, { loop }: Serving, call: Promise<T>): Promise<T | undefined> {
  let outcome: { readonly value: T } | undefined;
  void call.then((value) => {
    outcome = { value };
  });
  await context.clock.within(RECOVERY_MS, () => outcome !== undefined || !loop.isAlive);
  return outcome?.value;
}

/**
 * Call this when replicas have just been told to stop, and no fault is in progress. If a majority remains and one of
 * them is current, a leader task must soon have a command applied.
 */
export async function checkHandover(fleet: Fleet, callers: Callers): Promise<void> {
  const { context, ledger } = fleet;
  const { voters, committed } = ledger;
  const { demand, disks } = context.plan.scarcity;
  // A command would wait for the backlog, or find a full disk.
  if (demand !== undefined || disks !== undefined) return;
  // A replica that is still starting votes too.
  const staying = [...fleet.sites.values()]
    .flatMap(({ run, undamaged }) => (run && !undamaged && !run.isMisconfigured ? [run] : []))
    .filter(({ id, isStopping }) => voters.includes(id) && !isStopping);
  const hasCurrent = staying.some(({ replica }) => replica?.status()?.applied === committed);
  const isChanging = callers.pending.some((call) => call === "removeMember" || call === "transferLeadership");
  if (staying.length <= voters.length / 2 || !hasCurrent || isChanging || fleet.untoldMoves > 0) return;
  context.note("handover");
  context.conditions = "calm";
  let hasServed = false;
  const isOver = (): boolean => {
    const { leading } = fleet;
    if (leading !== undefined && !leading.isStopping)
      void callers.commands.propose(leading, { term: leading.task?.term }).then((hasResult) => {
        hasServed ||= hasResult;
      });
    return (
      hasServed ||
      staying.some(({ replica, loop }) => !loop.isAlive || (replica && !replica.status())) ||
      `${ledger.voters}` !== `${voters}`
    );
  };
  if (!(await context.clock.within(HANDOVER_MS, isOver)))
    context.fail("progress", `no leader task serves ${HANDOVER_MS} ms after a planned stop\n${fleet.describe()}`);
  context.conditions = "faulty";
}
