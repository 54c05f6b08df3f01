/** Positions in the cluster picture, in viewBox units. Members are on a circle, and a link has a lane each way. */
import { MEMBER_IDS, type MemberId } from "../model/settings.ts";

export type Point = { readonly x: number; readonly y: number };

export const VIEW_BOX = "0 0 460 432";
export const MEMBER_RADIUS = 43;
export const TIMER_RADIUS = 48;
const CENTER: Point = { x: 230, y: 234 };
const CIRCLE_RADIUS = 178;
/** A message starts and ends this far from the center of a member. */
const LANE_END = 74;
const LANE_OFFSET = 10;

export const LINKS: readonly (readonly [MemberId, MemberId])[] = MEMBER_IDS.flatMap((a) =>
  MEMBER_IDS.filter((b) => b > a).map((b) => [a, b] as const),
);

export function placeOf(id: MemberId): Point {
  const angle = (2 * Math.PI * (id - 1)) / MEMBER_IDS.length;
  return { x: CENTER.x + CIRCLE_RADIUS * Math.sin(angle), y: CENTER.y - CIRCLE_RADIUS * Math.cos(angle) };
}

/**
 * Returns the position of a message that has travelled `fraction` of its path. Each end of the path is `margin` away
 * from the center of a member.
 */
export function placeOnLane(from: MemberId, to: MemberId, fraction: number, margin: number = LANE_END): Point {
  const [a, b] = [placeOf(from), placeOf(to)];
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  const [dx, dy] = [(b.x - a.x) / length, (b.y - a.y) / length];
  const along = margin + fraction * (length - 2 * margin);
  return { x: a.x + dx * along - dy * LANE_OFFSET, y: a.y + dy * along + dx * LANE_OFFSET };
}
