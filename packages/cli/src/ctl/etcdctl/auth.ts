/** `user`, `role` and `auth` as etcdctl prints them. */
import { compareBytes, prefixEnd } from "@quorate/base";
import type { RpcMethod } from "@quorate/client";
import { type AuthRoleGetResponse, AuthService, type Permission, PermissionType } from "@quorate/proto";
import { accessOf, type GRANT_FLAGS, type NEW_USER_FLAGS, newUserOf, readPassword } from "../admin/auth.ts";
import type { ENABLE_FLAGS } from "../admin/node-auth-switch.ts";
import type { Context } from "../command.ts";
import { checkRangeStart, type RANGE_FLAGS } from "../data/range.ts";
import { hasCode, usageError } from "../failure.ts";
import type { Flag } from "../values.ts";
import { percentQ } from "./go-format.ts";
import { intervalOf, keysOf } from "./keys.ts";
import {
  confirmation,
  type Forms,
  fieldLines,
  headerFields,
  keyText,
  printerOf,
  type Runner,
  type Runners,
} from "./print.ts";

const ACCESS = { read: PermissionType.READ, write: PermissionType.WRITE, readwrite: PermissionType.READWRITE };
const NO_END = new Uint8Array(0);

async function send<Req, Res extends object>(
  { connect, out }: Context,
  method: RpcMethod<Req, Res>,
  request: Req,
  forms: Forms<NoInfer<Res>>,
): Promise<void> {
  const print = printerOf(out, forms);
  print(await (await connect()).call(method, request));
}

const addUser: Runner<typeof NEW_USER_FLAGS> = async (context, [given = ""], flags) => {
  const { name, password } = await newUserOf(context, given, flags);
  if (name === "") throw usageError("empty user name is not allowed");
  const request = { name, password: password ?? "", options: { noPassword: password === null }, hashedPassword: "" };
  await send(context, AuthService.userAdd, request, confirmation(`User ${name} created`));
};

const passwd: Runner<{ interactive: Flag<boolean> }> = async (context, [name = ""], { interactive }) => {
  const request = { name, password: await readPassword(context, name, interactive), hashedPassword: "" };
  await send(context, AuthService.userChangePassword, request, confirmation("Password updated"));
};

const getUser: Runner<{ detail: Flag<boolean> }> = async (context, [name = ""], { detail }) => {
  const title = `User: ${name}`;
  if (!detail)
    return send(
      context,
      AuthService.userGet,
      { name },
      { simple: ({ roles }) => [title, ["Roles:", ...roles].join(" ")] },
    );
  const { roles } = await (await context.connect()).call(AuthService.userGet, { name });
  context.out.line(title);
  for (const role of roles) {
    context.out.line("");
    await getRole(context, role);
  }
};

function getRole(context: Context, role: string): Promise<void> {
  const except = (type: PermissionType, { perm }: AuthRoleGetResponse): string[] =>
    perm.filter(({ permType }) => permType !== type).map((one) => `\t${permissionText(one)}`);
  return send(
    context,
    AuthService.roleGet,
    { role },
    {
      simple: (found) => [
        `Role ${role}`,
        "KV Read:",
        ...except(ACCESS.write, found),
        "KV Write:",
        ...except(ACCESS.read, found),
      ],
      fields: (found) => [...headerFields(found), ...found.perm.flatMap(permissionFields)],
    },
  );
}

const grantPermission: Runner<typeof GRANT_FLAGS> = (context, [name = "", access = "", ...keys], flags) => {
  checkRangeStart(context, keysOf(keys, flags), flags);
  const { key, rangeEnd = NO_END } = intervalOf(keys, flags);
  const perm = { permType: ACCESS[accessOf(access)], key, rangeEnd };
  return send(context, AuthService.roleGrantPermission, { name, perm }, confirmation(`Role ${name} updated`));
};

