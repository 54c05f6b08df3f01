/** The tour's picture: the inside of the leader and of a follower at one step, and the request on its way. */
import { useLayoutEffect, useRef } from "preact/hooks";
import { MEMBER_IDS } from "../model/settings.ts";
import type { MemberState } from "../model/state.ts";
import { useText } from "../text/text.ts";
import { Contents, Label } from "./contents.tsx";
import {
  ARROWS,
  boxOf,
  HEIGHT,
  LIBRARY,
  MEMBER,
  mirrored,
  type Part,
  type Point,
  ROWS,
  slotOf,
  WIDTH,
} from "./layout.ts";
import { FOLLOWER, type Frame, LEADER } from "./recording.ts";
import { destinationOf, goes, isRead, type Side, type Spot, type Step, touches } from "./steps.ts";

/** The labels of the boxes in the picture. They are not translated, because they are names from the source code. */
const NAMES: Readonly<Record<Part, string>> = {
  api: "HTTP API",
  store: "store",
  wal: "WAL",
  storage: "MemoryStorage",
  proposeC: "proposeC",
  commitC: "commitC",
  raftNode: "raftNode",
  transport: "transport",
  peer: "peer",
  outQueue: "out queue",
  inQueue: "in queue",
  node: "Node",
  propc: "propc",
  recvc: "recvc",
  raft: "raft",
  term: "term",
  role: "role",
  member: "member",
  config: "config",
  match: "match",
  acks: "acks",
  raftLog: "raftLog",
  msgs: "msgs",
  ready: "Ready",
};
const INNER: readonly Part[] = ["peer", "outQueue", "inQueue", "propc", "recvc"];
/** The labels that are drawn lower than usual. The label of "peer" makes space for the request's marker above it. */
const NAME_Y: Partial<Record<Part, number>> = { match: 27, acks: 27, peer: 46 };
const CHARACTER_WIDTH = 6.7;
const OUT = boxOf("outQueue", false);
const [WIRE_Y, WIRE_BACK_Y] = [OUT.y + OUT.height / 2, boxOf("inQueue", false).y + OUT.height / 2];

export function Inside({ frame }: { frame: Frame }) {
  const t = useText();
  const { step, state } = frame;
  const scroller = useRef<HTMLElement>(null);
  const [x] = tokenOf(step).at;
  // On a narrow screen, scroll the picture so that the request stays in the middle.
  useLayoutEffect(() => {
    const { scrollWidth, clientWidth } = scroller.current!;
    scroller.current!.scrollLeft = (x / WIDTH) * scrollWidth - clientWidth / 2;
  }, [x]);
  const part = destinationOf(step);
  const place = part === undefined ? t("tour.wire") : `${t(`role.${step.side}`)}, ${NAMES[part]}`;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="pg-inside" ref={scroller} tabIndex={0} aria-label={t("tour.picture")}>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label={`${step.form}: ${place}`}>
        <Member side="leader" member={state.members[LEADER - 1]!} frame={frame} />
        <Member side="follower" member={state.members[FOLLOWER - 1]!} frame={frame} />
        <Wires step={step} />
        <Token step={step} />
      </svg>
    </section>
  );
}

type MemberProps = { side: Side; member: MemberState; frame: Frame };

function Member({ side, member, frame }: MemberProps) {
  const t = useText();
  const isFollower = side === "follower";
  const [outline, library] = isFollower ? [mirrored(MEMBER), mirrored(LIBRARY)] : [MEMBER, LIBRARY];
  const title = [t(`role.${member.role}`), t("memberN", { member: member.id }), t("termN", { term: member.term })];
  const libraryX = library.x + library.width / 2 + (isFollower ? 20 : -100);
  return (
    <g>
      <rect class="pg-process" {...outline} rx={8} />
      <text class="pg-process-name" x={outline.x + 11} y={19}>
        {title.join(" \u00b7 ")}
      </text>
      <rect class="pg-library" {...library} rx={7} />
      <Label x={libraryX} y={library.y - 4} text="quorate/raft" isQuiet />
      {(Object.keys(NAMES) as Part[]).map((part) => (
        <PartBox key={part} part={part} side={side} member={member} frame={frame} />
      ))}
      {ARROWS.map((arrow) => (
        <Line
          key={`${arrow.from} ${arrow.to}`}
          points={arrow.points.map(([x, y]) => [isFollower ? WIDTH - x : x, y])}
          isUsed={goes(frame.step, `${side}.${arrow.from}`, `${side}.${arrow.to}`)}
        />
      ))}
    </g>
  );
}

