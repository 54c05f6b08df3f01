/** The settings of --join. */
import type { FlagValues, Parsed } from "@quorate/flags";
import type { Config } from "./config.ts";
import { accessOf } from "./remote-cluster.ts";

const TIMEOUTS = { dialTimeoutMs: 5_000, requestTimeoutMs: 10_000, keepaliveTimeMs: 10_000, keepaliveTimeoutMs: 6_000 };
/** A joining learner shows that it is alive by renewing a lease. The timeout must allow for several renewals. */
const MIN_LEARNER_TIMEOUT_MS = 5_000;

export function joinOf(
  values: FlagValues,
  name: string,
  cluster: Pick<Config, "discovery">,
): Parsed<Pick<Config, "join">> {
  const replaces = values.isOn("replace");
  const isReplica = values.isOn("replica");
  if (isReplica && values.texts("join").length === 0) return { problem: "--replica needs --join" };
  const rejoinToken = values.text("rejoin-token");
  if (rejoinToken !== "" && values.texts("join").length === 0) return { problem: "--rejoin-token needs --join" };
  // A rejoin moves the old data aside with one atomic rename, which cannot cover a separate WAL directory.
  if (rejoinToken !== "" && values.text("wal-dir") !== "")
    return { problem: "--rejoin-token cannot be combined with --wal-dir" };
  if (values.texts("join").length === 0) return replaces ? { problem: "--replace needs --join" } : { value: {} };
  if (cluster.discovery !== undefined) return { problem: "--join cannot be combined with discovery" };
  if (name === "") return { problem: "--join needs a --name" };
  const access = accessOf(values, "join", "join", false);
  if ("problem" in access) return access;
  if (access.value.password !== "" && access.value.user === "") return { problem: "--join-password needs --join-user" };
  const learnerTimeoutMs = values.number("join-learner-timeout");
  if (learnerTimeoutMs < MIN_LEARNER_TIMEOUT_MS) return { problem: "--join-learner-timeout must be at least 5s" };
  const own = { skipsVerification: false, replaces, learnerTimeoutMs, ...(isReplica && { isReplica }) };
  return { value: { join: { ...access.value, ...TIMEOUTS, ...own, ...(rejoinToken !== "" && { rejoinToken }) } } };
}
