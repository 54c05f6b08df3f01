/** What `quorate snapshot ...` asks for, with etcdutl's errors and exit codes. Nothing is opened here. */
import { assert } from "@quorate/base";
import { parseGoBool, parseInitialCluster, parseUrls, readWords } from "@quorate/flags";
import type { ClusterFlags } from "@quorate/server";
import { STATUS_FORMATS, type StatusFormat } from "./format-status.ts";
import { FLAGS_OF, helpOn, type Topic } from "./help.ts";

export type RestoreRequest = {
  readonly file: string;
  readonly dataDir: string;
  /** Undefined: in the data directory. */
  readonly walDir: string | undefined;
  readonly cluster: ClusterFlags;
  readonly skipHashCheck: boolean;
  /** By how much the revision is raised, with everything up to there compacted. 0: neither. */
  readonly bumpRevision: number;
};

export type SnapshotCommand =
  | { readonly kind: "print"; readonly text: string }
  | { readonly kind: "refuse"; readonly problem: string; readonly exitCode: number }
  | { readonly kind: "status"; readonly file: string; readonly format: StatusFormat }
  | { readonly kind: "restore"; readonly request: RestoreRequest };

const EXIT_FAILED = 1;
const EXIT_BAD_FORMAT = 4;
const EXIT_BAD_ARGUMENTS = 128;

/** @param argv the words behind `snapshot` */
export function readSnapshotCommand(argv: readonly string[]): SnapshotCommand {
  const [first = "--help", ...rest] = argv;
  if (first === "restore" || first === "status") return readTopic(first, rest);
  if (first === "save") {
    return refuse("to save a snapshot of a running member, use `etcdctl snapshot save FILE`", EXIT_BAD_ARGUMENTS);
  }
  if (!first.startsWith("-")) return refuse(`unknown command "${first}" for "quorate snapshot"${usageOf()}`);
  const words = readWords(argv, FLAGS_OF.snapshot);
  return words.kind === "problem" ? refuse(words.problem + usageOf()) : { kind: "print", text: helpOn("snapshot") };
}

function readTopic(topic: Exclude<Topic, "snapshot">, argv: readonly string[]): SnapshotCommand {
  const words = readWords(argv, FLAGS_OF[topic]);
  if (words.kind === "help") return { kind: "print", text: helpOn(topic) };
  if (words.kind === "problem") return refuse(words.problem + usageOf(topic));
  const [file, ...more] = words.files;
  if (file === undefined || more.length > 0) {
    return refuse(`snapshot ${topic} requires exactly one argument`, EXIT_BAD_ARGUMENTS);
  }
  const textOf = (name: string): string => {
    const text = words.flags.get(name);
    assert(text !== undefined, `--${name} is in the table`);
    return text;
  };
  return topic === "status" ? readStatus(file, textOf("write-out")) : readRestore(file, textOf);
}

function readStatus(file: string, text: string): SnapshotCommand {
  const format = STATUS_FORMATS.find((one) => one === text);
  if (format !== undefined) return { kind: "status", file, format };
  const problem = text === "protobuf" ? "protobuf not supported as output format" : "unsupported output format";
  return refuse(problem, EXIT_BAD_FORMAT);
}

function readRestore(file: string, textOf: (flag: string) => string): SnapshotCommand {
  const isOn = (name: string): boolean => {
    const parsed = parseGoBool(textOf(name));
    return "value" in parsed && parsed.value;
  };
  const bumpRevision = Number(textOf("bump-revision"));
  if (bumpRevision > 0 !== isOn("mark-compacted")) {
    return refuse("--mark-compacted required if --bump-revision > 0, and of no use without", EXIT_BAD_ARGUMENTS);
  }
  const initialAdvertisePeerUrls = parseUrls(textOf("initial-advertise-peer-urls"));
  if ("problem" in initialAdvertisePeerUrls) return refuse(initialAdvertisePeerUrls.problem);
  const initialCluster = parseInitialCluster(textOf("initial-cluster"));
  if ("problem" in initialCluster) return refuse(initialCluster.problem);
  const name = textOf("name");
  const dataDir = textOf("data-dir") || `${name}.etcd`;
  const cluster = {
    name,
    initialCluster: initialCluster.value,
    initialClusterToken: textOf("initial-cluster-token"),
    initialAdvertisePeerUrls: initialAdvertisePeerUrls.value,
  };
  const walDir = textOf("wal-dir") || undefined;
  const request = { file, dataDir, walDir, cluster, skipHashCheck: isOn("skip-hash-check"), bumpRevision };
  return { kind: "restore", request };
}

function refuse(problem: string, exitCode: number = EXIT_FAILED): SnapshotCommand {
  return { kind: "refuse", problem, exitCode };
}

function usageOf(topic?: Topic): string {
  return `\nRun 'quorate snapshot ${topic === undefined ? "" : `${topic} `}--help' for usage.`;
}
