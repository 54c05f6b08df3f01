/** Records the timings that storage and the transport report as metrics. */
import type { ImageExport } from "@quorate/api";
import type { PeerObserver, SnapshotStore } from "@quorate/rafthttp";
import type { BackendObserver, LogObserver } from "@quorate/storage";
import type { Histogram, Metrics, SlowLines } from "@quorate/telemetry";

const MS = 1_000;

export function logObserver({ disk }: Metrics, slow: SlowLines): LogObserver {
  return {
    written: (seconds) => disk.walWriteSeconds.observe(seconds),
    synced: (seconds) => {
      disk.walFsyncSeconds.observe(seconds);
      slow.synced(seconds * MS, performance.now());
    },
    snapshotSaved: (seconds) => disk.snapSaveSeconds.observe(seconds),
  };
}

export function backendObserver({ disk }: Metrics): BackendObserver {
  return { committed: (seconds) => disk.backendCommitSeconds.observe(seconds) };
}

/** Wraps `store` to time the fsync of a received snapshot. */
export function timedStore(metrics: Metrics, store: SnapshotStore): SnapshotStore {
  return {
    openSink: async (index) => {
      const sink = await store.openSink(index);
      return {
        write: (chunk) => sink.write(chunk),
        commit: () => timed(metrics.disk.snapDbFsyncSeconds, () => sink.commit()),
        abort: () => sink.abort(),
      };
    },
    forFormat: (format) => {
      const other = store.forFormat?.(format);
      return other && timedStore(metrics, other);
    },
  };
}

/** Records the duration of `work` if it succeeds. */
export async function timed<T>(histogram: Histogram, work: () => Promise<T>): Promise<T> {
  const startedMs = performance.now();
  const result = await work();
  histogram.observe((performance.now() - startedMs) / MS);
  return result;
}

/** Wraps `image` to time how long it is being read. */
export function timedExport({ disk }: Metrics, image: ImageExport): ImageExport {
  const startedMs = performance.now();
  let isOpen = true;
  const end = (): void => {
    if (isOpen) disk.backendSnapshotSeconds.observe((performance.now() - startedMs) / MS);
    isOpen = false;
  };
  return {
    byteLength: image.byteLength,
    read: (next, failed) =>
      image.read((chunk) => {
        if (chunk === undefined) end();
        next(chunk);
      }, failed),
    close: () => {
      end();
      image.close();
    },
  };
}

export function peerObserver({ network, disk }: Metrics): PeerObserver {
  return {
    roundTrip: (peer, seconds) => network.peer(peer).roundTripSeconds.observe(seconds),
    snapshotStarted: (peer, direction) => {
      const figures = network.peer(peer);
      if (direction === "send") figures.snapshotSendsInflight++;
      else figures.snapshotReceivesInflight++;
    },
    snapshotEnded: (peer, direction, isWhole, seconds) => {
      const figures = network.peer(peer);
      if (direction === "send") {
        figures.snapshotSendsInflight--;
        if (isWhole) figures.snapshotSendSuccesses++;
        else figures.snapshotSendFailures++;
        if (isWhole) figures.snapshotSendSeconds.observe(seconds);
        disk.backendSnapshotSeconds.observe(seconds);
      } else {
        figures.snapshotReceivesInflight--;
        if (isWhole) figures.snapshotReceiveSuccesses++;
        else figures.snapshotReceiveFailures++;
        if (isWhole) figures.snapshotReceiveSeconds.observe(seconds);
        if (isWhole) disk.snapDbSaveSeconds.observe(seconds);
      }
    },
  };
}
