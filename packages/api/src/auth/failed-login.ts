/** Refuses a login, and reports it for the log. */
import type { Call } from "../call/call.ts";
import { failCall } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";

/** `user` is undefined unless that user exists. An unknown name may be a password that was typed in the wrong place. */
export type OnLoginFailed = (login: {
  readonly user: string | undefined;
  readonly address: string;
  readonly reason: string;
}) => void;

export type RefuseLogin = <Req, Res>(call: Call<Req, Res>, name: string, code: "AuthFailed" | "NoPasswordUser") => void;

export function loginRefuser(server: EtcdServer, onFailed: OnLoginFailed | undefined): RefuseLogin {
  return (call, name, code) => {
    const user = server.machine.parts.auth.user(name);
    const address = call.client.origin?.address ?? "";
    if (user === undefined) onFailed?.({ user: undefined, address, reason: "unknown user" });
    else
      onFailed?.({
        user: name,
        address,
        reason: user.options?.noPassword ? "the user has no password" : "wrong password",
      });
    failCall(call, code);
  };
}