function isShown(part: Part, side: Side, step: Step): boolean {
  // These boxes show the leader's checks of a proposal and its match indexes. Hide them for followers and for reads.
  if (part === "member" || part === "config" || part === "match") return side === "leader" && !isRead(step);
  return part !== "acks" || touches(step, `${side}.acks`);
}

function PartBox({ part, side, member, frame }: MemberProps & { part: Part }) {
  const { step } = frame;
  if (!isShown(part, side, step)) return null;
  const { x, y, width, height } = boxOf(part, side === "follower");
  const spot: Spot = `${side}.${part}`;
  const kind = ROWS.includes(part) ? "row" : INNER.includes(part) ? "inner" : "outer";
  const look = step.route.at(-1) === spot ? "here" : touches(step, spot) ? "passed" : "idle";
  // The follower's peer has its queues on the left, and its name on the right.
  const nameX = spot === "follower.peer" ? OUT.width + 12 : kind === "outer" ? 7 : 5;
  return (
    <g class={`pg-part pg-part-${kind} pg-part-${look}`} transform={`translate(${x} ${y})`}>
      <rect width={width} height={height} rx={5} />
      <text class="pg-part-name" x={nameX} y={NAME_Y[part] ?? Math.min(16, height / 2 + 4)}>
        {NAMES[part]}
        {part === "peer" && ` ${side === "leader" ? FOLLOWER : LEADER}`}
      </text>
      <Contents part={part} member={member} frame={frame} width={width} isHere={look === "here"} />
    </g>
  );
}

function Wires({ step }: { step: Step }) {
  const [left, right] = [OUT.x + OUT.width, WIDTH - OUT.x - OUT.width];
  const line = (from: number, to: number, y: number): Point[] => [from, to].map((x) => [x, y]);
  const others = MEMBER_IDS.filter((id) => id !== LEADER && id !== FOLLOWER);
  const t = useText();
  const isLeaderSending = goes(step, "leader.outQueue", "wire") || goes(step, "wire", "follower.inQueue");
  return (
    <g>
      <Line points={line(left, right, WIRE_Y)} isUsed={isLeaderSending} />
      <Line points={line(right, left, WIRE_BACK_Y)} isUsed={goes(step, "wire", "leader.inQueue")} />
      {isLeaderSending && !isRead(step) && (
        <g class="pg-others" transform={`translate(${WIDTH / 2} 0)`}>
          <Label x={0} y={WIRE_Y - 32} text={t("tour.alsoTo")} isQuiet />
          <Label x={0} y={WIRE_Y - 18} text={others.join(",")} isQuiet />
        </g>
      )}
    </g>
  );
}

function Line({ points, isUsed }: { points: readonly Point[]; isUsed: boolean }) {
  const [[x0, y0], [x, y]] = points.slice(-2) as [Point, Point];
  const degrees = (Math.atan2(y - y0, x - x0) * 180) / Math.PI;
  return (
    <g class={isUsed ? "pg-arrow pg-arrow-used" : "pg-arrow"}>
      <polyline points={points.join(" ")} />
      <path d="M0 0l-6 -3.5v7z" transform={`translate(${x} ${y}) rotate(${degrees})`} />
    </g>
  );
}

function tokenOf(step: Step): { width: number; at: Point } {
  const { form, side } = step;
  const width = form.length * CHARACTER_WIDTH + 9;
  const part = destinationOf(step);
  return { width, at: part === undefined ? [WIDTH / 2, WIRE_Y] : slotOf(part, side === "follower", width) };
}

/** Draws the marker that represents the request. It stays the same element, so CSS animates it between steps. */
function Token({ step }: { step: Step }) {
  const { width, at } = tokenOf(step);
  return (
    <g class={`pg-request pg-form-${step.form}`} style={{ transform: `translate(${at[0]}px, ${at[1]}px)` }}>
      <rect x={-width / 2} y={-9.5} width={width} height={19} rx={9.5} />
      <text y={4}>{step.form}</text>
    </g>
  );
}
