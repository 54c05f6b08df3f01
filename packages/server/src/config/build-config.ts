/** Validates flag values and derives a configuration from them as etcd does. No value is corrected silently. */

import type { RepairMode } from "@quorate/control";
import {
  bareText,
  type FlagValues,
  formatGoDuration,
  type MemberUrl,
  type Parsed,
  parseGoDuration,
  parseGoInt,
  parseInitialCluster,
  quote,
  textsOf,
} from "@quorate/flags";
import { auditOf } from "./audit.ts";
import { authOf } from "./auth.ts";
import type { BuildInput } from "./build-input.ts";
import type { AutoCompaction, Config } from "./config.ts";
import { discoveryOf } from "./discovery.ts";
import { applyFallbacks } from "./fallbacks.ts";
import { type GateSettings, OLD_GATE_FLAGS, parseFeatureGates, resolveFeatureGates } from "./feature-gates.ts";
import { type FlagFields, flagFields } from "./flag-fields.ts";
import { FLAGS } from "./flags.ts";
import { joinOf } from "./join.ts";
import { logOptions, type Refusal } from "./logging.ts";
import type { Notice } from "./notice.ts";
import { restoreOf } from "./restore.ts";
import { tlsOf } from "./tls.ts";
import { tracingOf } from "./tracing.ts";
import { validate } from "./validate.ts";

/** The largest backend that can be memory-mapped. A larger quota, usually the largest 64-bit number, means no limit. */
const LARGEST_QUOTA_BYTES = 2 ** 44;
const RECOMMENDED_REQUEST_BYTES = 10 * 1024 * 1024;
const RECOMMENDED_QUOTA_BYTES = 8 * 1024 * 1024 * 1024;
const MIN_RAFT_TIMEOUT_MS = 5_000;
const MIN_PROGRESS_NOTIFY_MS = 100;

export function buildConfig(input: BuildInput): Parsed<Omit<Config, "limits">> | Refusal {
  const { values } = input;
  applyFallbacks(values, input.notices);
  const log = logOptions(values);
  if ("problem" in log) return log;
  const problem = validate(input);
  if (problem !== undefined) return { problem };
  const cluster = clusterSettings(input);
  if ("problem" in cluster) return cluster;
  const fields = flagFields(values);
  const join = joinOf(values, bareText(fields.name), cluster.value);
  if ("problem" in join) return join;
  const restore = restoreOf(values, cluster.value);
  if ("problem" in restore) return restore;
  const gates = gatesOf(input);
  if ("problem" in gates) return gates;
  const autoCompaction = autoCompactionOf(input);
  if ("problem" in autoCompaction) return autoCompaction;
  // Build the default directory from the untrimmed name, including any surrounding spaces or quotes. An earlier start
  // may already have stored data under that name.
  const dataDir = fields.dataDir || `${fields.name}.etcd`;
  const tls = tlsOf(input, dataDir);
  if ("problem" in tls) return tls;
  const tracing = tracingOf(input);
  const audit = auditOf(values);
  if ("problem" in audit) return audit;
  addNotices(input);
  const auth = authOf(values, input, input.notices);
  if ("problem" in auth) return auth;
  return {
    value: {
      ...fields,
      ...adjusted(fields, values),
      dataDir,
      ...cluster.value,
      ...join.value,
      ...restore.value,
      ...tls.value,
      ...gates.value,
      autoCompaction: autoCompaction.value,
      log: log.value,
      ...audit.value,
      ...(tracing === undefined ? {} : { tracing }),
      auth: auth.value,
      enablePprof: fields.enablePprof || log.value.level === "debug",
    },
  };
}

