/**
 * Draws a run as a page without scripts: a bar per row, right of etcd's line if Quorate is better, left if it is worse.
 */
import { median } from "./figures.ts";
import { formatFigure, machineText, type Run } from "./report.ts";
import type { Row } from "./rows.ts";

/** The scale is logarithmic, so that twice as good and twice as bad are equally long. Longer bars are clipped. */
const WORST = 1 / 4;
const BEST = 16;

const STYLE = `
body { font: 15px/1.4 system-ui, sans-serif; color: #1c2430; background: #fff; max-width: 78rem; margin: 2rem auto; padding: 0 1rem }
table { border-collapse: collapse; width: 100% }
th, td { padding: .25rem .6rem; text-align: right; white-space: nowrap; font-variant-numeric: tabular-nums }
th:first-child { text-align: left; white-space: normal }
tbody th { font-weight: normal }
tbody tr:nth-child(odd) { background: #f3f5f8 }
.scale { position: relative; width: 28%; min-width: 10rem }
.scale i { position: absolute; top: 20%; bottom: 20% }
.better { background: #1769aa }
.worse { background: #d9730d }
.scale .level { top: 0; bottom: 0; border-left: 1px solid #1c2430 }`;

export function chartPage(run: Run): string {
  const { machine, rows, names, at } = run;
  const title = escaped(`${names.ours} against etcd`);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>${STYLE}</style>
<h1>${title}</h1>
<p>${at.toISOString().slice(0, 10)}, medians of paired rounds. ${escaped(machineText(machine))}.</p>
<p>The black line is the baseline. The scale is logarithmic.</p>
<table>
<thead><tr><th>work<th colspan="2">baseline<th>${escaped(names.ours)}<th><th></thead>
<tbody>
${rows.flatMap((row) => lineOf(row, run)).join("\n")}
</table>
</html>
`;
}

/** None for a row that was not measured on both sides. */
function lineOf(row: Row, { figures, names }: Run): string[] {
  const baseline = figures.baselineOf(row.name);
  const ratio = median(figures.ratios(row.name));
  if (ratio === undefined) return [];
  const gain = row.isMoreBetter ? ratio : 1 / ratio;
  const kind = gain >= 1 ? "better" : "worse";
  const [level, end] = [percentOf(1), percentOf(gain)];
  const marks = [
    `<i class="${kind}" style="left:${Math.min(level, end)}%;width:${Math.abs(end - level)}%"></i>`,
    `<i class="level" style="left:${level}%"></i>`,
  ];
  const cells = [
    `<th scope="row">${escaped(row.work)}`,
    `<td>${escaped(names[baseline] ?? "-")}`,
    `<td>${formatFigure(figures, baseline, row)}`,
    `<td>${formatFigure(figures, "ours", row)}`,
    `<td>${Math.max(gain, 1 / gain).toFixed(1)} times ${kind}`,
    `<td class="scale">${marks.join("")}`,
  ];
  return [`<tr>${cells.join("")}`];
}

/** The position of a gain on the scale. */
function percentOf(gain: number): number {
  const within = Math.min(BEST, Math.max(WORST, gain));
  return Math.round((100 * Math.log(within / WORST)) / Math.log(BEST / WORST));
}

function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
}
