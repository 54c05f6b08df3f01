/** The parts of the suite. Each is a driver in this folder, such as `systemd.sh`. */

export const PARTS = ["systemd", "docker", "kubernetes"] as const;
export type Part = (typeof PARTS)[number];

export function isPart(name: string): name is Part {
  return PARTS.some((part) => part === name);
}
