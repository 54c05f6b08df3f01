/** The metrics of a process. */
import type { Exposition } from "./exposition.ts";

/** The resource usage of this process. Values that the operating system does not report are undefined. */
export type ProcessStats = {
  readonly runtimeVersion: string;
  readonly cpuSeconds: number;
  /** The start time of the process, in seconds since 1970. */
  readonly startTimeSeconds: number;
  readonly residentBytes: number;
  readonly virtualBytes: number | undefined;
  readonly virtualMaxBytes: number | undefined;
  readonly openFds: number | undefined;
  readonly maxFds: number | undefined;
  readonly networkReceivedBytes: number | undefined;
  readonly networkSentBytes: number | undefined;
  readonly eventLoopDelay: EventLoopDelay;
};

/** Event loop delay in seconds. Quantiles cover the last minutes; sum and count cover the life of the process. */
export type EventLoopDelay = {
  readonly quantiles: readonly { readonly quantile: number; readonly seconds: number }[];
  readonly sum: number;
  readonly count: number;
};

/** The process metrics that all our programs export. */
export function writeProcessFamilies(out: Exposition, stats: ProcessStats): void {
  const gauge = (name: string, help: string, value: number | undefined): void => {
    if (value !== undefined) out.gauge(name, help, value);
  };
  const counter = (name: string, help: string, value: number | undefined): void => {
    if (value !== undefined) out.counter(name, help, value);
  };
  out.family("etcd_server_go_version", "gauge", "1 for the version of the runtime, which is Node.js and not Go.");
  out.sample(1, ["server_go_version", stats.runtimeVersion]);
  gauge("os_fd_used", "File descriptors in use.", stats.openFds);
  gauge("os_fd_limit", "The limit on open file descriptors.", stats.maxFds);
  counter("process_cpu_seconds_total", "Processor time, user and system.", stats.cpuSeconds);
  gauge("process_start_time_seconds", "Start time of the process, in seconds since 1970.", stats.startTimeSeconds);
  gauge("process_resident_memory_bytes", "Resident memory in bytes.", stats.residentBytes);
  gauge("process_virtual_memory_bytes", "Address space in use.", stats.virtualBytes);
  gauge("process_virtual_memory_max_bytes", "The limit on address space, in bytes.", stats.virtualMaxBytes);
  gauge("process_open_fds", "File descriptors in use.", stats.openFds);
  gauge("process_max_fds", "The limit on open file descriptors.", stats.maxFds);
  const { networkReceivedBytes: received, networkSentBytes: sent } = stats;
  counter("process_network_receive_bytes_total", "Bytes received over the network.", received);
  counter("process_network_transmit_bytes_total", "Bytes sent over the network.", sent);
  const { quantiles, sum, count } = stats.eventLoopDelay;
  out.family("quorate_event_loop_delay_seconds", "summary", "Event loop delay in seconds.");
  for (const { quantile, seconds } of quantiles) out.sample(seconds, ["quantile", String(quantile)]);
  out.sample(sum, [], "_sum").sample(count, [], "_count");
}
