/**
 * The style sheet of the timeline page. All colours are custom properties, for light and dark mode. Message colours are
 * distinguishable with colour blindness, and violations have a colour of their own.
 */

const LIGHT = `
  --paper: #fbfaf7; --card: #ffffff; --row: #f3f1ec; --rule: #e2ded5; --ink: #1c2430; --soft: #5d6675;
  --accent: #2d5fa8; --good: #1d7a55; --violation: #c3123c; --bad-paper: #fdf0f2;
  --term-0: #6a6c00; --term-1: #3f51a3; --term-2: #a06400; --term-3: #00756a; --term-4: #86398a; --term-5: #4f6076;
  --append: #2477c9; --vote: #d97a00; --heartbeat: #a4abb4; --snap: #a03aae; --read: #00906d; --other: #7d6b57;
  --request: #46536a; --cut: #d98a00;`;

const DARK = `
  --paper: #12161d; --card: #191f28; --row: #1c232e; --rule: #2e3744; --ink: #e8ecf2; --soft: #a3adbb;
  --accent: #8fb6f5; --good: #62cf9f; --violation: #ff6b86; --bad-paper: #2b1820;
  --term-0: #c8ca62; --term-1: #95a5f5; --term-2: #e6b455; --term-3: #52c9b8; --term-4: #d99add; --term-5: #a9b8cc;
  --append: #5aa9f0; --vote: #ffab45; --heartbeat: #66717f; --snap: #dd86e8; --read: #35c79d; --other: #b8a58f;
  --request: #b6c2d4; --cut: #f0b04a;`;

/** Kinds that reuse another colour. */
const SHARED = `
  --start: var(--good); --crash: var(--ink); --stop: var(--ink); --snapshot: var(--snap); --damage: var(--request);
  --network: var(--request); --clock: var(--request); --member: var(--request); --disk: var(--soft); --watch: var(--good);
  --phase: var(--soft); --down: var(--soft); --pause: var(--soft); --slow: var(--request);`;

const DRAWING = `
svg text { font-size: 10.5px; fill: var(--soft); dominant-baseline: middle; pointer-events: none; }
.row { fill: var(--row); opacity: 0.5; }
.moment { stroke: var(--rule); }
.chosen { stroke: var(--accent); }
rect.lost { fill: var(--rule); }
.applied { fill: var(--accent); opacity: 0.2; }
.committed { fill: none; stroke: var(--accent); stroke-width: 1.4; }
.shade rect { fill: var(--colour); fill-opacity: 0.13; }
.shade.cut rect { stroke: var(--colour); stroke-dasharray: 5 4; }
.shade.pause rect { fill: url(#hatch); fill-opacity: 0.5; }
.shade text { font-weight: 600; stroke: var(--card); stroke-width: 4px; paint-order: stroke; }
.band rect { fill: var(--colour); }
.band.follower rect { opacity: 0.42; }
.band.leaderless rect { fill: none; stroke: var(--colour); stroke-dasharray: 3 2; }
.band text { fill: var(--colour); font-weight: 600; }
.band.leader text, .legend .band text { fill: var(--card); font-size: 12px; }
.arrow line { stroke: var(--colour); stroke-width: 1.3; opacity: 0.85; marker-end: url(#head); }
.arrow .answer { opacity: 0.45; }
.crowded .arrow line { opacity: 0.3; marker-end: none; }
.arrow .again { stroke-dasharray: 3 3; }
.arrow line.lost { marker-end: url(#cross); }
.arrow text { fill: var(--colour); text-anchor: middle; }
.bar rect { fill: var(--colour); stroke: var(--colour); opacity: 0.85; }
.bar .read { fill: none; }
.bar .refused, .bar .unknown, .bar .pending { fill: none; stroke-dasharray: 3 2; }
.bar rect.evidence { --colour: var(--violation); stroke-width: 4; opacity: 1; }
.bar text.evidence { fill: var(--violation); font-size: 12px; font-weight: 700; stroke: var(--card); stroke-width: 5px; paint-order: stroke; }
.tick rect, .sign circle { fill: var(--colour); }
.sign text { fill: var(--card); font-weight: 700; text-anchor: middle; }
.line line { stroke: var(--colour); stroke-dasharray: 1 4; }
.line text { fill: var(--colour); font-weight: 600; stroke: var(--card); stroke-width: 4px; paint-order: stroke; }
.line.violation line { stroke-width: 2; stroke-dasharray: none; }
.traffic { fill: var(--row); }
#overview .shade { opacity: 0.3; }
#window { fill: var(--accent); fill-opacity: 0.12; stroke: var(--accent); vector-effect: non-scaling-stroke; }`;

