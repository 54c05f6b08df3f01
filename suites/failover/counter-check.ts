/** The verdict of the counter trial: compares what the workers were told and saw with the history of the counter. */

/** One version of the counter. `id` names the attempt that wrote it. */
export type Change = {
  readonly id: string;
  readonly count: number;
  readonly version: number;
  readonly revision: number;
};

export type Attempt =
  | { readonly id: string; readonly outcome: "acknowledged"; readonly revision: number }
  | { readonly id: string; readonly outcome: "refused" | "unknown" };

export type Observations = {
  readonly history: readonly Change[];
  readonly attempts: readonly Attempt[];
  /** What each worker's watch has reported. */
  readonly watches: readonly (readonly Change[])[];
};

/** Empty if no update was lost, invented or repeated, and no watch has a gap or a duplicate. */
export function problemsOf(observations: Observations): string[] {
  const { history, watches } = observations;
  const problems = attemptProblems(observations);
  const gap = history.findIndex(({ version }, i) => version !== i + 1);
  if (gap !== -1) problems.push(`the history lacks version ${gap + 1}`);
  const lost = history.find(({ count, version }) => count !== version);
  if (lost !== undefined) problems.push(`an update was lost: write ${lost.version} counts ${lost.count}`);
  for (const [i, seen] of watches.entries()) {
    const longer = seen.length > history.length ? seen : history;
    const at = longer.findIndex((_, n) => JSON.stringify(seen[n]) !== JSON.stringify(history[n]));
    if (at !== -1) problems.push(`event ${at + 1} of watch ${i + 1} is version ${seen[at]?.version ?? "none"}`);
  }
  return problems;
}

function attemptProblems({ history, attempts }: Observations): string[] {
  const problems: string[] = [];
  const unclaimed = new Map<string, Change>();
  for (const change of history) {
    if (unclaimed.has(change.id)) problems.push(`${change.id} was applied twice`);
    unclaimed.set(change.id, change);
  }
  for (const attempt of attempts) {
    const applied = unclaimed.get(attempt.id);
    unclaimed.delete(attempt.id);
    if (attempt.outcome === "refused" && applied !== undefined) problems.push(`${attempt.id} was refused, but applied`);
    if (attempt.outcome === "acknowledged" && applied?.revision !== attempt.revision)
      problems.push(`${attempt.id} was acknowledged, but is not at revision ${attempt.revision}`);
  }
  return [...problems, ...[...unclaimed.keys()].map((id) => `${id} was applied, but nobody reported it`)];
}

export function summaryOf({ history, attempts, watches }: Observations): string {
  const applied = new Set(history.map(({ id }) => id));
  const having = (wanted: Attempt["outcome"]): Attempt[] => attempts.filter(({ outcome }) => outcome === wanted);
  const unknown = having("unknown");
  return [
    `counter ${history.at(-1)?.count ?? 0}`,
    `${having("acknowledged").length} increments acknowledged`,
    `${unknown.length} with an unknown outcome, of which ${unknown.filter(({ id }) => applied.has(id)).length} applied`,
    `${having("refused").length} refused`,
    `events by watch: ${watches.map(({ length }) => length).join(", ")}`,
  ].join("; ");
}
