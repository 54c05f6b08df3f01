/**
 * Reads the steps of docs/guides/walkthrough.md and of its translation. The build puts both pages into the playground,
 * so they are the only source of the tour's text.
 */
import type { StepId } from "./steps.ts";

/** The cells of one table row, in Markdown with code spans only. */
export type StepText = {
  readonly id: StepId;
  readonly what: string;
  readonly where: string;
  readonly why: string;
};

/** "Ditto" in the Chinese page. */
const SAME_AS_ABOVE = "\u540c\u4e0a";

/**
 * Parses the tables of steps in a walkthrough.
 * @throws Error if a row is incomplete or out of order.
 */
export function parseWalkthrough(markdown: string): StepText[] {
  const steps: StepText[] = [];
  for (const line of markdown.split(/\r?\n/)) {
    if (!/^\| R?\d+ \|/.test(line)) continue;
    const cells = line.split("|").slice(1, -1);
    const [number, what, where, why] = cells.map((cell) => cell.trim());
    const reads = steps.filter((step) => typeof step.id === "string").length;
    const id: StepId = number?.startsWith("R") ? `R${reads + 1}` : steps.length + 1;
    if (!what || !where || !why || cells.length !== 4 || number !== `${id}`) {
      throw new Error(`expected step ${id} with four cells, found: ${line}`);
    }
    const place = where === SAME_AS_ABOVE ? (steps.at(-1)?.where ?? where) : where;
    steps.push({ id, what, where: place, why });
  }
  return steps;
}
