/** A `ConnectionGroup` on sockets. */
import type { ConnectionOptions } from "node:tls";
import { ConnectionGroup, type GroupDeps } from "./connection-group.ts";
import { GrpcClient, type GrpcClientOptions } from "./node-client.ts";
import { type Flushable, Turn } from "./node-turn.ts";

export type GrpcGroupOptions = Omit<GrpcClientOptions, "tls" | "address" | "maxWaitingCalls"> &
  Pick<GroupDeps, "laneOf" | "maxConnections"> & {
    /** If this is a function, it is called for each new connection, so it can return renewed certificates. */
    readonly tls?: ConnectionOptions | (() => ConnectionOptions);
  };

const TICK_MS = 500;

export function connectGroup(groupOptions: GrpcGroupOptions): ConnectionGroup {
  const { tls, laneOf, maxConnections, onReady, onClosed, turn = new Turn(), ...options } = groupOptions;
  /**
   * The IP address of the first connection, which all later connections use. Resolving the host name again could yield
   * another server, or even another cluster.
   */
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

/**
 * Returns a function that starts the timer for call deadlines. `Turn` starts that timer only when it flushes output,
 * and a queued call has no output yet, so the function schedules an empty flush.
 */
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