/** Returns the configuration fields that are derived from their flag's value, and need no validation. */
function adjusted(fields: FlagFields, values: FlagValues) {
  const quota = fields.quotaBackendBytes;
  // With --etcd-copy=continuous, backend commits are not deferred, because the copy for etcd has only committed data.
  const defers = values.isDefault("backend-batch-interval") && fields.etcdCopy !== "continuous";
  return {
    name: bareText(fields.name),
    walDir: fields.walDir || undefined,
    backendDeferMs: defers ? 10_000 : undefined,
    quotaBackendBytes: quota < 0 || quota > LARGEST_QUOTA_BYTES ? Number.POSITIVE_INFINITY : quota,
    raftReadTimeoutMs: Math.max(fields.raftReadTimeoutMs, MIN_RAFT_TIMEOUT_MS),
    raftWriteTimeoutMs: Math.max(fields.raftWriteTimeoutMs, MIN_RAFT_TIMEOUT_MS),
    watchProgressNotifyIntervalMs: Math.max(fields.watchProgressNotifyIntervalMs, MIN_PROGRESS_NOTIFY_MS),
    peerSkipClientSanVerification: values.isOn("peer-skip-client-san-verification"),
    metrics: fields.metrics.toLowerCase() === "extensive" ? "extensive" : "basic",
    hasGivenPeerUrls: values.isGiven("initial-advertise-peer-urls"),
    advertiseVersion: values.isGiven("advertise-version") ? fields.advertiseVersion : undefined,
  } satisfies Partial<Config>;
}

function gatesOf({
  values,
  notices,
}: BuildInput): Parsed<Pick<Config, "featureGates" | "initialCorruptCheck" | "autoRepair">> {
  const asked = parseFeatureGates(values.text("feature-gates"));
  if ("problem" in asked) return asked;
  const all = new Map(asked.value);
  for (const [flag, gate] of OLD_GATE_FLAGS) {
    if (values.isGiven(flag) && !all.has(gate)) all.set(gate, values.isOn(flag));
  }
  const gates = resolveFeatureGates(all);
  if ("problem" in gates) return gates;
  if (all.get("SetMemberLocalAddr") ?? all.get("AllAlpha")) {
    const line =
      "feature gate SetMemberLocalAddr has no effect: the system chooses the local address of peer connections";
    notices.push({ level: "warn", line, fields: {} });
  }
  const isExplicit = all.has("InitialCorruptCheck") || all.has("AllAlpha");
  // An operator who sets --corrupt-check-time expects an alarm that names the corrupt member, as in etcd. The alarm is
  // raised only if that member is running, but the initial check could keep it from starting. So the flag turns the
  // initial check off by default.
  const byDefault = values.number("corrupt-check-time") > 0 ? "off" : "quick";
  const extent = isExplicit ? "full" : byDefault;
  const initialCorruptCheck = gates.value.InitialCorruptCheck ? extent : "off";
  return { value: { featureGates: gates.value, initialCorruptCheck, autoRepair: repairModeOf(values, all) } };
}

/**
 * Decides which faults are repaired automatically. An operator who enables etcd's corruption checks expects an alarm
 * when members diverge, as in etcd. In that case divergence is repaired only if --auto-repair is set explicitly.
 */
function repairModeOf(values: BuildInput["values"], asked: GateSettings): RepairMode {
  if (!values.isOn("auto-repair")) return "off";
  const hasGate = ["InitialCorruptCheck", "CompactHashCheck"].some((name) => asked.get(name) ?? asked.get("AllAlpha"));
  const expectsAlarm = hasGate || values.number("corrupt-check-time") > 0;
  return expectsAlarm && !values.isGiven("auto-repair") ? "damage" : "all";
}

function autoCompactionOf({ values, notices }: BuildInput): Parsed<AutoCompaction> {
  const mode = values.text("auto-compaction-mode");
  if (mode === "") return { problem: "undefined auto-compaction-mode" };
  if (mode !== "periodic" && mode !== "revision") return { problem: `unknown auto-compaction-mode ${quote(mode)}` };
  const text = values.text("auto-compaction-retention") || "0";
  const whole = parseGoInt(text, { min: 0, max: Number.MAX_SAFE_INTEGER });
  if (mode === "revision" && "value" in whole) {
    return { value: whole.value === 0 ? { mode: "off" } : { mode, retentionRevisions: whole.value } };
  }
  const duration = "value" in whole ? { value: whole.value * 3_600_000 } : parseGoDuration(text);
  if ("problem" in duration) {
    return { problem: `error parsing CompactionRetention: time: invalid duration ${quote(text)}` };
  }
  // Turn compaction off. In revision mode, etcd reads a duration's nanoseconds as the number of revisions to keep. That
  // number is so large that etcd never compacts either.
  if (mode === "revision" || duration.value < 0) {
    const line = `--auto-compaction-retention ${quote(text)} is not valid in ${mode} mode; auto-compaction is off`;
    notices.push({ level: "warn", line, fields: {} });
    return { value: { mode: "off" } };
  }
  return { value: duration.value === 0 ? { mode: "off" } : { mode, retentionMs: duration.value } };
}

