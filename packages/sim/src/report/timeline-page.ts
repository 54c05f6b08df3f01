/**
 * The timeline page: one HTML file that is self-contained and works offline. Every text in it that came from
 * a run is escaped, and the page's policy lets no other script run.
 */
import { assert } from "@quorate/base";
import { describeRule, guaranteeOf } from "../check/rules.ts";
import { describeFault } from "../plan/faults.ts";
import type { Fault } from "../plan/plan.ts";
import { clock, duration } from "../trace/describe-time.ts";
import { embeddedJson, escapeHtml } from "./escape.ts";
import { LEGEND } from "./legend.ts";
import { covers, type Item, type ItemOf, type PageData } from "./page-data.ts";
import type { PageInput } from "./page-input.ts";
import { pageModel } from "./page-model.ts";
import { PAGE_STYLE } from "./page-style.ts";
import { clusterAt } from "./story.ts";

/** The script of the page, and its SHA-256 in base64, for the Content-Security-Policy. */
export type PageScript = { readonly text: string; readonly sha256: string };

/** The first violation is explained in full; up to this many are listed. */
const MAX_STORIES = 8;

/** What can be switched off, and what is off at first. */
const FILTERS: readonly (readonly [kind: Item["kind"], name: string, isOn: boolean])[] = [
  ["append", "appends", true],
  ["vote", "votes", true],
  ["heartbeat", "heartbeats", false],
  ["snap", "snapshots", true],
  ["read", "read indexes", true],
  ["other", "other", true],
  ["request", "requests", true],
  ["disk", "disk", false],
  ["watch", "watches", false],
];

/** The whole page as text. */
export function timelinePage(input: PageInput, script: PageScript): string {
  assert(!/<\/script|<!--/i.test(script.text), "the page's script does not end its own element");
  const data = pageModel(input);
  const policy = `default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${script.sha256}'; base-uri 'none'; form-action 'none'`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeHtml(input.title)}</title>
<style>${PAGE_STYLE}</style>
</head>
<body>
${header(input, data)}
${stories(data)}
${timeline(data)}
<section class="below">
<div><h2>Faults of the plan</h2>${faultList(input.plan.faults, data)}</div>
<div class="log-card"><h2 id="around" aria-live="polite">Events</h2><ol id="log"></ol></div>
<div><h2>How to read it</h2>${LEGEND}</div>
</section>
<noscript><p>The timeline is drawn by a script.</p></noscript>
<script type="application/json" id="data">${embeddedJson(data)}</script>
<script>${script.text}</script>
</body></html>
`;
}

function header({ plan, history, title, replay }: PageInput, { lanes, items, violations, endMs }: PageData): string {
  const broken = violations.length;
  const verdict = broken === 0 ? "all promises kept" : `${broken} promise${broken === 1 ? "" : "s"} broken`;
  const terms = new Set(items.flatMap((item) => (item.kind === "leader" ? [item.term] : [])));
  const facts: readonly (readonly [string, string])[] = [
    ["Seed", `${plan.seed}`],
    ["Members", `${lanes.length}`],
    ["Simulated", `${(endMs / 1000).toFixed(1)} s`],
    ["Requests", count(history.operations.length)],
    ["Messages shown", count(items.filter(({ shape }) => shape === "arrow").length)],
    ["Terms with a leader", `${terms.size}`],
    ["Faults", `${plan.faults.length}`],
  ];
  return `<header class="top">
<h1>${escapeHtml(title)}<span class="verdict ${broken === 0 ? "good" : "bad"}">${verdict}</span></h1>
<dl class="facts">${facts.map(([name, value]) => `<div><dt>${name}</dt><dd>${value}</dd></div>`).join("")}</dl>
<p class="replay"><code id="replay">${escapeHtml(replay)}</code><button id="copy" type="button">Copy</button></p>
</header>`;
}

function stories(data: PageData): string {
  const [first, ...others] = data.violations;
  if (first === undefined) return "";
  const more = others.length + 1 - MAX_STORIES;
  const around = clusterAt(data, first.ms).map((line) => `<li>${escapeHtml(line)}</li>`);
  return `<section class="story" aria-label="What went wrong"><article>
