/**
 * Lists the jobs of CI, and says which of them every run includes. A job is a test file or a command. The test files
 * are found and not listed, so a new one is in a share without any change here.
 */
import { findTestFiles, runsAlone } from "../runner/test-files.ts";
import { isInLevel } from "../runner/test-levels.ts";

/** .ci/run decides when each part runs. */
export const PARTS = ["sample", "install", "simulations", "artifacts", "clusters", "files", "alone"] as const;
export type Part = (typeof PARTS)[number];

export type Job = {
  readonly part: Part;
  /** The path of a test file, or a command of .ci/run. It is also the job's key in the table of durations. */
  readonly name: string;
  /** A fixed job is in every run. Each other job is in one share. */
  readonly isFixed: boolean;
};

/** A test file is fixed if its path contains one of these texts. */
export const FIXED_FILES: Readonly<Record<string, readonly string[]>> = {
  "raft's transcripts": ["testkit/src/transcripts/node-corpus."],
  durability: ["packages/storage/", "packages/files/", "/process-forgetful.", "/process-full-disk."],
  membership: ["server/src/tests/process-membership."],
  TLS: ["packages/tls/", "/node-tls.", "/node-revocation.", "/node-renewed-tls."],
  auth: ["server/src/auth/", "/node-basic-logins."],
  restore: ["/process-restore."],
  "released data": ["/process-released.", "/node-start-replica."],
  upgrade: ["/process-upgrade."],
  installation: ["suites/install/node-install.", "suites/install/node-secrets."],
  "generated files, the mutants' patches, and CI itself": ["tools/", "/node-catalogue."],
};

const MUTANTS = [
  "follower-acks-before-sync",
  "entries-applied-twice",
  "linearizable-read-unconfirmed",
  "lease-not-detached",
  "event-delivered-twice",
  "client-repeats-unknown-write",
  "vote-twice-in-a-term",
  "quorum-one-short",
  "serves-without-read-index",
  "fork-begins-a-history",
  "replica-reads-without-index",
  "late-read-index-dropped",
  "client-ignores-progress",
  "replicate-lost-log-accepted",
  "replicate-resume-after-failure",
  "late-renewal-dropped",
  "responder-not-checked",
  "wiring-skips-housekeeping",
  "diagnosis-ignores-commits",
  "client-drops-stalled-watch",
];

const fixed = (part: Part, name: string): Job => ({ part, name, isFixed: true });
const rotating = (part: Part, name: string): Job => ({ part, name, isFixed: false });

const COMMANDS: readonly Job[] = [
  // .ci/run starts these four commands itself. They are listed for the budget.
  fixed("sample", ".ci/first-build"),
  fixed("sample", "suite newcomer"),
  fixed("sample", "npm test"),
  fixed("sample", "npm run check"),
  rotating("install", "suite install --quick"),
  fixed("simulations", "suite raft --scripts=500"),
  fixed("simulations", "sim --from=1 --seeds=100 --no-shrink"),
  ...MUTANTS.map((name) => rotating("simulations", `suite mutants ${name}`)),
  // This includes `clients --quick`, with the archive as its subject.
  rotating("artifacts", "suite artifacts --quick"),
  fixed("clusters", "suite mixed --rounds=1 --versions=3.7"),
  rotating("clusters", "suite mixed --rounds=1 --versions=3.5,3.6"),
  rotating("clusters", "suite clients kubernetes"),
  rotating("clusters", "suite clients returning --quick"),
  rotating("clusters", "suite clients streams --quick"),
  rotating("clusters", "suite damage --count=16"),
  rotating("clusters", "suite leaks --seconds=4 streams unread json tls"),
  rotating("clusters", "suite repair --count=2"),
  fixed(
    "clusters",
    "suite power --count=16 one-member first-start defragmentation audit auto-tls dev three-members replicate survivor",
  ),
  rotating("clusters", "suite restores --count=2 --kills=1"),
  // The requests of etcd's checker time out after 200 ms, so too few of them succeed on a busy machine.
  rotating("alone", "suite robustness --rounds=5"),
];

export function allJobs(): Job[] {
  const texts = Object.values(FIXED_FILES).flat();
  const jobOf = (name: string): Job => ({
    part: runsAlone(name) ? "alone" : "files",
    name,
    isFixed: texts.some((text) => name.includes(text)),
  });
  const files = findTestFiles().filter((file) => isInLevel(file, "rest"));
  return [...COMMANDS, ...files.map(jobOf)];
}
