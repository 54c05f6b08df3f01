/** Opens and closes a member's audit log, with its policy and its writer thread. The log stays open during repairs. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import type { Worker } from "node:worker_threads";
import { AuditLog, type AuditRule, type AuditSink } from "@quorate/api";
import { type Logger, messageOf, StartError } from "@quorate/base";
import { nodeTimers } from "@quorate/http";
import { startThread } from "@quorate/storage";
import type { AuditConfig } from "../config/audit.ts";
import { readRuleFile } from "../rules/node-rule-file.ts";
import { readPolicy } from "../rules/policy-file.ts";
import type { AuditThreadData, AuditThreadReport, AuditThreadRequest } from "./node-audit-worker-main.ts";

/** How long a stopping member waits for its last records. */
const CLOSE_MS = 2_000;
const RUN_ID_BYTES = 5;

export type OpenedAudit = { readonly log: AuditLog; readonly close: (revision?: number) => Promise<void> };

/** @throws StartError `BadAudit` */
export async function openAudit(config: AuditConfig, member: string, logger: Logger): Promise<OpenedAudit> {
  const { path, rotation, isStrict } = config;
  const rules = loadPolicy(config);
  const worker = await startWriter({ path, rotation, syncs: isStrict });
  const log = new AuditLog(
    { member, runId: randomBytes(RUN_ID_BYTES).toString("hex"), rules, isStrict },
    {
      sink: sinkOf(worker, logger),
      timers: nodeTimers,
      defer: (callback) => process.nextTick(callback),
      logger,
      wallMs: Date.now,
      formatTime: (ms) => new Date(ms).toISOString(),
    },
  );
  const exited = new Promise((done) => worker.once("exit", done));
  const close = async (revision = 0): Promise<void> => {
    log.finish(revision, () => worker.postMessage(null satisfies AuditThreadRequest));
    await Promise.race([exited, delay(CLOSE_MS, undefined, { ref: false })]);
    const lost = log.stop();
    if (lost > 0) logger.warn(`up to ${lost} audit records were lost: the log was blocked when the member stopped`);
    worker.removeAllListeners("message");
    // Do not wait for the thread, which may be stuck in a file system that does not respond.
    void worker.terminate();
  };
  return { log, close };
}

function loadPolicy({ policy }: AuditConfig): readonly AuditRule[] {
  if (policy === undefined) return [];
  const rules = readRuleFile(policy.file, readPolicy);
  if ("problem" in rules) throw new StartError("BadAudit", `--audit-policy: ${rules.problem}`);
  policy.loaded = rules.value;
  return policy.loaded.rules;
}

async function startWriter(workerData: AuditThreadData): Promise<Worker> {
  // Standard output may be a socket. Accessing `process.stdout` makes Node switch that socket to non-blocking mode.
  if (workerData.path === "-") void process.stdout;
  const worker = startThread(new URL("./node-audit-worker-main.ts", import.meta.url), { workerData });
  try {
    await once(worker, "message");
    return worker;
  } catch (error) {
    throw new StartError("BadAudit", `--audit-log: cannot open ${workerData.path}: ${messageOf(error)}`, error);
  }
}

function sinkOf(worker: Worker, logger: Logger): AuditSink {
  let batch: { readonly written: () => void; readonly failing: (reason: string) => void } | undefined;
  worker.on("message", (report: AuditThreadReport) => {
    if (report === true) batch?.written();
    else if (report.kind === "failing") batch?.failing(report.reason);
    else logger.warn(`audit log: ${report.reason}`);
  });
  // A warning is enough: later batches never complete, so the log will report itself as blocked.
  worker.on("error", (error) => logger.warn(`the audit log's thread has failed: ${messageOf(error)}`));
  return {
    write: (lines, written, failing) => {
      batch = { written, failing };
      worker.postMessage(lines satisfies AuditThreadRequest);
    },
  };
}
