/** Watches that a service creates for its own use, on a separate stream. */
import { DEFAULT_WATCH_STREAM_OPTIONS, type WatchCreate, type WatchStream } from "@quorate/mvcc";
import type { EtcdServer } from "../etcd-server.ts";
import type { PumpedStream, WatchPump } from "../watch/pump.ts";

/** The options of a watch that a service creates for itself. The omitted options matter only to clients. */
export type InnerWatch = Pick<WatchCreate, "key" | "rangeEnd" | "startRevision" | "noPut" | "noDelete">;

/** Opens a stream with the given watches. When it has events, `owner.drain` is called asynchronously. */
export function openWatches(
  watches: readonly InnerWatch[],
  owner: PumpedStream,
  { server, pump }: { readonly server: EtcdServer; readonly pump: WatchPump },
): WatchStream {
  const stream = server.watchable.openStream({ ...DEFAULT_WATCH_STREAM_OPTIONS, ...server.limits.watchStream });
  stream.onReady = () => pump.ready(owner);
  for (const watch of watches)
    stream.create({ ...watch, watchId: 0, prevKv: false, fragment: false, progressNotify: false });
  // A watcher that starts at a past revision gets its old events only in a catch-up pass, so schedule one.
  if (server.watchable.isBehind) pump.wake();
  return stream;
}
