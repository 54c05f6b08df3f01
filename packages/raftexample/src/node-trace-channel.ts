/**
 * Publishes trace points on a `node:diagnostics_channel`, where a subscriber sees every step of a write. Without a
 * subscriber, a trace point costs one property read. write-path.ts lists the steps.
 */
import { channel } from "node:diagnostics_channel";
import type { TraceFields, TracePoints } from "@quorate/base";

export const WRITE_PATH_CHANNEL = "quorate:write-path";

/** What a subscriber receives. */
export type TraceRecord = TraceFields & { readonly name: string; readonly member: bigint; readonly atMs: number };

/** Creates a tracer that publishes each step of a write on the diagnostics channel `WRITE_PATH_CHANNEL`. */
export function createTracePoints(): TracePoints {
  const writePath = channel(WRITE_PATH_CHANNEL);
  return {
    get active(): boolean {
      return writePath.hasSubscribers;
    },
    emit(name, member, fields): void {
      const record: TraceRecord = { ...fields, name, member, atMs: performance.now() };
      writePath.publish(record);
    },
  };
}
