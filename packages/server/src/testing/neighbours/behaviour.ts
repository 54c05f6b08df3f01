/** What a group of connections does, as independent dimensions, and how a seed draws them. It has no special cases. */
import type { Prng } from "@quorate/base";

/** The neighbour and the operator connect from the first address. */
const ADDRESSES = ["127.0.0.1", "127.0.0.2", "127.0.0.3"] as const;
/** gRPC has the most methods and forms of requests, so it is drawn most often. Watches of /kv/ are SSE. */
const FRONTS = ["grpc", "grpc", "grpc", "proxy", "proxy", "v3/h1", "v3/h2", "kv/h1", "kv/h2"] as const;
const METHODS = [
  "get",
  "list",
  "streamed list",
  "put",
  "put and list",
  "idle watch",
  "busy watch",
  "watch from the start",
  "lock",
  "renewal",
] as const;
const HEADERS = ["plain", "plain", "plain", "many", "long", "stored"] as const;
const REQUESTS = ["whole", "whole", "whole", "whole", "none", "partial", "gzip", "many messages"] as const;
const PADDINGS = [0, 0, 0, 20_000, 1_400_000] as const;
const READERS = ["prompt", "slow", "stalled window", "stalled socket"] as const;
const CONNECTIONS = [1, 4, 30, 200, 1_500] as const;
const CALLS = [30, 300, 3_000, 20_000, 100_000] as const;

/** The stored data: each name is a prefix with so many keys and values of this size. */
export const DATA = {
  tiny: { keys: 1, valueBytes: 10 },
  medium: { keys: 1, valueBytes: 100_000 },
  large: { keys: 1, valueBytes: 1_000_000 },
  huge: { keys: 60, valueBytes: 100_000 },
} as const;
/** What a busy watch receives while the connections are open. */
export const EVENTS = { count: 40, valueBytes: 5_000 } as const;
/** The number of messages in a request of "many messages". */
export const MANY_MESSAGES = 500;

export type Behaviour = {
  readonly front: (typeof FRONTS)[number];
  readonly isTls: boolean;
  readonly address: string;
  readonly method: (typeof METHODS)[number];
  readonly connections: number;
  readonly callsEach: number;
  /** "stored" refers four times to a `-bin` field of commas in the HPACK table. */
  readonly headers: (typeof HEADERS)[number];
  readonly request: (typeof REQUESTS)[number];
  /** The bytes that make a request larger: a put's value, and otherwise something that the server ignores. */
  readonly padding: number;
  readonly data: keyof typeof DATA;
  readonly reader: (typeof READERS)[number];
  /** Each call is reset once its request is sent. On HTTP/1.1, the connection is reset after its last request. */
  readonly resets: boolean;
};

export function drawBehaviour(prng: Prng): Behaviour {
  const [front, request] = [prng.pick(FRONTS), prng.pick(REQUESTS)];
  const drawn: Behaviour = {
    front,
    isTls: prng.chance(0.2) && front !== "proxy",
    address: prng.pick(ADDRESSES),
    method: prng.pick(METHODS),
    connections: prng.pick(CONNECTIONS),
    callsEach: 1,
    headers: prng.pick(HEADERS),
    request,
    padding: prng.pick(PADDINGS) * Number(request !== "many messages"),
    data: prng.pick(Object.keys(DATA) as (keyof typeof DATA)[]),
    reader: prng.pick(READERS),
    resets: prng.chance(0.15),
  };
  const calls = Math.min(prng.pick(CALLS), affordableCalls(drawn));
  const connections = Math.min(drawn.connections, calls);
  return { ...drawn, connections, callsEach: Math.floor(calls / connections) };
}

export const isGrpc = ({ front }: Behaviour): boolean => front === "grpc" || front === "proxy";
export const isStalled = ({ reader }: Behaviour): boolean => reader.startsWith("stalled");
export const isWrite = ({ method }: Behaviour): boolean => method.startsWith("put");
/** A lock writes too, but not a key of the call's own. */
export const isProposed = (behaviour: Behaviour): boolean => isWrite(behaviour) || behaviour.method === "lock";

/** Keeps a round short, and the stored data small. What the calls can ask the server to hold is far above its limit. */
function affordableCalls(behaviour: Behaviour): number {
  const { headers, request, padding, reader } = behaviour;
  const messages = request === "many messages" ? MANY_MESSAGES : 1;
  const bodyBytes = request === "gzip" && isGrpc(behaviour) ? padding / 500 : padding;
  const sentBytes = 100 * messages + bodyBytes + (headers === "plain" ? 0 : 12_000);
  const limits = [200e6 / sentBytes, 200_000 / messages, 3e9 / padding];
  if (request !== "none" && request !== "partial") {
    limits.push((reader === "prompt" ? 200e6 : 3e9) / (messages * responseBytes(behaviour)));
    if (isProposed(behaviour)) limits.push(12e6 / (padding + 1_000));
  }
  return Math.max(1, Math.floor(Math.min(...limits)));
}

function responseBytes({ method, data }: Behaviour): number {
  if (method === "busy watch") return EVENTS.count * EVENTS.valueBytes;
  if (method === "get") return DATA[data].valueBytes;
  return method.endsWith("list") || method === "watch from the start" ? DATA[data].keys * DATA[data].valueBytes : 100;
}
