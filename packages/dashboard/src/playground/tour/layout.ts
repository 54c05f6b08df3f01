/**
 * Where things are in the tour's picture, in the units of its viewBox. The follower is the mirror image of the leader,
 * so that their transports face each other.
 */

export type Box = { readonly x: number; readonly y: number; readonly width: number; readonly height: number };
export type Point = readonly [x: number, y: number];

export const WIDTH = 1090;
export const HEIGHT = 352;
export const MEMBER: Box = box(0, 0, 514, HEIGHT);
export const LIBRARY: Box = box(5, 196, 504, 151);

/** The boxes of the leader's components. A box is listed before the boxes that are drawn inside it. */
const BOXES = {
  api: box(10, 28, 106, 50),
  store: box(130, 28, 140, 50),
  wal: box(282, 28, 94, 50),
  storage: box(382, 28, 122, 50),
  proposeC: box(28, 91, 122, 24),
  commitC: box(155, 91, 115, 24),
  raftNode: box(28, 128, 272, 50),
  transport: box(317, 95, 187, 87),
  peer: box(321, 121, 179, 57),
  outQueue: box(380, 124, 117, 24),
  inQueue: box(380, 151, 117, 24),
  node: box(10, 208, 104, 133),
  propc: box(14, 234, 96, 49),
  recvc: box(14, 287, 96, 49),
  raft: box(126, 208, 140, 133),
  term: box(129, 234, 134, 18),
  role: box(129, 252, 134, 18),
  member: box(129, 270, 134, 18),
  config: box(129, 288, 134, 18),
  match: box(129, 306, 134, 32),
  acks: box(129, 306, 134, 32),
  raftLog: box(278, 208, 128, 74),
  msgs: box(278, 286, 128, 55),
  ready: box(418, 208, 86, 133),
};

export type Part = keyof typeof BOXES;

/** These boxes are drawn as rows inside the `raft` box. In the steps of a read, `acks` replaces `match`. */
export const ROWS: readonly Part[] = ["term", "role", "member", "config", "match", "acks"];

export type Arrow = { readonly from: Part; readonly to: Part; readonly points: readonly Point[] };

/** Each arrow has one direction, so that a picture shows which way the request has gone. */
export const ARROWS: readonly Arrow[] = [
  arrow("api", "store", 116, 46, 130, 46),
  arrow("store", "api", 130, 62, 116, 62),
  arrow("api", "node", 18, 78, 18, 208),
  arrow("store", "proposeC", 140, 78, 140, 91),
  arrow("commitC", "store", 212, 91, 212, 78),
  arrow("proposeC", "raftNode", 140, 115, 140, 128),
  arrow("raftNode", "commitC", 212, 128, 212, 115),
  arrow("raftNode", "wal", 291, 128, 291, 78),
  arrow("raftNode", "storage", 300, 135, 308, 135, 308, 89, 443, 89, 443, 78),
  arrow("raftNode", "transport", 300, 151, 317, 151),
  arrow("transport", "raftNode", 317, 167, 300, 167),
  arrow("raftNode", "node", 62, 178, 62, 208),
  arrow("node", "raft", 114, 221, 126, 221),
  arrow("propc", "raft", 110, 258, 126, 258),
  arrow("recvc", "raft", 110, 311, 126, 311),
  arrow("raft", "raftLog", 266, 241, 278, 241),
  arrow("raftLog", "raft", 278, 257, 266, 257),
  arrow("raft", "msgs", 266, 314, 278, 314),
  arrow("raftLog", "ready", 406, 245, 418, 245),
  arrow("msgs", "ready", 406, 314, 418, 314),
  arrow("ready", "raftNode", 460, 208, 460, 190, 280, 190, 280, 178),
];

/** The follower's queues are swapped, so that each connection is a straight line. */
const FACING: Partial<Record<Part, Part>> = { inQueue: "outQueue", outQueue: "inQueue" };
/** These boxes have no space beside their title, so the marker that represents the request is drawn at their bottom. */
const NARROW: readonly Part[] = ["propc", "recvc", "msgs", "ready"];

export function boxOf(part: Part, isFollower: boolean): Box {
  return isFollower ? mirrored(BOXES[FACING[part] ?? part]) : BOXES[part];
}

export function mirrored(original: Box): Box {
  return { ...original, x: WIDTH - original.x - original.width };
}

/**
 * Returns the centre of the request's marker when the request is in `part`. A row of the `raft` box has no space for
 * the marker, so the marker goes at the top of the `raft` box instead.
 */
export function slotOf(part: Part, isFollower: boolean, tokenWidth: number): Point {
  const { x, y, width, height } = boxOf(ROWS.includes(part) ? "raft" : part, isFollower);
  if (NARROW.includes(part)) return [x + width / 2, y + height - 12];
  if (part === "peer") return [x + tokenWidth / 2 + 3, y + 15];
  const margin = part === "node" ? 0 : 3;
  return [x + width - tokenWidth / 2 - margin, y + Math.min(13, height / 2)];
}

function box(x: number, y: number, width: number, height: number): Box {
  return { x, y, width, height };
}

function arrow(from: Part, to: Part, ...numbers: number[]): Arrow {
  const points = numbers.flatMap((x, i): Point[] => (i % 2 === 0 ? [[x, numbers[i + 1]!]] : []));
  return { from, to, points };
}
