/** etcd's feature gates: A=true,B=false. A gate whose feature is not implemented is accepted and stays off. */
import { type Parsed, parseGoBool } from "@quorate/flags";

export const GATE_NAMES = [
  "StopGRPCServiceOnDefrag",
  "InitialCorruptCheck",
  "CompactHashCheck",
  "TxnModeWriteWithSharedBuffer",
  "LeaseCheckpoint",
  "LeaseCheckpointPersist",
  "SetMemberLocalAddr",
  "FastLeaseKeepAlive",
  "PriorityRequest",
] as const;

export type GateName = (typeof GATE_NAMES)[number];

export type FeatureGates = Readonly<Record<GateName, boolean>>;

/** The beta gates, which are on by default and controlled by AllBeta. AllAlpha controls all other gates. */
const BETA: ReadonlySet<string> = new Set(["TxnModeWriteWithSharedBuffer", "FastLeaseKeepAlive"]);

/** Unlike in etcd, these gates are on by default, so that corruption is detected without any configuration. */
const ON_HERE: ReadonlySet<string> = new Set(["InitialCorruptCheck", "CompactHashCheck"]);

export function isOnByDefault(name: GateName): boolean {
  return BETA.has(name) || ON_HERE.has(name);
}

/** Flags of etcd 3.5 that have become gates. */
export const OLD_GATE_FLAGS: ReadonlyMap<string, GateName> = new Map([
  ["experimental-initial-corrupt-check", "InitialCorruptCheck"],
  ["experimental-compact-hash-check-enabled", "CompactHashCheck"],
  ["experimental-enable-lease-checkpoint", "LeaseCheckpoint"],
  ["experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist"],
  ["experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer"],
  ["experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag"],
]);

/** The gates that were set, including AllAlpha and AllBeta. */
export type GateSettings = ReadonlyMap<string, boolean>;

/** Parses the value of --feature-gates. */
export function parseFeatureGates(text: string): Parsed<GateSettings> {
  const asked = new Map<string, boolean>();
  for (const part of text.split(",")) {
    const pair = part.trim();
    if (pair === "") continue;
    const at = pair.indexOf("=");
    if (at < 0) return { problem: `missing bool value for ${pair}` };
    const name = pair.slice(0, at).trim();
    const value = pair.slice(at + 1).trim();
    const parsed = parseGoBool(value);
    if ("problem" in parsed) {
      const reason = `strconv.ParseBool: parsing ${JSON.stringify(value)}: invalid syntax`;
      return { problem: `invalid value of ${name}=${value}, err: ${reason}` };
    }
    if (name !== "AllAlpha" && name !== "AllBeta" && !GATE_NAMES.some((known) => known === name)) {
      return { problem: `unrecognized feature gate: ${name}` };
    }
    asked.set(name, parsed.value);
  }
  return { value: asked };
}

/** Applies the defaults, and checks the dependencies between gates. */
export function resolveFeatureGates(asked: GateSettings): Parsed<FeatureGates> {
  const isOn = (name: GateName): boolean =>
    name !== "SetMemberLocalAddr" &&
    (asked.get(name) ?? asked.get(BETA.has(name) ? "AllBeta" : "AllAlpha") ?? isOnByDefault(name));
  const gates = Object.fromEntries(GATE_NAMES.map((name) => [name, isOn(name)])) as FeatureGates;
  if (gates.LeaseCheckpointPersist && !gates.LeaseCheckpoint) {
    return {
      problem: "enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint",
    };
  }
  return { value: gates };
}

/** The gates as labels and values of a metric. */
export function featureMetrics(
  gates: FeatureGates,
): { readonly name: string; readonly stage: string; readonly isEnabled: boolean }[] {
  return GATE_NAMES.map((name) => ({ name, stage: BETA.has(name) ? "BETA" : "ALPHA", isEnabled: gates[name] }));
}
