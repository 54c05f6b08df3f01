/** A log line from reading the configuration. It is deferred because the logger depends on that configuration. */
import type { LogFields } from "@quorate/telemetry";

export type Notice = { readonly level: "info" | "warn"; readonly line: string; readonly fields: LogFields };
