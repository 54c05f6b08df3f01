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

/** A part is listed before those that are drawn inside it. */
const BOXES = {
  api: box(10, 28, 116, 50),
  store: box(142, 28, 188, 50),
  wal: box(358, 28, 146, 50),
  proposeC: box(10, 91, 156, 24),
  commitC: box(174, 91, 156, 24),
  raftNode: box(10, 128, 320, 50),
  transport: box(358, 91, 146, 87),
  streamOut: box(362, 118, 138, 26),
  streamIn: box(362, 148, 138, 26),
  node: box(10, 208, 104, 133),
  propc: box(14, 234, 96, 49),
  recvc: box(14, 287, 96, 49),
  raft: box(127, 208, 126, 133),
  term: box(130, 233, 120, 21),
  role: box(130, 254, 120, 21),
  member: box(130, 275, 120, 21),
  config: box(130, 296, 120, 21),
  match: box(130, 317, 120, 21),
  raftLog: box(266, 208, 136, 74),
  msgs: box(266, 287, 136, 54),
  ready: box(415, 208, 89, 133),
};

export type Part = keyof typeof BOXES;

/** The rows inside `raft`, in the order in which a proposal passes them. */
export const CHECKS = ["term", "role", "member", "config"] as const satisfies readonly Part[];

export type Arrow = {
  readonly from: Part;
  readonly to: Part;
  readonly points: readonly Point[];
  readonly isTwoWay: boolean;
};

export const ARROWS: readonly Arrow[] = [
  { ...arrow("api", "store", 126, 53, 142, 53), isTwoWay: true },
  arrow("store", "proposeC", 154, 78, 154, 91),
  arrow("commitC", "store", 252, 91, 252, 78),
  arrow("proposeC", "raftNode", 154, 115, 154, 128),
  arrow("raftNode", "commitC", 252, 128, 252, 115),
  arrow("raftNode", "wal", 330, 138, 342, 138, 342, 53, 358, 53),
  { ...arrow("raftNode", "transport", 330, 162, 358, 162), isTwoWay: true },
  arrow("raftNode", "node", 62, 178, 62, 208),
  arrow("propc", "raft", 110, 258, 127, 258),
  arrow("recvc", "raft", 110, 311, 127, 311),
  arrow("raft", "raftLog", 253, 245, 266, 245),
  arrow("raft", "msgs", 253, 314, 266, 314),
  arrow("raftLog", "ready", 402, 245, 415, 245),
  arrow("msgs", "ready", 402, 314, 415, 314),
  arrow("ready", "raftNode", 460, 208, 460, 189, 300, 189, 300, 178),
];

/** The follower's streams are swapped, so that each connection is a straight line. */
const FACING: Partial<Record<Part, Part>> = { streamIn: "streamOut", streamOut: "streamIn" };

export function boxOf(part: Part, isFollower: boolean): Box {
  return isFollower ? mirrored(BOXES[FACING[part] ?? part]) : BOXES[part];
}

export function mirrored(original: Box): Box {
  return { ...original, x: WIDTH - original.x - original.width };
}

/** The centre of a token of this width in a part: beside the title, or at the bottom of a narrow part. */
export function slotOf(part: Part, isFollower: boolean, tokenWidth: number): Point {
  const { x, y, width, height } = boxOf(part, isFollower);
  if (part === "propc" || part === "recvc" || part === "ready") return [x + width / 2, y + height - 14];
  const margin = part === "node" ? 0 : 3;
  return [x + width - tokenWidth / 2 - margin, y + Math.min(13, height / 2)];
}

function box(x: number, y: number, width: number, height: number): Box {
  return { x, y, width, height };
}

function arrow(from: Part, to: Part, ...numbers: number[]): Arrow {
  const points = numbers.flatMap((x, i): Point[] => (i % 2 === 0 ? [[x, numbers[i + 1]!]] : []));
  return { from, to, points, isTwoWay: false };
}
