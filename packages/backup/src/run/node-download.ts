/** Downloads a snapshot over a connection of its own, so that it does not delay the watch. */
import type { Client } from "@quorate/client";
import { freeBytes } from "@quorate/storage";
import { authOfSnapshot, revisionOfSnapshot } from "../folder/node-snapshot-image.ts";
import type { Instant } from "./clock.ts";
import { StallError } from "./failures.ts";
import type { FolderWriter } from "./node-folder-writer.ts";
import type { StagedSnapshot } from "./node-staged-snapshot.ts";
import { now } from "./now.ts";
import { checkHistoryId, checkProbe, probe } from "./probe.ts";
import { spaceForSnapshot } from "./schedule.ts";
import type { TakenSnapshot } from "./snapshot-schedule.ts";

export type DownloadOptions = {
  readonly staged: StagedSnapshot;
  /** The number of the attempt. It selects the endpoint, so that a retry uses another member. */
  readonly attempt: number;
  /** The download fails if nothing arrives for this long. */
  readonly stallTimeoutMs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (receivedBytes: number, totalBytes: number) => void;
};

/** Downloads a snapshot into `options.staged`, and verifies it. */
export async function downloadSnapshot(
  client: Client,
  folder: FolderWriter,
  options: DownloadOptions,
): Promise<TakenSnapshot> {
  const { staged, attempt, signal } = options;
  const usable = client.endpoints.filter(({ state, isLearner }) => state === "ready" && !isLearner);
  const url = usable[attempt % usable.length]?.url;
  if (url === undefined) throw new Error("no member is available");
  const member = client.at(url);
  try {
    const saved = { dir: folder.dir, clusterId: folder.clusterId, revision: folder.end?.revision ?? 0 };
    // After this linearizable read the member has every saved change, so its snapshot is not older than the log's end.
    checkProbe(await probe(member, signal), saved);
    await checkHistoryId(member, folder, signal);
    const at = await receive(member, options);
    return { revision: revisionOfSnapshot(staged.path), auth: authOfSnapshot(staged.path), at };
  } finally {
    await member.close({ force: true });
  }
}

/** Receives the snapshot. Resolves to the time when its first bytes arrived; the snapshot has no later changes. */
async function receive(member: Client, options: DownloadOptions): Promise<Instant> {
  const { staged, signal, stallTimeoutMs } = options;
  let at: Instant | undefined;
  let total = 0;
  const onProgress = (received: number, totalBytes: number): void => {
    total = totalBytes;
    options.onProgress(received, totalBytes);
  };
  const stream = member.maintenance.snapshot({ signal, onProgress });
  async function* chunks(): AsyncGenerator<Uint8Array> {
    for (;;) {
      const { done, value } = await unlessStalled(stream.next(), stallTimeoutMs);
      if (done) return;
      if (at === undefined) {
        at = now();
        for (const dir of staged.dirs) await checkSpace(dir, total);
      }
      yield value;
    }
  }
  try {
    await staged.receive(chunks());
  } finally {
    // Not awaited: `return` may wait for a stalled read, which ends only when the member's client is closed.
    stream.return().catch(() => {});
  }
  return at!;
}

function unlessStalled<T>(read: Promise<T>, timeoutMs: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const stall = (): void => reject(new StallError(`the member has sent nothing for ${timeoutMs / 1000} s`));
    const timer = setTimeout(stall, timeoutMs);
    read.finally(() => clearTimeout(timer)).then(resolve, reject);
  });
}

async function checkSpace(dir: string, snapshotBytes: number): Promise<void> {
  const [needed, free] = [spaceForSnapshot(snapshotBytes), await freeBytes(dir)];
  const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
  if (free < needed)
    throw new Error(`${dir} needs ${megabytes(needed)} for it and for the change log, and has ${megabytes(free)} free`);
}
