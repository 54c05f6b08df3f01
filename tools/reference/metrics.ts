/** metrics.md, from the expositions of programs in which every metric has a series. */
import { NOT_STARTED, renderBackupMetrics } from "@quorate/backup";
import { renderProxyMetrics } from "@quorate/proxy";
import { busyMetrics, EVERY_SOURCE, FIGURES, renderMetrics } from "@quorate/server/testing";
import { GrpcMetrics } from "@quorate/telemetry";
import { code, page, prose, table } from "./markdown.ts";

const HEAD = ["name", "type and labels", "help"];

export function metricsPage(): string {
  const member = rowsOf(renderMetrics(busyMetrics(), EVERY_SOURCE, FIGURES));
  const verify = { method: "restore", failures: 0, hasPassed: true, passedMs: 0 } as const;
  const isOurs = ([name]: readonly string[]): boolean => name?.includes("quorate_") === true;
  const proxy = rowsOf(renderProxyMetrics(new GrpcMetrics(false), FIGURES));
  const isShared = (row: readonly string[]): boolean => member.some((other) => other.join() === row.join());
  const shared = proxy.filter(isShared).map(([name]) => name);
  return page("Metrics", [
    "A metric with labels appears with its first series, and one of an optional feature when that is enabled. " +
      "[The monitoring guide](../guides/monitor.md) says which to watch.",
    "## Member",
    "At `/metrics` of the client URLs and of `--listen-metrics-urls`. Only Quorate has these:",
    table(HEAD, member.filter(isOurs)),
    "These have etcd's names. `grpc_server_handling_seconds` needs `--metrics=extensive`.",
    table(
      HEAD,
      member.filter((row) => !isOurs(row)),
    ),
    "## Backup",
    "At `/metrics` of `quorate backup run --listen-metrics`.",
    table(HEAD, rowsOf(renderBackupMetrics({ ...NOT_STARTED, verify }))),
    "## gRPC proxy",
    "At `/proxy/metrics` of `quorate grpc-proxy start`. Its `/metrics` are those of a member.",
    table(
      HEAD,
      proxy.filter((row) => !isShared(row)),
    ),
    `It also reports these of a member's metrics about itself: ${shared.join(", ")}.`,
  ]);
}

function rowsOf(exposition: string): string[][] {
  const families = exposition.matchAll(/^# HELP (\w+) (.*)\n# TYPE \1 (\w+)\n((?:\w.*\n)+)/gm);
  return Array.from(families, ([, name, help = "", type = "", series = ""]) => {
    const labels = new Set(series.match(/(?<=[{,])(?!le=|quantile=)\w+(?==")/g));
    return [code(name), labels.size === 0 ? type : `${type} by ${[...labels].map(code).join(", ")}`, prose(help)];
  });
}
