/** Watches that a service creates for its own use, on a separate stream. */
import { DEFAULT_WATCH_STREAM_OPTIONS, type WatchCreate, type WatchStream } from "@quorate/mvcc";
import type { EtcdServer } from "../etcd-server.ts";
import type { PumpedStream, WatchPump } from "../watch/pump.ts";

/** The other fields of a create request matter only to clients. */
export type InnerWatch = Pick<WatchCreate, "key" | "rangeEnd" | "startRevision" | "noPut" | "noDelete">;

/** @param owner is drained in a later turn when there are events. */
export function openWatches(
  watches: readonly InnerWatch[],
  owner: PumpedStream,
  { server, pump }: { readonly server: EtcdServer; readonly pump: WatchPump },
): WatchStream {
  const stream = server.watchable.openStream({ ...DEFAULT_WATCH_STREAM_OPTIONS, ...server.limits.watchStream });
  stream.onReady = () => pump.ready(owner);
  for (const watch of watches)
    stream.create({ ...watch, watchId: 0, prevKv: false, fragment: false, progressNotify: false });
  // Watchers that start in the past need the pump to catch up.
  if (server.watchable.isBehind) pump.wake();
  return stream;
}
