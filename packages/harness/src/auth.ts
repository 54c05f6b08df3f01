/** Enables auth on a member under test, and logs in. */
import { Metadata } from "@quorate/grpc";
import { AuthService, newAuthUserAddRequest } from "@quorate/proto";
import type { LabClient } from "./lab-client.ts";

/** Adds these users, all with the root role, and enables auth. */
export async function enableAuth(
  client: LabClient,
  password: string,
  names: readonly string[] = ["root"],
): Promise<void> {
  for (const name of names) {
    await client.ok(AuthService.userAdd, newAuthUserAddRequest({ name, password }));
    await client.ok(AuthService.userGrantRole, { user: name, role: "root" });
  }
  await client.ok(AuthService.authEnable, {});
}

/** Returns the metadata with a new token. */
export async function authenticate(client: LabClient, name: string, password: string): Promise<Metadata> {
  const { token } = await client.ok(AuthService.authenticate, { name, password });
  return Metadata.of([["token", token]]);
}
