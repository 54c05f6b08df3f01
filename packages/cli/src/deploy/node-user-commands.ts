/** `deploy auth` and `deploy app`, which create users in the running cluster. Each of their steps can be repeated. */

import { randomBytes } from "node:crypto";
import { hasCode } from "@quorate/base";
import type { Access, Auth, Client, Permission } from "@quorate/client";
import { pathExists } from "@quorate/files";
import { shellWord } from "@quorate/flags";
import { AuthService } from "@quorate/proto";
import { type Command, type Context, command } from "../ctl/command.ts";
import { ConnectFailure, EXIT, Failure, usageError } from "../ctl/failure.ts";
import { connectOrExplain } from "../ctl/node-connection.ts";
import { choice, option, toggle } from "../ctl/values.ts";
import { days, dir, notEmpty } from "./flags.ts";
import { ClusterFolder } from "./node-cluster-folder.ts";
import { PRIVATE, requirePair, requireText, write } from "./node-files.ts";
import { endpointsOf, parseName, SYSTEM_USERS } from "./plan.ts";

/** This timeout is long, because the members may still be starting. */
const CONNECT_TIMEOUT_MS = 30_000;
const PASSWORD_BYTES = 24;

export const auth: Command = command({
  name: "auth",
  summary: "create the first users, and enable auth",
  about:
    "Waits for the cluster, creates the users root, quorate-member and backup with the role root, and then enables auth. These users have no passwords, and log in with their certificates.",
  flags: { dir },
  async run(context, _, flags) {
    const folder = ClusterFolder.existing(flags.dir, context.out);
    await asRoot(context, folder, (client) => enableAuth(client.auth));
    await folder.locked(() => folder.markStarted());
    context.out.result(
      { users: SYSTEM_USERS },
      `Auth is enabled, with the users ${SYSTEM_USERS.join(", ")}.`,
      "Now copy and install the members' folders again, so that they never start empty and without auth.",
      `To connect as root, run: source ${shellWord(folder.path("env.sh"))}`,
    );
  },
});

async function enableAuth(api: Auth): Promise<void> {
  const existing = await api.users.list();
  for (const name of SYSTEM_USERS) {
    if (!existing.includes(name)) await api.users.add(name, null);
    const { roles } = await api.users.get(name);
    if (roles.includes("root")) continue;
    if (roles.length > 0 && name !== "root")
      throw new Failure(`the user ${name} already has other roles: delete it, or grant it the role root yourself`);
    await api.users.grantRole(name, "root");
  }
  if (!(await api.status()).enabled) await api.enable();
}

export const app: Command = command({
  name: "app",
  summary: "give an application a certificate, a user and a role",
  about:
    "Creates a user and a role with access to the keys under a prefix, and writes a folder with the user's certificate. Run it again with another --prefix to add that prefix. Auth must be enabled.",
  args: "<name>",
  flags: {
    prefix: option("PREFIX", "the application's keys begin with this; default its current prefix, or NAME/", notEmpty),
    access: choice(["readwrite", "read", "write"], "the permission, by default readwrite"),
    withPassword: toggle("for clients of /v3/: a password, and a certificate without a common name"),
    days,
    dir,
  },
  examples: ["quorate deploy app shop", "quorate deploy app reports --prefix shop/ --access read"],
  async run(context, [given = ""], flags) {
    const name = parseName(given);
    const folder = ClusterFolder.existing(flags.dir, context.out);
    const { certificates } = folder;
    await folder.locked(async () => {
      const plan = folder.plan();
      const identity = folder.identities(plan, [name]).at(-1)!;
      const isNew = certificates.issuedTo(name).length === 0;
      const hasPassword = identity.commonName === undefined;
      const getsPassword = flags.withPassword && !hasPassword;
      const passwordFile = hasPassword || getsPassword ? folder.path(identity.folder, "password") : undefined;
      folder.checkNameIsFree("apps", name);
      if (certificates.isRevoked(identity))
        throw new Failure(`${name} is revoked: first run \`quorate deploy renew ${name} --new-key\``);
      const application = { name, prefix: flags.prefix, access: flags.access, isNew, passwordFile, getsPassword };
      const { prefix, access, others, isStale } = await asRoot(context, folder, async (client) => ({
        ...(await addApplication(client.auth, application)),
        isStale: passwordFile !== undefined && !(await logsIn(client, name, passwordFile)),
      }));
      const login = isStale
        ? `${passwordFile} does not have the password of the user ${name}, which was changed. Write the current password to that file.`
        : `Login: the user ${name}, with the password in ${passwordFile}`;
      // Issue the certificate last, so that an application gets none if its user could not be created.
      if (getsPassword) await certificates.issue({ ...identity, commonName: undefined }, flags);
      else await certificates.ensure(identity, flags);
      await folder.generate(plan);
      const [path, endpoints] = [folder.path(identity.folder), endpointsOf(plan)];
      context.out.result(
        { name, prefix, access, folder: path, endpoints, passwordFile, ...(isStale && { isPasswordStale: true }) },
        `${name} has ${access} access to the keys that begin with ${prefix}`,
        ...others.map((other) => `It also has ${other}`),
        `Files: ca.crt, ${name}.crt and ${name}.key in ${path}`,
        ...(passwordFile === undefined ? [] : [login]),
        `Endpoints: ${endpoints.join(",")}`,
      );
    });
  },
});