<h2>${escapeHtml(describeRule(first.rule))}<button type="button" data-ms="${first.ms}">show ${clock(first.ms)}</button></h2>
<div><h3>What was promised</h3><p>${escapeHtml(guaranteeOf(first.rule))}</p>
<h3>What happened</h3><p>${escapeHtml(first.sentence)}</p>
<h3>The cluster at that moment</h3><ul>${around.join("")}</ul></div>
${evidenceList(data)}
</article>
${others
  .slice(0, MAX_STORIES - 1)
  .map(
    ({ rule, sentence }) =>
      `<details><summary>${escapeHtml(describeRule(rule))}</summary><p>${escapeHtml(sentence)}</p></details>`,
  )
  .join("\n")}
${more > 0 ? `<p>and ${more} more</p>` : ""}</section>`;
}

function evidenceList({ items, lanes }: PageData): string {
  const requests = items
    .filter((item): item is ItemOf<"bar"> => item.shape === "bar" && item.evidence > 0)
    .sort((a, b) => a.evidence - b.evidence);
  if (requests.length === 0) return "";
  const rows = requests.map(({ lane, client, fromMs, toMs, outcome, evidence, text, answer }, i) => {
    const end = outcome === "pending" ? "never answered" : `returned ${clock(toMs)}`;
    const before = requests[i - 1];
    const isLater = before !== undefined && before.outcome !== "pending" && before.toMs <= fromMs;
    const later = isLater ? `, ${duration(fromMs - before.toMs)} after that had returned` : "";
    return `<li><button type="button" data-ms="${fromMs}"><b>${evidence}</b><span><small>client ${client} asked ${lanes[lane]?.name ?? "a member"}, called ${clock(fromMs)}${later}, ${end}</small>
<code>${escapeHtml(text)}</code><br><code>&rarr; ${escapeHtml(answer)}</code></span></button></li>`;
  });
  return `<div><h3>The operations that show it</h3><ol>${rows.join("")}</ol></div>`;
}

function timeline({ items, violations }: PageData): string {
  const filters = FILTERS.map(([kind, name, isOn]) => {
    const of = items.filter((item) => item.kind === kind).length;
    if (of === 0) return "";
    return `<label style="color: var(--${kind})"><input type="checkbox" value="${kind}"${isOn ? " checked" : ""}>${name} <small>${count(of)}</small></label>`;
  });
  const failure = violations.length === 0 ? "" : `<button type="button" data-key="v">Failure <kbd>v</kbd></button>`;
  return `<section aria-label="Timeline">
<div class="toolbar" role="toolbar" aria-label="What the timeline shows">${filters.join("")}<span class="gap"></span>${failure}
<button type="button" data-key="-" aria-label="zoom out">&minus;</button><button type="button" data-key="+" aria-label="zoom in">+</button><button type="button" data-key="f">Whole run <kbd>f</kbd></button></div>
<div class="scene"><p>whole run</p><svg id="overview" preserveAspectRatio="none" aria-hidden="true"></svg>
<ol id="lanes" aria-label="Members"></ol><svg id="timeline" tabindex="0" role="application" aria-label="Timeline of the members. Arrow keys move and zoom, n and p go to the next and the previous event." aria-describedby="around"></svg><div id="tip" role="status" hidden></div></div>
<p class="hint">Wheel or <kbd>+</kbd> <kbd>-</kbd> zooms, dragging or <kbd>&larr;</kbd> <kbd>&rarr;</kbd> moves, <kbd>n</kbd> <kbd>p</kbd> step from event to event, a click keeps an event.</p>
</section>`;
}

function faultList(faults: readonly Fault[], data: PageData): string {
  if (faults.length === 0) return "<p>None: nothing disturbed this run.</p>";
  const rows = faults.map((fault) => {
    const { atMs } = fault;
    const lastsMs = "downMs" in fault ? fault.downMs : "ms" in fault ? fault.ms : 0;
    const text = describeFault(fault).replace("the leader", `the leader${leaderAt(data, atMs)}`);
    return `<li><button type="button" data-ms="${atMs}" data-to="${atMs + lastsMs}"><b>${clock(atMs)}</b><span>${escapeHtml(text)}</span></button></li>`;
  });
  return `<ol>${rows.join("")}</ol>`;
}

/** Names the leader with the highest term. */
function leaderAt({ items, lanes }: PageData, ms: number): string {
  const leaders = items.filter((item): item is ItemOf<"band"> => item.kind === "leader" && covers(item, ms));
  const newest = leaders.sort((a, b) => b.term - a.term)[0];
  return newest === undefined ? "" : ` (${lanes[newest.lane]?.name})`;
}

function count(value: number): string {
  return value.toLocaleString("en-US");
}
