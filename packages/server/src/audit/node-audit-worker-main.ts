/**
 * The thread that writes the audit log, one batch at a time. After an error the thread resumes at the first unwritten
 * byte, so no line is torn or repeated. The log has its own thread because password hashing and snapshots can keep
 * Node's thread pool fully busy.
 */
import { setTimeout as delay } from "node:timers/promises";
import { parentPort, workerData } from "node:worker_threads";
import { fail, messageOf } from "@quorate/base";
import { type AuditTarget, openTarget, type TargetOptions } from "./node-audit-target.ts";

/** The pause between failed writes doubles until it reaches this limit. */
const MAX_RETRY_MS = 100;

export type AuditThreadData = TargetOptions & { readonly syncs: boolean };
/** Lines to write, or null to close the target. */
export type AuditThreadRequest = string | null;
/** A message from the writer thread. `true` means that the log was opened, or that a batch is finished. */
export type AuditThreadReport = true | { readonly kind: "failing" | "warning"; readonly reason: string };

const port = parentPort ?? fail("this module runs in a thread");
const options = workerData as AuditThreadData;
const report = (message: AuditThreadReport): void => port.postMessage(message);

async function writeBatch(target: AuditTarget, lines: Buffer): Promise<void> {
  let retryMs = 1;
  for (let offset = 0; offset < lines.length;) {
    try {
      offset = target.write(lines, offset);
      retryMs = 1;
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const reason = code === "ENXIO" || code === "EPIPE" ? "the pipe has no reader" : messageOf(error);
      if (code !== "EAGAIN") report({ kind: "failing", reason });
      await delay(retryMs);
      retryMs = Math.min(2 * retryMs, MAX_RETRY_MS);
    }
  }
  try {
    if (options.syncs) target.sync();
  } catch (error) {
    // Fail this batch's responses instead of retrying: a second sync could succeed without writing the lost data.
    report({ kind: "failing", reason: messageOf(error) });
  }
  report(true);
}

function main(): void {
  const target = openTarget(options, (reason) => report({ kind: "warning", reason }));
  port.on("message", (lines: AuditThreadRequest) => {
    if (lines === null) void target.close().finally(() => port.close());
    else void writeBatch(target, Buffer.from(lines));
  });
  report(true);
}

main();
