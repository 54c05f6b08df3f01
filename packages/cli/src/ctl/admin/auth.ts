/** The `user` and `role` commands. */
import { concatBytes, decodeUtf8 } from "@quorate/base";
import type { Access, Auth, KeyRange, Permission } from "@quorate/client";
import { quote } from "@quorate/flags";
import { type Command, type Context, command } from "../command.ts";
import { checkRangeStart, RANGE_FLAGS, rangeOf } from "../data/range.ts";
import { usageError } from "../failure.ts";
import type { Cell } from "../output.ts";
import { type Flag, option, text, toggle, type ValuesOf } from "../values.ts";

const LINE_FEED = 0x0a;
const MAX_PASSWORD_BYTES = 4_096;
const ACCESS: readonly Access[] = ["read", "write", "readwrite"];
const PERMISSION_HEADING = ["ROLE", "ACCESS", "MATCH", "KEY", "END"];
const INTERACTIVE = toggle("=false: read the password from standard input, even on a terminal", { initial: true });

/** Defines a command that makes one auth change. `apply` makes the change, and `done` returns the success message. */
export function change(
  row: { readonly name: string; readonly summary: string; readonly args?: string },
  apply: (auth: Auth, first: string, second: string) => Promise<void>,
  done: (first: string, second: string) => string,
): Command {
  return command({
    ...row,
    async run({ connect, out }, [first = "", second = ""]) {
      await apply((await connect()).auth, first, second);
      out.result({}, done(first, second));
    },
  });
}

function listOf(kind: "users" | "roles"): Command {
  return command({
    name: "list",
    aliases: ["ls"],
    summary: `list the ${kind}`,
    async run({ connect, out }) {
      const names = await (await connect()).auth[kind].list();
      if (out.isJson) out.json({ [kind]: names });
      else for (const name of names) out.line(name);
    },
  });
}

export const NEW_USER_FLAGS: Record<"interactive" | "noPassword", Flag<boolean>> & {
  readonly newUserPassword: Flag<string | undefined>;
} = {
  interactive: INTERACTIVE,
  newUserPassword: option("PASSWORD", "the password; the name may then contain a colon", text),
  noPassword: toggle("the user can log in only with a client certificate"),
};

const addUser = command({
  name: "add",
  summary: "add a user",
  about: "Adds a user. Without NAME:PASSWORD, asks for the password, or reads it from standard input.",
  args: "<name>",
  hasSecretArgs: true,
  flags: NEW_USER_FLAGS,
  async run(context, [given = ""], flags) {
    const { name, password } = await newUserOf(context, given, flags);
    await (await context.connect()).auth.users.add(name, password);
    context.out.result({}, `User ${name} created`);
  },
});

export async function newUserOf(
  context: Context,
  given: string,
  { interactive, newUserPassword, noPassword }: ValuesOf<typeof NEW_USER_FLAGS>,
): Promise<{ readonly name: string; readonly password: string | null }> {
  if (noPassword && newUserPassword !== undefined) throw usageError("--no-password does not go with a password");
  const colon = noPassword || newUserPassword !== undefined ? -1 : given.indexOf(":");
  const [name, inline] = colon < 0 ? [given, newUserPassword] : [given.slice(0, colon), given.slice(colon + 1)];
  // Connect before asking for the new password, so that an unreachable cluster is reported at once, and so that the
  // prompt for the password of --user comes first.
  await context.connect();
  return { name, password: noPassword ? null : (inline ?? (await readPassword(context, name, interactive))) };
}

const passwd = command({
  name: "passwd",
  summary: "change a user's password",
  about: "Changes a user's password. Asks for it, or reads it from standard input.",
  args: "<name>",
  flags: { interactive: INTERACTIVE },
  async run(context, [name = ""], { interactive }) {
    const { users } = (await context.connect()).auth;
    await users.changePassword(name, await readPassword(context, name, interactive));
    context.out.result({}, "Password updated");
  },
});

const getUser = command({
  name: "get",
  summary: "show a user's roles",
  args: "<name>",
  flags: { detail: toggle("also show the permissions of the roles") },
  async run({ connect, out }, [name = ""], { detail }) {
    const { auth } = await connect();
    const { roles } = await auth.users.get(name);
    if (!detail) return out.result({ name, roles }, `User: ${name}`, `Roles: ${roles.join(" ")}`.trimEnd());
    const details = await Promise.all(roles.map((role) => permissionsOf(auth, role)));
    if (out.isJson) out.json({ name, roles: details });
    else out.table(PERMISSION_HEADING, details.flatMap(permissionRows));
  },
});

