/**
 * Declares the `check` command for parsing, help and completion. It always prints etcdctl's output, so it runs in
 * etcdctl-main.ts.
 */
import type { Command } from "../command.ts";
import { Failure } from "../failure.ts";
import { duration, option, text, toggle } from "../values.ts";

export const check: Command = {
  name: "check",
  summary: "test the write speed",
  commands: [
    {
      name: "perf",
      summary: "check that the cluster sustains a rate of writes",
      about:
        "Writes keys of 1 KiB at a fixed rate, and deletes them. Exits 1 if a write fails or takes over 500 ms, " +
        "the latency's standard deviation is over 100 ms, or at most 90% of the rate is reached.",
      flags: {
        load: option("SIZE", "s, m, l or xl: 150 (default), 1000, 8000 or 15000 writes a second", text),
        prefix: option("PREFIX", "an unused prefix for the keys; default /etcdctl-check-perf/", text),
        duration: option("DURATION", "how long to write; default 1m", duration),
        autoCompact: toggle("discard the old revisions of all keys afterwards"),
        autoDefrag: toggle("defragment the endpoints afterwards"),
      },
      isEtcdctl: true,
      run: (): Promise<void> => Promise.reject(new Failure("check was dispatched to the wrong program")),
    },
  ],
};
