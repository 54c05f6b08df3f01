/**
 * Compares the members' data after each compaction. etcd's hash reads every row, which is too slow to do that often in
 * a large database. So members compare digests instead. A digest is a checksum that the store records at each
 * compaction. Comparing digests takes one small request to each peer.
 *
 * Different digests do not prove corruption, so all members then compute etcd's hash. Only different hashes lead to a
 * repair or an alarm. If the hashes are equal, later checks ignore the same digest differences.
 */
import { idToHex, messageOf } from "@quorate/base";
import { AlarmType } from "@quorate/proto";
import { gather } from "../peers/gather.ts";
import { type CheckerDeps, type Comparison, connectedPeers, coverageOf, hashTogether } from "./comparison.ts";
import { type DigestReport, digestReportOf, requestDigests } from "./digest-report.ts";
import { areSame } from "./verdict.ts";

/** While a mismatch lasts, the pause before hashing again is this multiple of the time that the last hash took. */
const PAUSE_FACTOR = 10;

/**
 * Handles hashes that differ.
 * @param revision The revision at which the members with differing data can repeat the comparison.
 */
type Judge = (comparison: Comparison, revision: number, done: () => void) => void;

/** The result of comparing a peer's data checksum (digest) with this member's, at their newest common compaction. */
type Match = {
  readonly id: bigint;
  /** The peer's current revision. */
  readonly revision: number;
  readonly compactRevision: number;
  /** The difference of the two digests: 0 for equal data, and otherwise constant while the same rows differ. */
  readonly difference: number;
};

export class DigestCheck {
  readonly #deps: CheckerDeps;
  readonly #judge: Judge;
  /** The newest compaction revisions that have been logged as checked, and as equal on all members. */
  readonly #logged = { checked: -1, equal: -1 };
  /**
   * The digest differences that last triggered a full hash comparison. Hashing reads all data, so the same differences
   * trigger no further comparison before `untilMs`.
   */
  #examined: { readonly differences: string; readonly untilMs: number } | undefined;

  constructor(deps: CheckerDeps, judge: Judge) {
    this.#deps = deps;
    this.#judge = judge;
  }

  run(done: () => void): void {
    const { server } = this.#deps;
    const own = digestReportOf(server);
    const newest = own.compactions.at(-1)?.compactRevision;
    if (newest === undefined || server.machine.parts.alarms.has(AlarmType.CORRUPT)) return done();
    gather(
      connectedPeers(server),
      ({ id, peerUrls }, found: (match: Match | undefined) => void) =>
        requestDigests(this.#deps, { id, peerUrls }, (reply) =>
          found(typeof reply === "object" ? matchOf(id, own, reply) : undefined),
        ),
      (results) => {
        const matches = results.filter((match) => match !== undefined);
        if (matches.some(({ difference }) => difference !== 0)) return this.#confirm(matches, done);
        this.#log(matches, newest);
        done();
      },
    );
  }

  /** Logs the same two messages as etcd's compaction hash check, each at most once per compaction. */
  #log(matches: readonly Match[], revision: number): void {
    const { server, logger } = this.#deps;
    const equal = matches.filter(({ compactRevision }) => compactRevision === revision).map(({ id }) => id);
    const { isComplete } = coverageOf(server, new Set([server.memberId, ...equal]));
    if (isComplete && equal.length > 0 && this.#logged.equal < revision) {
      this.#logged.equal = revision;
      logger.info("successfully checked hash on whole cluster", { revision });
    }
    if (this.#logged.checked < revision)
      logger.info("finished compaction hash check", { "number-of-hashes-checked": 1 });
    this.#logged.checked = revision;
  }

  #confirm(matches: readonly Match[], done: () => void): void {
    const { server, logger } = this.#deps;
    const differences = matches.map(({ id, difference }) => `${idToHex(id)}: ${difference}`).join(", ");
    if (this.#examined?.differences === differences && server.now() < this.#examined.untilMs) return done();
    const fields = {
      "peers-that-differ": matches.flatMap(({ id, difference }) => (difference === 0 ? [] : idToHex(id))),
    };
    logger.warn("found different digests; comparing hashes of all data", fields);
    const { currentRev, compactRev } = server.machine.parts.store;
    // Compare at the lowest revision of all members, because a member that has missed a write may never reach ours.
    const common = Math.min(currentRev, ...matches.map(({ revision }) => revision));
    const revision = common > compactRev ? common : 0;
    const compared = (comparison: Comparison | undefined): void => {
      if (comparison === undefined) return done();
      const isSame = areSame(comparison.hashes);
      const isRefuted = isSame && matches.every(({ id }) => comparison.hashes.has(id));
      const pauseMs = isRefuted ? Number.POSITIVE_INFINITY : PAUSE_FACTOR * comparison.slowestMs;
      this.#examined = { differences, untilMs: server.now() + pauseMs };
      if (isRefuted) logger.warn("the members have the same data despite their digests", fields);
      if (isSame) done();
      else this.#judge(comparison, revision, done);
    };
    hashTogether(this.#deps, revision, compared, (error) => {
      logger.warn("the check for corruption failed", { error: messageOf(error) });
      done();
    });
  }
}

function matchOf(id: bigint, own: DigestReport, { revision, compactions }: DigestReport): Match | undefined {
  for (const { compactRevision, digest } of own.compactions.toReversed()) {
    const theirs = compactions.find((other) => other.compactRevision === compactRevision);
    if (theirs !== undefined) return { id, revision, compactRevision, difference: (theirs.digest - digest) >>> 0 };
  }
  return undefined;
}
