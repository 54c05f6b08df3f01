/** Sends one trace to several sinks. Inactive sinks are skipped, so without an active one the trace costs nothing. */
import { silentTraceSink, type TraceSink } from "./trace-event.ts";

/** Hands every event to all active sinks, in their order. */
export function tee(sinks: readonly TraceSink[]): TraceSink {
  const active = sinks.filter((sink) => sink.active);
  if (active.length === 0) return silentTraceSink;
  if (active.length === 1) return active[0] as TraceSink;
  return {
    active: true,
    emit(event) {
      for (const sink of active) sink.emit(event);
    },
  };
}
