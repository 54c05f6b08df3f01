/**
 * Declares the `endpoint` command for parsing, help and completion. It always prints etcdctl's output, so it runs in
 * etcdctl-main.ts.
 */
import type { Command, Leaf } from "../command.ts";
import { Failure } from "../failure.ts";
import { option, toggle, whole } from "../values.ts";

const COMMON: Pick<Leaf, "flags" | "isEtcdctl" | "run"> = {
  flags: { cluster: toggle("ask every client URL in the member list") },
  isEtcdctl: true,
  run: (): Promise<void> => Promise.reject(new Failure("endpoint was dispatched to the wrong program")),
};

export const endpoint: Command = {
  name: "endpoint",
  summary: "ask each endpoint",
  about:
    "Asks each endpoint separately. The output and the exit codes are those of etcdctl. If an endpoint does not " +
    "respond, the command names it, prints the results of the others, and exits with 1. `status` needs no quorum.",
  commands: [
    {
      ...COMMON,
      name: "health",
      summary: "check that each endpoint serves reads",
      about:
        "Reads through each endpoint, which needs a quorum, and looks for alarms. Exits 1 unless all are healthy. " +
        "A learner is unhealthy, and so is a read that takes over 5 seconds or --command-timeout. A read that is " +
        "denied counts as a success.",
    },
    { ...COMMON, name: "status", summary: "print each endpoint's version, size and raft state" },
    {
      ...COMMON,
      name: "hashkv",
      summary: "print the hash of each endpoint's keys",
      about:
        "Prints the hash of all stored revisions. Members with the same compactions agree on it at the same --rev.",
      flags: { ...COMMON.flags, rev: option("N", "hash up to this revision; default the latest", whole) },
    },
  ],
};
