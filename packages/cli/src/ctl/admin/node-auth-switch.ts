/**
 * The `auth` command enables and disables auth. `auth enable --root-password-file` is idempotent, so an installer can
 * repeat it to keep root's password in sync with a file.
 */
import { readFileSync } from "node:fs";
import { decodeUtf8, messageOf } from "@quorate/base";
import type { Auth } from "@quorate/client";
import { type Command, command } from "../command.ts";
import { Failure, hasCode, usageError } from "../failure.ts";
import { type Flag, option } from "../values.ts";
import { change } from "./auth.ts";

export const ENABLE_FLAGS: { readonly rootPasswordFile: Flag<string | undefined> } = {
  rootPasswordFile: option("FILE", "first add root with this password, or change it", passwordFile),
};

export const auth: Command = {
  name: "auth",
  summary: "turn auth on or off",
  commands: [
    command({
      name: "enable",
      summary: "require a login; gives the user root the role root",
      flags: ENABLE_FLAGS,
      async run({ connect, out }, _, { rootPasswordFile: password }) {
        const api = (await connect()).auth;
        // Changing root's password invalidates this command's own token. So check first whether auth is already
        // enabled, and in that case make no further call after the change.
        const isDone = password !== undefined && (await api.status()).enabled;
        if (password !== undefined) await setRootPassword(api, password);
        if (!isDone) await enable(api);
        out.result({}, "Authentication Enabled");
      },
    }),
    change(
      { name: "disable", summary: "give everyone full access" },
      (api) => api.disable(),
      () => "Authentication Disabled",
    ),
    command({
      name: "status",
      summary: "show whether auth is enabled",
      async run({ connect, out }) {
        const status = await (await connect()).auth.status();
        out.result(status, `Authentication Status: ${status.enabled}`, `AuthRevision: ${status.revision}`);
      },
    }),
  ],
};

/** Enables auth. Like etcdctl, it grants the root role to the root user if necessary. */
async function enable(api: Auth): Promise<void> {
  try {
    await api.enable();
  } catch (error) {
    if (!hasCode(error, "FailedPrecondition")) throw error;
    if (!(await api.users.list()).includes("root"))
      throw new Failure(`${error.message}\nCreate it first: quorate user add root`);
    await api.users.grantRole("root", "root");
    await api.enable();
  }
}

/** Parses a flag that names a file with one line, and returns that line. */
function passwordFile(path: string, flag: string): string {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    throw usageError(`cannot read ${flag}: ${messageOf(error)}`);
  }
  const password = decodeUtf8(bytes)?.replaceAll(/^\ufeff|[\r\n]+$/g, "");
  if (!password || password.includes("\n")) throw usageError(`${flag}: ${path} must have one line of UTF-8`);
  return password;
}

/**
 * Creates the root user or changes its password. If the password is already correct, it is not set again, because that
 * would invalidate root's tokens.
 */
async function setRootPassword(api: Auth, password: string): Promise<void> {
  if (!(await api.users.list()).includes("root")) return api.users.add("root", password);
  try {
    await api.authenticate("root", password);
  } catch (error) {
    if (!hasCode(error, "AuthFailed") && !hasCode(error, "AuthNotEnabled")) throw error;
    await api.users.changePassword("root", password);
  }
}