async function logsIn(client: Client, name: string, passwordFile: string): Promise<boolean> {
  if (!pathExists(passwordFile)) return false;
  try {
    await client.call(AuthService.authenticate, { name, password: requireText(passwordFile).replace(/\r?\n$/, "") });
    return true;
  } catch (error) {
    if (hasCode(error, "AuthFailed")) return false;
    throw error;
  }
}

type Application = {
  readonly name: string;
  readonly prefix: string | undefined;
  readonly access: Access | undefined;
  /** No certificate was issued under this name, so a user or role of this name may belong to somebody else. */
  readonly isNew: boolean;
  /** It is undefined if the application logs in with its certificate. */
  readonly passwordFile: string | undefined;
  /** The application has had no password so far. */
  readonly getsPassword: boolean;
};

/** `others` describes the user's further permissions and roles. */
type Granted = Readonly<{ prefix: string; access: Access; others: readonly string[] }>;

/**
 * Creates the application's user and role if needed, and returns their access to the prefix. An existing permission
 * changes only if `access` is given.
 */
async function addApplication(api: Auth, application: Application): Promise<Granted> {
  const { name, access, isNew } = application;
  if (!(await api.status()).enabled)
    throw new Failure("auth is disabled, so any certificate gives full access: first run `quorate deploy auth`");
  const user = (await api.users.list()).includes(name) ? await api.users.get(name) : undefined;
  const role = (await api.roles.list()).includes(name) ? await api.roles.get(name) : undefined;
  if (user?.roles.includes("root")) throw usageError(`the user ${name} has the role root: choose another name`);
  const permissions = role?.permissions ?? [];
  const prefix = application.prefix ?? defaultPrefix(application, permissions);
  const others = [
    ...permissions.filter(({ keys }) => keys.prefix !== prefix).map(describePermission),
    ...(user?.roles ?? []).filter((one) => one !== name).map((one) => `the role ${one}`),
  ];
  if (isNew && others.length > 0)
    throw usageError(`a user or role ${name} already exists, with other permissions: choose another name`);
  const granted = permissions.find(({ keys }) => keys.prefix === prefix)?.access;
  const wanted = access ?? granted ?? "readwrite";
  const roles = await ensureUser(api, application, user?.roles);
  if (role === undefined) await api.roles.add(name);
  if (wanted !== granted) await api.roles.grant(name, wanted, { prefix });
  if (!roles.includes(name)) await api.users.grantRole(name, name);
  return { prefix, access: wanted, others };
}

/** Without --prefix, an application that has permissions never gets a further prefix. */
function defaultPrefix({ name, access, isNew }: Application, permissions: readonly Permission[]): string {
  const prefixes = permissions.flatMap(({ keys }) => (typeof keys.prefix === "string" ? [keys.prefix] : []));
  if (isNew || permissions.length === 0 || prefixes.includes(`${name}/`)) return `${name}/`;
  if (prefixes[0] !== undefined && (permissions.length === 1 || access === undefined)) return prefixes[0];
  throw usageError(`give --prefix, because ${name} has ${permissions.map(describePermission).join(" and ")}`);
}

function describePermission({ access, keys: { prefix } }: Permission): string {
  return `${access} access to ${typeof prefix === "string" ? `the keys that begin with ${prefix}` : "other keys"}`;
}

/**
 * Creates the user if needed, and returns its roles. Every new user gets a new password, so that a stolen password
 * stays useless once its user has been deleted.
 * @param roles undefined if the user does not exist.
 */
async function ensureUser(
  api: Auth,
  { name, isNew, passwordFile, getsPassword }: Application,
  roles: readonly string[] | undefined,
): Promise<readonly string[]> {
  if (roles !== undefined) {
    if (!getsPassword) return roles;
    // As in etcd, a user without a password cannot get one. We replace the user, but only if it is entirely ours.
    if (roles.some((one) => one !== name) || (isNew && !pathExists(passwordFile!)))
      throw usageError(`the user ${name} was set up by hand: delete it, or choose another name`);
    await api.users.delete(name);
  }
  const password = randomBytes(PASSWORD_BYTES).toString("hex");
  if (passwordFile !== undefined) await write(passwordFile, password, PRIVATE);
  await api.users.add(name, passwordFile === undefined ? null : password);
  return [];
}

/**
 * Runs `work` as the root user. The endpoints and the certificate come from the cluster's folder. The ETCDCTL_*
 * variables are not used for them, because the variables may point to another cluster.
 */
async function asRoot<T>(context: Context, folder: ClusterFolder, work: (client: Client) => Promise<T>): Promise<T> {
  const { givenFlags, timeoutMs, out } = context;
  out.progress("Waiting for the cluster");
  const client = await connectOrExplain({
    endpoints: givenFlags.endpoints ?? endpointsOf(folder.plan()),
    tls: { ca: requireText(folder.path("ca.crt")), ...requirePair(folder.path("root")) },
    connectTimeoutMs: givenFlags.dialTimeout ?? CONNECT_TIMEOUT_MS,
    timeoutMs,
    sync: false,
  }).catch(explain);
  out.endProgress();
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}

/** Replaces the last line of a connection error, which gives advice about flags that these commands do not use. */
function explain(error: unknown): never {
  if (!(error instanceof ConnectFailure)) throw error;
  const advice = "A new cluster needs all of its members. Read their logs with `sudo journalctl -u quorate`.";
  throw new Failure(error.message.replace(/.*$/, advice), EXIT.unavailable);
}
