/**
 * The load charts of the last 15 minutes. They start with samples that the members recorded, and grow with each poll.
 */
import type { ClusterReport } from "@quorate/proto";
import { useMemo } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { Chart, formatClock } from "../ui/chart.tsx";
import { formatMs, formatNumber } from "../ui/format.ts";
import { labelOf } from "./member-label.ts";
import { extended, type History, NO_HISTORY, type Sample } from "./samples.ts";

/** The chart data, keyed by the session's client, so that it survives a visit to another view but not a logout. */
const histories = new WeakMap<object, History>();

export function Charts({ report }: { readonly report: ClusterReport }) {
  const { client } = useSession();
  const { samples, lacking } = useMemo(() => {
    const history = extended(histories.get(client) ?? NO_HISTORY, report);
    histories.set(client, history);
    return history;
  }, [report]);
  const times = samples.map(({ seconds }) => seconds);
  const line = (label: string, pick: (load: NonNullable<Sample["load"]>) => number | null | undefined) => ({
    label,
    values: samples.map(({ load }) => (load && pick(load)) ?? null),
  });
  const rates = [
    line("Writes", ({ writes }) => writes),
    line("Reads", ({ reads }) => reads),
    { ...line("Failed", ({ failures }) => failures), color: 4 },
  ];
  const latencies = [
    line("Write p99", ({ writeP99Ms }) => writeP99Ms),
    { ...line("Write p50", ({ writeP50Ms }) => writeP50Ms), color: 3 },
    { ...line("Read p99", ({ readP99Ms }) => readP99Ms), color: 2 },
  ];
  const fsyncs = report.members.map((member) => line(labelOf(member), ({ fsyncP99Ms }) => fsyncP99Ms.get(member.ID)));
  return (
    <>
      <div class="grid">
        <Chart title="Requests" hint="per second" times={times} series={rates} format={formatNumber} />
        <Chart title="Latency" hint="inside the members" times={times} series={latencies} format={formatMs} />
        <Chart title="WAL fsync" hint="p99" times={times} series={fsyncs} format={formatMs} />
      </div>
      {lacking && <Lacking report={report} {...lacking} />}
    </>
  );
}

/**
 * Names the members that are missing from the older part of the charts, because they recorded no samples. Without this
 * note, the load would seem to have risen at the moment when the view was opened.
 */
function Lacking({ report, ids, untilSeconds }: NonNullable<History["lacking"]> & { readonly report: ClusterReport }) {
  const names = report.members.filter(({ ID }) => ids.includes(ID)).map(labelOf);
  if (names.length === 0) return null;
  return (
    <p class="muted small">
      Before {formatClock(untilSeconds)} the charts lack <bdi>{names.join(", ")}</bdi>: a member keeps no samples with{" "}
      <code>--dashboard=off</code>, or in an older release.
    </p>
  );
}