export const user: Command = {
  name: "user",
  summary: "manage users",
  commands: [
    addUser,
    change(
      { name: "delete", summary: "delete a user", args: "<name>" },
      ({ users }, name) => users.delete(name),
      (name) => `User ${name} deleted`,
    ),
    getUser,
    listOf("users"),
    passwd,
    change(
      { name: "grant-role", summary: "give a user a role", args: "<name> <role>" },
      ({ users }, name, role) => users.grantRole(name, role),
      (name, role) => `Role ${role} is granted to user ${name}`,
    ),
    change(
      { name: "revoke-role", summary: "take a role from a user", args: "<name> <role>" },
      ({ users }, name, role) => users.revokeRole(name, role),
      (name, role) => `Role ${role} is revoked from user ${name}`,
    ),
  ],
};

const getRole = command({
  name: "get",
  summary: "show a role's permissions",
  args: "<role>",
  async run({ connect, out }, [name = ""]) {
    const found = await (await connect()).auth.roles.get(name);
    if (out.isJson) out.json(found);
    else out.table(PERMISSION_HEADING, permissionRows(found));
  },
});

export const GRANT_FLAGS: typeof RANGE_FLAGS & { readonly yes: Flag<boolean> } = {
  ...RANGE_FLAGS,
  yes: toggle("allow an empty prefix or start", { short: "y" }),
};

const grantPermission = command({
  name: "grant-permission",
  summary: "let a role read or write keys",
  about: "Lets a role access a key or a range. The access is read, write or readwrite.",
  args: "<role> <access> <key> [end]",
  flags: GRANT_FLAGS,
  examples: ["quorate role grant-permission shop readwrite shop/ --prefix"],
  async run(context, [name = "", given = "", ...keys], flags) {
    const { connect, out } = context;
    const access = accessOf(given);
    const range = rangeOf(keys, flags);
    checkRangeStart(context, range, flags);
    await (await connect()).auth.roles.grant(name, access, range);
    out.result({}, `Role ${name} updated`);
  },
});

export function accessOf(given: string): Access {
  const access = ACCESS.find((one) => one === given.toLowerCase());
  if (access === undefined) throw usageError(`the access must be read, write or readwrite, not ${quote(given)}`);
  return access;
}

const revokePermission = command({
  name: "revoke-permission",
  summary: "take a permission from a role",
  about: "Takes a permission from a role. Give the keys exactly as they were granted.",
  args: "<role> <key> [end]",
  flags: RANGE_FLAGS,
  async run({ connect, out }, [name = "", ...keys], flags) {
    const range = rangeOf(keys, flags);
    await (await connect()).auth.roles.revoke(name, range);
    out.result({}, `Role ${name} updated`);
  },
});

export const role: Command = {
  name: "role",
  summary: "manage roles",
  commands: [
    change(
      { name: "add", summary: "add a role", args: "<role>" },
      ({ roles }, name) => roles.add(name),
      (name) => `Role ${name} created`,
    ),
    change(
      { name: "delete", summary: "delete a role", args: "<role>" },
      ({ roles }, name) => roles.delete(name),
      (name) => `Role ${name} deleted`,
    ),
    getRole,
    listOf("roles"),
    grantPermission,
    revokePermission,
  ],
};

type Role = { readonly name: string; readonly permissions: readonly Permission[] };

/** Returns a role's permissions. The root role is not looked up: it has full access even if it was never created. */
async function permissionsOf({ roles }: Auth, name: string): Promise<Role> {
  return name === "root" ? { name, permissions: [{ access: "readwrite", keys: { prefix: "" } }] } : roles.get(name);
}

function permissionRows({ name, permissions }: Role): Cell[][] {
  if (permissions.length === 0) return [[name, "none"]];
  return permissions.map(({ access, keys }) => [name, access, ...rangeCells(keys)]);
}

function rangeCells({ key, prefix, from = "", to }: KeyRange): Cell[] {
  if (key !== undefined) return ["key", key];
  if (prefix !== undefined) return prefix === "" ? ["all"] : ["prefix", prefix];
  return to === undefined ? ["from-key", from] : ["range", from, to];
}

export async function readPassword(context: Context, name: string, mayAsk: boolean): Promise<string> {
  const typed = mayAsk && context.isInteractive ? await context.askSecret(`Password of ${name}: `) : undefined;
  if (typed === undefined) return firstLine(context.input());
  if (typed !== (await context.askSecret("Type it again: "))) throw usageError("the passwords differ");
  return typed;
}

async function firstLine(input: AsyncIterable<Uint8Array>): Promise<string> {
  let bytes: Uint8Array = new Uint8Array(0);
  for await (const chunk of input) {
    bytes = concatBytes([bytes, chunk]);
    if (bytes.includes(LINE_FEED)) break;
    if (bytes.length > MAX_PASSWORD_BYTES) throw usageError("the password on standard input is too long");
  }
  const line = decodeUtf8(bytes.includes(LINE_FEED) ? bytes.subarray(0, bytes.indexOf(LINE_FEED)) : bytes);
  if (line === undefined) throw usageError("the password on standard input is not UTF-8");
  return line.replaceAll(/^\ufeff|\r$/g, "");
}
