/**
 * "How to read it": a small picture and a sentence for everything that the timeline draws. The pictures use the
 * timeline's CSS classes.
 */

const ROWS: readonly (readonly [picture: string, name: string, meaning: string])[] = [
  [
    `<g class="band" style="--colour: var(--term-1)"><rect y="2" width="64" height="18" rx="4"/><text x="6" y="11">&#9819; 3</text></g>`,
    "Leader.",
    "The thick band; its colour and number are the term. Other members have a thin one in the colour of the term that they know.",
  ],
  [
    `<g class="arrow" style="--colour: var(--append)"><line x1="8" x2="22" y1="1" y2="20"/><line class="lost" x1="38" x2="46" y1="1" y2="12"/></g>`,
    "Messages",
    "go from lane to lane; one that ends in a cross was lost, a dashed one came again.",
  ],
  [
    `<g class="sign crash" style="--colour: var(--crash)"><circle cx="14" cy="11" r="8"/><text x="14" y="11">&#10005;</text></g><g class="sign" style="--colour: var(--start)"><circle cx="50" cy="11" r="8"/><text x="50" y="11">&#9654;</text></g>`,
    "Down.",
    "A crash or a stop, and the next start.",
  ],
  [`<g class="shade pause"><rect width="64" height="22"/></g>`, "Paused.", "The process was suspended, as by SIGSTOP."],
  [
    `<g class="shade" style="--colour: var(--slow)"><rect width="64" height="22"/></g>`,
    "Slow.",
    "Its disk was slow, or it was starved of CPU.",
  ],
  [
    `<g class="shade cut" style="--colour: var(--cut)"><rect x="1" y="1" width="62" height="20"/></g>`,
    "Cut off.",
    "The network kept this member from others.",
  ],
  [
    `<path class="applied" d="M4 22V19H16V14H33V9H50V4H64V22Z"/><path class="committed" d="M0 19H12V14H28V9H44V4H64"/>`,
    "Committed and applied.",
    "The line is what the member knows to be committed, the area what it has applied.",
  ],
  [
    `<g class="bar" style="--colour: var(--request)"><rect class="write ok" y="3" width="34" height="4"/><rect class="read ok" x="14" y="14" width="40" height="4"/></g>`,
    "Requests",
    "of clients, from call to return: full bars write, hollow bars read, dashed ones have no certain answer.",
  ],
  [
    `<g class="sign" style="--colour: var(--member)"><circle cx="32" cy="11" r="8"/><text x="32" y="11">M</text></g>`,
    "Signs:",
    "S a snapshot, M a change of membership or an automatic transfer, C a clock that jumps, N a connection that breaks or clogs, D a disk that is damaged or stalls.",
  ],
];

/** Used by all drawings of the page. */
const DEFINITIONS = `<svg width="0" height="0"><defs>
<marker id="head" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="8" markerHeight="8" markerUnits="userSpaceOnUse" orient="auto"><path d="M0 1L8 4L0 7Z" fill="context-stroke"/></marker>
<marker id="cross" viewBox="0 0 8 8" refX="4" refY="4" markerWidth="8" markerHeight="8" markerUnits="userSpaceOnUse"><path d="M1 1L7 7M1 7L7 1" stroke="var(--ink)" stroke-width="1.5"/></marker>
<pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><path d="M0 0V6" stroke="var(--soft)" stroke-width="1.6"/></pattern>
</defs></svg>`;

export const LEGEND: string = `${DEFINITIONS}<dl class="legend">${ROWS.map(
  ([picture, name, meaning]) =>
    `<dt><svg viewBox="0 0 64 22" aria-hidden="true">${picture}</svg></dt><dd><b>${name}</b> ${meaning}</dd>`,
).join("")}</dl>`;
