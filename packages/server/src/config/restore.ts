/** The settings of --restore-from. */
import { isBackupProcess } from "@quorate/control";
import type { FlagValues, Parsed } from "@quorate/flags";
import type { Config } from "./config.ts";

export function restoreOf(
  values: FlagValues,
  { discovery }: Pick<Config, "discovery">,
): Parsed<Pick<Config, "restore">> {
  const location = values.text("restore-from");
  const identityFile = values.text("restore-identity") || undefined;
  const isRequired = values.isOn("restore-required");
  if (location === "" && isRequired) return { problem: "--restore-required needs --restore-from" };
  const history = values.text("restore-history");
  if (location === "" && history !== "") return { problem: "--restore-history needs --restore-from" };
  if (location === "") return identityFile ? { problem: "--restore-identity needs --restore-from" } : { value: {} };
  if (discovery !== undefined)
    return { problem: "--restore-from cannot be combined with discovery: list the members in --initial-cluster" };
  if (location.includes("://") && !/^(file:|s3:\/\/[^/@]+(\/|$))/i.test(location) && !isBackupProcess(location))
    return {
      problem: "--restore-from must be a folder or s3://BUCKET/PREFIX, or http://HOST:PORT of a backup's process",
    };
  return { value: { restore: { location, identityFile, isRequired, ...(history === "" ? {} : { history }) } } };
}
