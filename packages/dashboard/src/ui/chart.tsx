/** A line chart over time. Its legend is text: the latest values, or those under the pointer. */
import { useEffect, useRef, useState } from "preact/hooks";
import UPlot from "uplot";
import { Card } from "./layout.tsx";

export type Series = {
  readonly label: string;
  /** One value for each of the chart's `times`. A null leaves a gap in the line. */
  readonly values: readonly (number | null)[];
  /** The colour's number in the palette, from 1 to 5. Default: the position of the series. */
  readonly color?: number;
};

type ChartProps = {
  readonly title: string;
  readonly hint?: string;
  /** The times of the samples, in seconds since 1970. */
  readonly times: readonly number[];
  readonly series: readonly Series[];
  readonly format: (value: number) => string;
};

const HEIGHT = 160;
const COLORS = 5;
const MIN_SPAN_SECONDS = 60;
const FONT = "11px Inter, system-ui, sans-serif";
const clock = new Intl.DateTimeFormat("en", { timeStyle: "medium", hourCycle: "h23" });

/** Formats a Unix time as the time of day, like the labels of the time axis. */
export function formatClock(seconds: number): string {
  return clock.format(1000 * seconds);
}

export function Chart({ title, hint, times, series, format }: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot | undefined>(undefined);
  const [pointed, setPointed] = useState<number>();
  const colors = series.map(({ color }, i) => `--series-${color ?? (i % COLORS) + 1}`);
  useEffect(() => {
    const element = box.current!;
    const created = new UPlot(optionsOf(element, colors, format, setPointed), undefined, element);
    plot.current = created;
    const sizes = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    sizes.observe(element);
    const themes = new MutationObserver(() => created.redraw());
    themes.observe(document.documentElement, { attributeFilter: ["data-theme"] });
    return () => {
      sizes.disconnect();
      themes.disconnect();
      created.destroy();
    };
  }, [colors.join()]);
  useEffect(() => plot.current?.setData([[...times], ...series.map(({ values }) => [...values])]), [times, series]);
  const isEmpty = series.every(({ values }) => values.every((value) => value === null));
  const at = pointed ?? times.length - 1;
  const note = pointed === undefined ? hint : formatClock(times[at] ?? 0);
  return (
    <Card title={title} actions={note && <span class="muted small">{note}</span>}>
      <div class="chart-box">
        <div ref={box} class="chart" role="img" aria-label={`${title} over time`} />
        {isEmpty && <p class="chart-empty">Nothing measured yet</p>}
      </div>
      <ul class="legend">
        {series.map(({ label, values }, i) => (
          <li key={label}>
            <span class="swatch" style={{ background: `var(${colors[i]})` }} />
            <bdi class="muted name">{label}</bdi>
            <span class="numeric">{typeof values[at] === "number" ? format(values[at]) : "\u2013"}</span>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function optionsOf(
  element: HTMLElement,
  colors: readonly string[],
  format: ChartProps["format"],
  onPoint: (index: number | undefined) => void,
): UPlot.Options {
  // A canvas knows no CSS variables, so each is resolved through an element whenever the chart is drawn.
  const paint = (token: string) => (): string => {
    element.style.color = `var(${token})`;
    return getComputedStyle(element).color;
  };
  const axis = { stroke: paint("--muted"), font: FONT, ticks: { show: false } };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    padding: [8, 12, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { size: 7 } },
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - MIN_SPAN_SECONDS), max] },
      y: { range: (_, __, max) => [0, 1.1 * (max || 1)] },
    },
    axes: [
      { ...axis, size: 26, space: 80, grid: { show: false }, values: timeLabels },
      { ...axis, size: 52, grid: { stroke: paint("--border"), width: 1 }, values: (_, at) => at.map(format) },
    ],
    series: [
      {},
      ...colors.map((token) => ({
        stroke: paint(token),
        width: 1.75,
        points: { show: false, filter: lonePoints, size: 4, fill: paint(token) },
      })),
    ],
  };
}

/** Formats the labels of the time axis, and omits a label that the right edge would cut off. */
function timeLabels(plot: UPlot, seconds: readonly number[]): (string | null)[] {
  const right = plot.valToPos(plot.scales["x"]?.max ?? 0, "x");
  return seconds.map((at) => (right - plot.valToPos(at, "x") < 14 ? null : formatClock(at)));
}

/** Returns the indexes of values with a gap on both sides. No line shows them, so they are drawn as dots. */
function lonePoints(plot: UPlot, series: number): number[] {
  const has = (i: number): boolean => typeof plot.data[series]?.[i] === "number";
  return Array.from(plot.data[0], (_, i) => i).filter((i) => has(i) && !has(i - 1) && !has(i + 1));
}
