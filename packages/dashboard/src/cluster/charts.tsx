/** The charts of the last minutes. Members keep no history, so the charts start when the view is first opened. */
import type { ClusterReport } from "@quorate/proto";
import { useMemo } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { Chart } from "../ui/chart.tsx";
import { formatMs, formatNumber } from "../ui/format.ts";
import { labelOf } from "./member-label.ts";
import { extended, type History, NO_HISTORY, type Sample } from "./samples.ts";

/** By session, so that the charts survive a visit to another view but not a logout. */
const histories = new WeakMap<object, History>();

export function Charts({ report }: { readonly report: ClusterReport }) {
  const session = useSession();
  const { samples } = useMemo(() => {
    const history = extended(histories.get(session) ?? NO_HISTORY, report);
    histories.set(session, history);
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
    <div class="grid">
      <Chart title="Requests" hint="per second" times={times} series={rates} format={formatNumber} />
      <Chart title="Latency" hint="inside the members" times={times} series={latencies} format={formatMs} />
      <Chart title="WAL fsync" hint="p99" times={times} series={fsyncs} format={formatMs} />
    </div>
  );
}
