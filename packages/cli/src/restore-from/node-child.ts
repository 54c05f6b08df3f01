/** The child process of `node-backup-port.ts`. It serves one request, and never outlives its member. */
import { messageOf } from "@quorate/base";
import type { ChildMessage, ChildRequest } from "../node-backup-port.ts";
import { findLatest, type Log, restorePlan } from "./node-backups.ts";

/** Serves the member's request, and resolves if the member exits. Normally the member kills this process first. */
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
