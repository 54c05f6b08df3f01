/** The child process of `node-backup-port.ts`. It serves one request, and never outlives its member. */
import { messageOf } from "@quorate/base";
import type { ChildMessage, ChildRequest } from "../node-backup-port.ts";
import { findLatest, type Log, restorePlan } from "./node-backups.ts";

/** Resolves to the exit code once the member is gone. A member that has its result kills the process. */
export function serveMember(): Promise<number> {
  process.once("message", (request: ChildRequest) => {
    serve(request).then(
      (value) => send({ kind: "done", value }),
      (error: unknown) => send({ kind: "failed", error: messageOf(error) }),
    );
  });
  return new Promise((resolve) => process.once("disconnect", () => resolve(1)));
}

function serve({ kind, request }: ChildRequest): Promise<unknown> {
  const log: Log = (level, line) => send({ kind: "log", level, line });
  return kind === "findLatest" ? findLatest(request, log) : restorePlan(request, log);
}

function send(message: ChildMessage): void {
  process.send?.(message, undefined, undefined, () => {});
}