const revokePermission: Runner<typeof RANGE_FLAGS> = (context, [role = "", ...keys], flags) => {
  const { key, rangeEnd = NO_END } = intervalOf(keys, flags);
  const what = rangeEnd.length === 0 ? `key ${keys[0]}` : `range ${rangeText(keys[0]!, rangeEnd)}`;
  const done = confirmation(`Permission of ${what} is revoked from role ${role}`);
  return send(context, AuthService.roleRevokePermission, { role, key, rangeEnd }, done);
};

/** Enables auth. If the root user lacks the root role, that role is created and granted first, as in etcdctl. */
const enable: Runner<typeof ENABLE_FLAGS> = async ({ connect, out }, _, { rootPasswordFile }, runOwn) => {
  if (rootPasswordFile !== undefined) return runOwn();
  const { auth } = await connect();
  await auth.enable().catch(async (error: unknown) => {
    if (!hasCode(error, "FailedPrecondition") || !(await auth.users.list()).includes("root")) throw error;
    if (!(await auth.roles.list()).includes("root")) await auth.roles.add("root");
    await auth.users.grantRole("root", "root");
    await auth.enable();
  });
  out.line("Authentication Enabled");
};

const disable: Runner = async ({ connect, out }) => {
  await (await connect()).auth.disable();
  out.line("Authentication Disabled");
};

export function authRunners(): Runners {
  const { userDelete, userList, userGrantRole, userRevokeRole, roleAdd, roleDelete, roleList, authStatus } =
    AuthService;
  const plain: Record<string, Runner> = {
    "user delete": (context, [name = ""]) => send(context, userDelete, { name }, confirmation(`User ${name} deleted`)),
    "user list": (context) => send(context, userList, {}, { simple: ({ users }) => users }),
    "user grant-role": (context, [user = "", role = ""]) =>
      send(context, userGrantRole, { user, role }, confirmation(`Role ${role} is granted to user ${user}`)),
    "user revoke-role": (context, [name = "", role = ""]) =>
      send(context, userRevokeRole, { name, role }, confirmation(`Role ${role} is revoked from user ${name}`)),
    "role add": (context, [name = ""]) => send(context, roleAdd, { name }, confirmation(`Role ${name} created`)),
    "role delete": (context, [role = ""]) => send(context, roleDelete, { role }, confirmation(`Role ${role} deleted`)),
    "role get": (context, [role = ""]) => getRole(context, role),
    "role list": (context) =>
      send(
        context,
        roleList,
        {},
        {
          simple: ({ roles }) => roles,
          fields: (found) => [...headerFields(found), ['"Roles" :', ...found.roles.map(percentQ)].join(" ")],
        },
      ),
    "auth status": (context) =>
      send(
        context,
        authStatus,
        {},
        {
          simple: ({ enabled, authRevision }) => [`Authentication Status: ${enabled}`, `AuthRevision: ${authRevision}`],
        },
      ),
  };
  return {
    ...plain,
    "user add": addUser,
    "user get": getUser,
    "user passwd": passwd,
    "role grant-permission": grantPermission,
    "role revoke-permission": revokePermission,
    "auth enable": enable,
    "auth disable": disable,
  };
}

function permissionText({ key, rangeEnd }: Permission): string {
  const text = keyText(key);
  if (rangeEnd.length === 0) return text;
  const isPrefix = key.length > 0 && compareBytes(prefixEnd(key), rangeEnd) === 0;
  return `${rangeText(text, rangeEnd)}${isPrefix ? ` (prefix ${text})` : ""}`;
}

function rangeText(from: string, end: Uint8Array): string {
  return end.length === 1 && end[0] === 0 ? `[${from}, <open ended>` : `[${from}, ${keyText(end)})`;
}

/** Formats a permission for `-w fields`. etcdctl prints two spaces before the type, so we do too. */
function permissionFields({ permType, key, rangeEnd }: Permission): string[] {
  const type = Object.entries(PermissionType).find(([, value]) => value === permType)?.[0];
  return fieldLines({ PermType: ` ${type}`, Key: percentQ(key), RangeEnd: percentQ(rangeEnd) });
}
