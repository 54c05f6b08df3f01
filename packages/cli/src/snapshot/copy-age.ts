/** The warning about a file that was copied out of a data directory: it has nothing that was written after it. */

const UNITS = [
  ["days", 86_400],
  ["hours", 3_600],
  ["minutes", 60],
] as const;

export function describeCopyAge(path: string, writtenMs: number, nowMs: number): string {
  const seconds = Math.max(0, Math.floor((nowMs - writtenMs) / 1000));
  const [unit, size] = UNITS.find(([, each]) => seconds >= 2 * each) ?? ["seconds", 1];
  const when = `${new Date(writtenMs).toISOString()} (${Math.floor(seconds / size)} ${unit} ago)`;
  return `Warning: ${path} is a copy from a data directory, written at ${when}; it lacks all later writes`;
}