type ClusterSettings = Pick<
  Config,
  "initialAdvertisePeerUrls" | "advertiseClientUrls" | "initialCluster" | "discovery"
>;

/**
 * Fills in the default URLs, like etcd's UpdateDefaultClusterFromName. A member that listens on 0.0.0.0 advertises the
 * machine's address. The default --initial-cluster uses the member's --name.
 */
function clusterSettings(input: BuildInput): Parsed<ClusterSettings> {
  const { values } = input;
  const initialAdvertisePeerUrls = reachable(input, "initial-advertise-peer-urls", "listen-peer-urls");
  const advertiseClientUrls = reachable(input, "advertise-client-urls", "listen-client-urls");
  const name = bareText(values.text("name"));
  let text = values.text("initial-cluster");
  const defaultName = values.defaultOf("name");
  if (name !== defaultName && values.isDefault("initial-cluster")) {
    text = textsOf(initialAdvertisePeerUrls)
      .map((url) => `${name || defaultName}=${url}`)
      .join(",");
  }
  const discovery = discoveryOf(values);
  if (discovery !== undefined && "problem" in discovery) return discovery;
  const initialCluster = parseInitialCluster(discovery === undefined ? text : "");
  if ("problem" in initialCluster) return { problem: `error setting up initial cluster: ${initialCluster.problem}` };
  const urls = { initialAdvertisePeerUrls, advertiseClientUrls };
  return { value: { ...urls, initialCluster: initialCluster.value, ...discovery?.value } };
}

function reachable({ values, defaultAddress }: BuildInput, advertise: string, listen: string): readonly MemberUrl[] {
  const urls = values.urls(advertise);
  const [first] = urls;
  const [listener] = values.urls(listen);
  if (first === undefined || !values.isDefault(advertise) || listener?.host !== "0.0.0.0") return urls;
  const host = defaultAddress();
  if (host === undefined) return urls;
  return [{ ...first, text: `http://${host}:${listener.port}`, host, port: listener.port }];
}

function addNotices({ values, notices, fromFile }: BuildInput): void {
  const warn = (line: string, fields: Notice["fields"]): void => {
    notices.push({ level: "warn", line, fields });
  };
  for (const spec of FLAGS) {
    if (spec.isRetired && !fromFile && values.isGiven(spec.name)) {
      warn(`--${spec.name} is deprecated in 3.5 and will be decommissioned in 3.6.`, {});
    }
    if (spec.deprecation !== undefined && values.isGiven(spec.name)) warn(`--${spec.name} ${spec.deprecation}`, {});
    if (spec.noEffect !== undefined && !values.isDefault(spec.name))
      warn(`--${spec.name} has no effect: ${spec.noEffect}`, {});
    if (spec.kind === "string" && spec.name !== "name" && values.text(spec.name) !== bareText(values.text(spec.name))) {
      warn("surrounding spaces, quotes or carriage returns are kept as part of the value", { flag: spec.name });
    }
  }
  const name = values.text("name");
  if (values.isDefault("name"))
    warn("the member has the default name; give each member of a cluster a unique name", { name });
  if (values.text("data-dir") === "") warn("'data-dir' was empty; using default", { "data-dir": `${name}.etcd` });
  const request = values.number("max-request-bytes");
  if (request > RECOMMENDED_REQUEST_BYTES) {
    const recommended = RECOMMENDED_REQUEST_BYTES;
    warn("exceeded recommended request limit", {
      "max-request-bytes": request,
      "recommended-request-bytes": recommended,
    });
  }
  const quota = values.number("quota-backend-bytes");
  if (quota > RECOMMENDED_QUOTA_BYTES) {
    warn("quota exceeds the maximum value", {
      "quota-size-bytes": quota,
      "quota-maximum-size-bytes": RECOMMENDED_QUOTA_BYTES,
    });
  }
  const progress = values.number("watch-progress-notify-interval");
  if (progress > 0 && progress < MIN_PROGRESS_NOTIFY_MS) {
    warn("set watch-progress-notify-interval to its minimum", {
      interval: formatGoDuration(MIN_PROGRESS_NOTIFY_MS),
    });
  }
}
