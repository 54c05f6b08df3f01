/** A `ConnectionGroup` on sockets. */
import type { ConnectionOptions } from "node:tls";
import { ConnectionGroup, type GroupDeps } from "./connection-group.ts";
import { GrpcClient, type GrpcClientOptions } from "./node-client.ts";
import { type Flushable, Turn } from "./node-turn.ts";

export type GrpcGroupOptions = Omit<GrpcClientOptions, "tls" | "address" | "maxWaitingCalls"> &
  Pick<GroupDeps, "laneOf" | "maxConnections"> & {
    /** A function is called for each connection, so that it can return renewed certificates. */
    readonly tls?: ConnectionOptions | (() => ConnectionOptions);
  };

const TICK_MS = 500;

export function connectGroup(groupOptions: GrpcGroupOptions): ConnectionGroup {
  const { tls, laneOf, maxConnections, onReady, onClosed, turn = new Turn(), ...options } = groupOptions;
  /** All connections go where the first one went: the name may have other addresses, by now even of another cluster. */
  let address: string | undefined;
  let isReady = false;
  const dial: GroupDeps["dial"] = (onChange, onSocketClosed) => {
    const security = tls === undefined ? {} : { tls: typeof tls === "function" ? tls() : tls };
    const onFirstReady = (): void => {
      if (isReady) return;
      isReady = true;
      address = client.address;
      onReady?.();
    };
    const own = { turn, address, onReady: onFirstReady, onClosed: onSocketClosed };
    const client = new GrpcClient({ ...options, ...security, ...own }, onChange);
    return client;
  };
  return new ConnectionGroup({
    dial,
    laneOf,
    maxConnections,
    afterTick: (tick) => void setTimeout(tick, options.tickMs ?? TICK_MS).unref(),
    wake: deadlineStarter(turn),
    onClosed: (why) => onClosed?.(why),
  });
}

/** A turn starts the timer of its deadlines when it flushes. */
function deadlineStarter(turn: Turn): () => void {
  let isScheduled = false;
  const nothing: Flushable = {
    flush: () => {
      isScheduled = false;
    },
  };
  return () => {
    if (!isScheduled) turn.schedule(nothing);
    isScheduled = true;
  };
}
