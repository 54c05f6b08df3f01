/** What the connections of a server hold together, to be compared with its limits. One record for all of them. */
export type Holdings = {
  /** Octets of requests. */
  bytes: number;
  /** Bytes of responses that wait for their clients, or are being made. */
  answerBytes: number;
  /** Calls that work and cannot be stopped, and calls that wait for those. */
  running: number;
  waiting: number;
};

export function newHoldings(): Holdings {
  return { bytes: 0, answerBytes: 0, running: 0, waiting: 0 };
}