export const PAGE_STYLE: string = `
:root { color-scheme: light dark; ${LIGHT} ${SHARED} }
@media (prefers-color-scheme: dark) { :root { ${DARK} } }
@media print { :root { ${LIGHT} } .toolbar, .hint, .replay button, #tip, .log-card { display: none; } }
* { box-sizing: border-box; }
body { margin: 0; background: var(--paper); color: var(--ink); font: 14px/1.5 system-ui, sans-serif; }
body > * { max-width: 1800px; margin: 0 auto; padding: 0 24px 14px; }
code { font: 0.93em ui-monospace, monospace; overflow-wrap: anywhere; }
h1 { font-size: 26px; line-height: 1.2; margin: 0; }
h2 { font-size: 13px; margin: 0 0 8px; }
h3 { font-size: 11px; color: var(--soft); font-weight: 600; margin: 8px 0 1px; }
p, ul, ol, dl, dd { margin: 0; }
ol { list-style: none; padding: 0; }
small { color: var(--soft); font-variant-numeric: tabular-nums; }
button { font: inherit; color: inherit; background: var(--card); border: 1px solid var(--rule); border-radius: 7px;
  padding: 3px 10px; cursor: pointer; }
button:hover, button.now { background: var(--row); border-color: var(--soft); }
:focus-visible { outline: 2px solid var(--accent); }
kbd { font: inherit; font-size: 11px; border: 1px solid var(--rule); border-radius: 4px; padding: 0 5px; }

.top { display: flex; flex-wrap: wrap; align-items: end; gap: 10px 40px; padding-top: 20px; }
.facts { display: flex; flex-wrap: wrap; gap: 6px 26px; }
.facts dt { color: var(--soft); font-size: 11px; }
.facts dd { font-weight: 600; }
.replay { margin-left: auto; display: flex; gap: 10px; align-items: center; }
.verdict { margin-left: 12px; font-size: 14px; }
.good { color: var(--good); }
.bad, .story h2, .story summary { color: var(--violation); }

.story article { background: var(--bad-paper); border: 1px solid var(--violation); border-left-width: 5px; border-radius: 10px;
  padding: 14px 20px; display: flex; flex-wrap: wrap; gap: 4px 40px; }
.story article > div { flex: 1 1 400px; }
.story h2 { font-size: 17px; flex-basis: 100%; }
.story h2 button { font-size: 12px; margin-left: 10px; }
.story ul { padding-left: 18px; }
.story small { display: block; }

.toolbar { display: flex; flex-wrap: wrap; align-items: center; gap: 6px; padding-bottom: 8px; }
.toolbar label { border: 1px solid var(--rule); border-radius: 99px; background: var(--card); padding: 1px 10px 1px 6px; font-size: 12.5px; }
.toolbar input { accent-color: currentColor; vertical-align: -2px; }
.gap { flex: 1; }

.scene { position: relative; display: grid; grid-template-columns: 128px minmax(0, 1fr); }
.scene svg { display: block; width: 100%; background: var(--card); touch-action: pan-y; }
.scene > p { color: var(--soft); font-size: 11px; }
#overview { height: 62px; cursor: crosshair; }
#timeline { cursor: grab; user-select: none; }
#lanes { padding-top: 44px;  font-size: 11.5px; color: var(--soft); }
#lanes li { height: 114px; padding-top: 5px; }
#lanes b { font-size: 17px; color: var(--ink); }
#lanes span { display: block; font-variant-numeric: tabular-nums; }
#lanes .leader { color: var(--ink); font-weight: 650; }
#lanes .down { color: var(--violation); }
#tip { position: absolute; left: 128px; top: 62px; max-width: 420px; pointer-events: none; background: var(--ink); color: var(--paper);
  border-radius: 8px; padding: 7px 11px; font-size: 12.5px; overflow-wrap: anywhere; }
#tip small { color: inherit; opacity: 0.72; display: block; }
#tip[hidden] { display: none; }
.hint { color: var(--soft); font-size: 12px; padding: 8px 0 0 128px; }

.below { display: grid; grid-template-columns: 1fr 1.5fr 1fr; gap: 28px; }
@media (max-width: 1100px) { .below { display: block; } }
.below ol { max-height: 420px; overflow: auto; font-size: 12.5px; }
ol button { display: flex; gap: 10px; text-align: left; width: 100%; background: none; border-color: transparent; padding: 1px 8px; }
ol button b { flex: 0 0 66px; font-weight: 500; color: var(--soft); font-variant-numeric: tabular-nums; }
.story ol button b { flex-basis: 16px; color: var(--violation); }
ol button span { overflow-wrap: anywhere; }
.legend { display: grid; grid-template-columns: 64px 1fr; gap: 9px 14px; font-size: 12.5px; color: var(--soft); }
.legend svg { width: 64px; height: 22px; }
${DRAWING}
`;
