/** The output of `etcdctl version` and `etcdutl version`, which installers compare with that of `etcd --version`. */
import type { Environment } from "@quorate/flags";

/** The etcd release whose tools we imitate. A container image can make the tools report another version. */
const DEFAULT_VERSION = "3.5.30";

export function toolVersionLines(tool: "etcdctl" | "etcdutl", env: Environment): string[] {
  const version = env["QUORATE_DEFAULT_ADVERTISE_VERSION"] || DEFAULT_VERSION;
  return [`${tool} version: ${version}`, `API version: ${version.split(".", 2).join(".")}`];
}
