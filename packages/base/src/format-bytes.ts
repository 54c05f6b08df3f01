/** Formats a size as etcd's tools do: decimal units, and at least two digits. */

const UNITS = ["B", "kB", "MB", "GB", "TB", "PB"] as const;

export function formatBytes(bytes: number): string {
  if (bytes < 10) return `${bytes} B`;
  let exponent = 0;
  while (exponent < UNITS.length - 1 && bytes >= 1_000 ** (exponent + 1)) exponent++;
  const value = Math.floor((bytes / 1_000 ** exponent) * 10 + 0.5) / 10;
  // Go rounds a half to the even number.
  const whole = value % 1 === 0.5 ? 2 * Math.round(value / 2) : Math.round(value);
  return `${value < 10 ? value.toFixed(1) : whole} ${UNITS[exponent]}`;
}
