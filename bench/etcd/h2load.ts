/**
 * Unary load by h2load. It repeats one body and counts responses by HTTP status, which is 200 for gRPC errors too, so
 * the caller checks them by revision or by size.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandOutput } from "@quorate/testkit";
import { percentile } from "../measure.ts";

export type H2loadJob = {
  readonly h2load: string;
  readonly port: number;
  /** "/package.Service/Method". */
  readonly path: string;
  /** The message, without gRPC's prefix. */
  readonly request: Uint8Array;
  readonly connections: number;
  readonly streams: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
  /** For h2load's input and output files. */
  readonly folder: string;
  /** The port speaks TLS. */
  readonly isSecured?: boolean;
  /** The auth token that calls carry. */
  readonly token?: string;
};

export type H2loadResult = {
  readonly perSecond: number;
  /** Responses in the measured time. */
  readonly answers: number;
  /** Bytes of DATA per response. */
  readonly answerBytes: number;
};

const PREFIX_BYTES = 5;
const HEADERS = ["-H", "content-type: application/grpc", "-H", "te: trailers"];

/** @throws Error if a request failed, or h2load's output cannot be parsed. */
export async function h2loadThroughput(job: H2loadJob): Promise<H2loadResult> {
  const stdout = await invoke(job, [
    `-D${Math.round(job.seconds * 1_000)}ms`,
    `--warm-up-time=${Math.round(job.warmUpSeconds * 1_000)}ms`,
  ]);
  const perSecond = number(stdout, /finished in [^,]+, ([\d.]+) req\/s/);
  const answers = number(stdout, /(\d+) succeeded/);
  const dataBytes = number(stdout, /headers \(space savings [^)]*\), [^(]*\((\d+)\) data/);
  if (number(stdout, /(\d+) failed/) + number(stdout, /(\d+) errored/) > 0) throw new Error(`h2load: ${stdout}`);
  return { perSecond, answers, answerBytes: dataBytes / Math.max(1, answers) };
}

export type Latency = { readonly p50Micros: number; readonly perSecond: number };

/** The latency of calls after the warm-up. */
export async function h2loadLatency(job: H2loadJob): Promise<Latency> {
  const logPath = join(job.folder, "h2load.tsv");
  rmSync(logPath, { force: true });
  await invoke(job, [`-D${Math.round((job.warmUpSeconds + job.seconds) * 1_000)}ms`, `--log-file=${logPath}`]);
  const micros: number[] = [];
  let startsAt = 0;
  for (const line of readFileSync(logPath, "latin1").split("\n")) {
    const [at = "", status, took = ""] = line.split("\t");
    if (status !== "200") continue;
    startsAt ||= Number(at) + job.warmUpSeconds * 1e6;
    if (Number(at) >= startsAt) micros.push(Number(took));
  }
  if (micros.length === 0) throw new Error("h2load made no call");
  return { p50Micros: percentile(micros, 0.5), perSecond: micros.length / job.seconds };
}

function invoke(job: H2loadJob, timing: readonly string[]): Promise<string> {
  const bodyPath = join(job.folder, "h2load-body");
  writeFileSync(bodyPath, framed(job.request));
  const load = [`-c${job.connections}`, `-m${job.streams}`, "-d", bodyPath];
  const limitMs = Math.ceil(job.warmUpSeconds + job.seconds + 30) * 1_000;
  const headers = job.token === undefined ? HEADERS : [...HEADERS, "-H", `token: ${job.token}`];
  const url = `${job.isSecured ? "https" : "http"}://127.0.0.1:${job.port}${job.path}`;
  return commandOutput(job.h2load, [...load, ...timing, ...headers, url], { timeoutMs: limitMs });
}

/** gRPC's prefix: not compressed, and the length. */
export function framed(message: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(PREFIX_BYTES + message.length);
  new DataView(bytes.buffer).setUint32(1, message.length);
  bytes.set(message, PREFIX_BYTES);
  return bytes;
}

function number(text: string, pattern: RegExp): number {
  const found = pattern.exec(text)?.[1];
  if (found === undefined) throw new Error(`h2load printed no ${pattern}: ${text}`);
  return Number(found);
}
