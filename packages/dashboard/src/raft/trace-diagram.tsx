/** Draws a trace to scale: one lane for each member, and time from left to right. The list of steps has it as text. */
import type { WriteTrace } from "@quorate/proto";
import { escapeText } from "../ui/bytes.ts";
import { formatMs } from "../ui/format.ts";
import { Icon } from "../ui/icon.tsx";
import { MemberName } from "./member-name.tsx";
import { endOf, type MessageKind, type Step, ticksUpTo } from "./trace-steps.ts";

/** These heights are in pixels. */
const AXIS_HEIGHT = 24;
const LANE_HEIGHT = 84;
const BAR_HEIGHT = 14;
const MESSAGE_KINDS: readonly MessageKind[] = ["forward", "append", "ack", "commit"];

type DiagramProps = {
  readonly trace: WriteTrace;
  readonly steps: readonly Step[];
  /** The highlighted step. If it is set, all other steps are dimmed. */
  readonly chosen: Step | undefined;
};
type ToX = (us: number) => string;

export function formatUs(us: number): string {
  return formatMs(us / 1000);
}

export function TraceDiagram({ trace: { members }, steps, chosen }: DiagramProps) {
  const firstUs = Math.min(0, ...steps.map(({ atUs }) => atUs));
  const lastUs = Math.max(1, ...steps.map((step) => endOf(step) ?? step.atUs));
  const x: ToX = (us) => `${(100 * (us - firstUs)) / (lastUs - firstUs)}%`;
  const height = AXIS_HEIGHT + members.length * LANE_HEIGHT;
  const leaderLane = steps.find(({ kind }) => kind === "append")?.lane;
  // Draw the bars of disk writes first, so that they hide no arrow or dot.
  const layerOf = (step: Step): number => (step.kind === "disk" ? 0 : "toLane" in step ? 1 : 2);
  return (
    <div class="raft-diagram">
      <div style={{ paddingTop: `${AXIS_HEIGHT}px` }}>
        {members.map(({ ID, uncertaintyUs }, lane) => (
          <div key={ID} class="raft-lane-name" style={{ height: `${LANE_HEIGHT}px` }}>
            <strong>
              <MemberName id={ID} members={members} /> {lane === leaderLane && <Icon name="crown" />}
            </strong>
            {uncertaintyUs > 0 && <span class="muted small">{`\u00b1${formatUs(uncertaintyUs)}`}</span>}
          </div>
        ))}
      </div>
      <div class="raft-plot">
        <svg height={height} role="img" aria-label="The steps below, drawn on a time axis">
          <Arrowheads />
          {ticksUpTo(lastUs).map((us) => (
            <g key={us} class="raft-tick">
              <line x1={x(us)} x2={x(us)} y1={AXIS_HEIGHT - 4} y2={height} />
              <text x={x(us)} y={12}>
                {us === 0 ? "0" : formatUs(us)}
              </text>
            </g>
          ))}
          {members.map(({ ID, error }, lane) => (
            <line
              key={ID}
              class={`raft-lane ${error && "raft-unknown"}`}
              x1="0"
              x2="100%"
              y1={yOf(lane)}
              y2={yOf(lane)}
            />
          ))}
          {steps
            .toSorted((a, b) => layerOf(a) - layerOf(b))
            .map((step) => (
              <g key={steps.indexOf(step)} class={`raft-${step.kind} ${chosen && chosen !== step ? "raft-dim" : ""}`}>
                <Shape step={step} x={x} lastUs={lastUs} spanUs={lastUs - firstUs} />
              </g>
            ))}
        </svg>
        {members.map(
          ({ ID, error }, lane) =>
            error && (
              <span key={ID} class="raft-lane-note muted small" style={{ top: `${yOf(lane) + 6}px` }}>
                Not measured: {escapeText(error)}
              </span>
            ),
        )}
      </div>
    </div>
  );
}

function yOf(lane: number): number {
  return AXIS_HEIGHT + (lane + 0.5) * LANE_HEIGHT;
}

function Arrowheads() {
  return (
    <defs>
      {MESSAGE_KINDS.map((kind) => (
        <marker key={kind} id={`raft-${kind}`} refX="6" refY="3" markerWidth="6" markerHeight="6" orient="auto">
          <path class={`raft-${kind} raft-head`} d="M0 0.5L6 3L0 5.5z" />
        </marker>
      ))}
    </defs>
  );
}

function Shape(props: { readonly step: Step; readonly x: ToX; readonly lastUs: number; readonly spanUs: number }) {
  const { step, x, lastUs, spanUs } = props;
  const [at, y] = [x(step.atUs), yOf(step.lane)];
  if ("toLane" in step) {
    const ends = { x1: at, y1: y, x2: x(step.endUs ?? step.atUs), y2: yOf(step.toLane) };
    const kind = step.endUs === undefined ? "raft-arrow raft-unknown" : "raft-arrow";
    return <line class={kind} {...ends} marker-end={`url(#raft-${step.kind})`} />;
  }
  switch (step.kind) {
    case "disk": {
      const width = `${(100 * ((step.endUs ?? lastUs) - step.atUs)) / spanUs}%`;
      return <rect class="raft-bar" x={at} y={y - BAR_HEIGHT / 2} width={width} height={BAR_HEIGHT} rx={3} />;
    }
    case "committed":
      return <circle class="raft-ring" cx={at} cy={y} r={7} />;
    case "applied":
      return <circle class="raft-dot" cx={at} cy={y} r={4.5} />;
    case "proposed":
    case "responded":
      return (
        <>
          <line class="raft-flag" x1={at} x2={at} y1={y - 26} y2={y} />
          <text class="raft-flag-text" x={at} y={y - 30}>
            {step.kind === "proposed" ? "put" : "OK"}
          </text>
        </>
      );
  }
}
