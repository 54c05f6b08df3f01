/**
 * Asks the other voters whether a majority can serve the clients of a lagging member. The lagging member itself never
 * counts towards that majority.
 *
 * Waiting for all responses would let one dead voter delay the result until the request times out. So the survey ends
 * as soon as a majority is either reached or impossible.
 */
import { parseStatus, type ServingReport } from "../peers/member-status.ts";
import type { ClusterPort } from "../ports.ts";

export type MajorityQuery = {
  readonly memberId: bigint;
  readonly voters: readonly bigint[];
  readonly accepted: readonly ServingReport[];
  readonly requestStatus: ClusterPort["requestStatus"];
};

/** Calls back once, as soon as it is known whether a majority of all voters gives one of the accepted reports. */
export function askMajority(query: MajorityQuery, done: (hasMajority: boolean) => void): void {
  const { memberId, voters, accepted, requestStatus } = query;
  const others = voters.filter((id) => id !== memberId);
  let needed = Math.floor(voters.length / 2) + 1;
  /**
   * How many more voters may decline before a majority is impossible. Either `needed` reaches 0 or `spare` reaches -1,
   * but never both, so `done` is called once.
   */
  let spare = others.length - needed;
  if (spare < 0) return done(false);
  for (const id of others) {
    requestStatus(id, (response) => {
      if (accepted.includes(parseStatus(response)?.serving ?? "unavailable")) {
        if (--needed === 0) done(true);
      } else if (--spare === -1) done(false);
    });
  }
}
