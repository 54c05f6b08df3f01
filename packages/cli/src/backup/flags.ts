/** The flags that the commands of `quorate backup` share, and their environment variables. */
import { type Flag, option, text } from "../ctl/values.ts";

export type ReadFlags = { readonly identity: string | undefined; readonly history: string | undefined };

export const READ_FLAGS: { readonly [Name in keyof ReadFlags]: Flag<string | undefined> } = {
  identity: option("FILE", "the age identity for an encrypted backup; default $QUORATE_BACKUP_IDENTITY", text),
  history: option("NAME", "an earlier series, as `backup list` names it", text),
};

/** Reads QUORATE_BACKUP_<name>. An empty value, which Compose and Kubernetes often pass, counts as unset. */
export function variable(name: "TO" | "ENCRYPT_TO" | "IDENTITY"): string | undefined {
  return process.env[`QUORATE_BACKUP_${name}`]?.trim() || undefined;
}

export function identityFileOf({ identity }: Pick<ReadFlags, "identity">): string | undefined {
  return identity ?? variable("IDENTITY");
}
