/** Downloads a snapshot over a connection of its own, so that it does not delay the watch. */
import { type Client, saveSnapshot } from "@quorate/client";
import { freeBytes } from "@quorate/storage";
import { revisionOfSnapshot } from "../folder/node-snapshot-file.ts";
import type { FolderWriter } from "./node-folder-writer.ts";
import { checkProbe, probe } from "./probe.ts";
import { spaceForSnapshot } from "./schedule.ts";

export type DownloadOptions = {
  /** Chooses the endpoint, so that a failed attempt is repeated at another one. */
  readonly attempt: number;
  readonly signal: AbortSignal;
  readonly onProgress: (receivedBytes: number, totalBytes: number) => void;
};

export type Downloaded = { readonly revision: number; readonly timeMs: number };

/** Leaves the verified file at the folder's `downloadPath`. */
export async function downloadSnapshot(
  client: Client,
  folder: FolderWriter,
  options: DownloadOptions,
): Promise<Downloaded> {
  const { attempt, signal } = options;
  const voters = client.endpoints.filter(({ state, isLearner }) => state === "ready" && !isLearner);
  const url = voters[attempt % voters.length]?.url;
  if (url === undefined) throw new Error("no member is available");
  const member = client.at(url);
  try {
    const saved = { dir: folder.dir, clusterId: folder.clusterId, revision: folder.end?.revision ?? 0 };
    // After a linearizable read the member has all that the log has, so the log continues its snapshot.
    checkProbe(await probe(member, signal), saved);
    let [timeMs, total] = [0, 0];
    const onProgress = (received: number, totalBytes: number): void => {
      total = totalBytes;
      options.onProgress(received, totalBytes);
    };
    async function* chunks(): AsyncGenerator<Uint8Array> {
      for await (const chunk of member.maintenance.snapshot({ signal, onProgress })) {
        if (timeMs === 0) {
          timeMs = Date.now();
          await checkSpace(folder.dir, total);
        }
        yield chunk;
      }
    }
    await saveSnapshot(folder.downloadPath, chunks());
    return { revision: revisionOfSnapshot(folder.downloadPath), timeMs };
  } finally {
    await member.close({ force: true });
  }
}

async function checkSpace(dir: string, snapshotBytes: number): Promise<void> {
  const [needed, free] = [spaceForSnapshot(snapshotBytes), await freeBytes(dir)];
  const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;
  if (free < needed)
    throw new Error(`${dir} needs ${megabytes(needed)} for it and for the change log, and has ${megabytes(free)} free`);
}
