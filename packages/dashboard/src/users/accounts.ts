/** Reads all users and roles, and finds out whether a change would affect the user who makes it. */
import { hasCode } from "@quorate/base";
import type { Auth, Permission } from "@quorate/client";
import { mapFew } from "../keys/reader.ts";

export type Account = { readonly name: string; readonly roles: readonly string[] };
export type Role = { readonly name: string; readonly permissions: readonly Permission[] };
export type Accounts = {
  readonly isEnabled: boolean;
  readonly users: readonly Account[];
  readonly roles: readonly Role[];
};

/** The name of both the root user and the root role. The root role can be granted even if nobody has created it. */
export const ROOT = "root";

export async function readAccounts(auth: Auth, signal: AbortSignal): Promise<Accounts> {
  const options = { signal };
  const [{ enabled }, users, roles] = await Promise.all([
    auth.status(options),
    auth.users.list(options),
    auth.roles.list(options),
  ]);
  return {
    isEnabled: enabled,
    users: await getEach(users, (name) => auth.users.get(name, options)),
    roles: await getEach(roles, (name) => auth.roles.get(name, options)),
  };
}

/** Gets the user or role for each name, and skips any that was deleted after the names were listed. */
async function getEach<T>(names: readonly string[], get: (name: string) => Promise<T>): Promise<T[]> {
  const orNone = (error: unknown): T[] => {
    if (hasCode(error, "NotFound")) return [];
    throw error;
  };
  return (await mapFew(names, (name) => get(name).then((one) => [one], orNone))).flat();
}

export function holdersOf({ users }: Accounts, role: string): string[] {
  return users.filter(({ roles }) => roles.includes(role)).map(({ name }) => name);
}

/**
 * Returns whether the page is logged in as `user`. With a client certificate, the page may not know its user's name.
 * The result is then "perhaps" for every user with the root role.
 */
export function isSelf({ isEnabled }: Accounts, user: Account, ownName: string | undefined): "yes" | "perhaps" | "no" {
  if (!isEnabled) return "no";
  if (ownName !== undefined) return ownName === user.name ? "yes" : "no";
  return user.roles.includes(ROOT) ? "perhaps" : "no";
}
