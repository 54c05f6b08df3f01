/** The grpc-timeout field: at most eight digits and a unit. */

const UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };
const MAX_DIGITS = 8;
const ZERO = 0x30;
const MAX_DIGITS_VALUE = 99_999_999;

/** Returns the timeout in milliseconds, which may be fractional, or undefined if `text` is malformed. */
export function parseTimeout(text: string): number | undefined {
  const digits = text.length - 1;
  if (digits < 1 || digits > MAX_DIGITS) return undefined;
  let count = 0;
  for (let i = 0; i < digits; i++) {
    const digit = text.charCodeAt(i) - ZERO;
    if (digit < 0 || digit > 9) return undefined;
    count = count * 10 + digit;
  }
  const unitMs = UNIT_MS[text[digits]!];
  return unitMs === undefined ? undefined : count * unitMs;
}

/** Whether a timeout is over before a handler can start. etcd starts no call with a microsecond or less either. */
export function isExpiredOnArrival(timeoutMs: number): boolean {
  return timeoutMs <= 1e-3;
}

/** Formats a timeout. It is rounded up, because the server must not give up before the client does. */
export function formatTimeout(ms: number): string {
  const whole = Math.max(1, Math.ceil(ms));
  if (whole % 1000 === 0 && whole / 1000 <= MAX_DIGITS_VALUE) return `${whole / 1000}S`;
  if (whole <= MAX_DIGITS_VALUE) return `${whole}m`;
  const seconds = Math.ceil(whole / 1000);
  return seconds <= MAX_DIGITS_VALUE ? `${seconds}S` : `${MAX_DIGITS_VALUE}H`;
}
