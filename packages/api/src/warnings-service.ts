/** The Warnings service, which only Quorate has. It reports the recent warnings of this member, or of all members. */
import { type MemberWarnings, type RecentWarning, WarningsService } from "@quorate/proto";
import { askEveryMember, forwardingObstacle } from "./cluster-reports.ts";
import type { EtcdServer } from "./etcd-server.ts";
import type { MethodRegistry } from "./gates/method-registry.ts";
import { METHODS } from "./methods.ts";

/** Asks another member for its own warnings. That member checks the token again. */
export type AskWarnings = (
  request: { readonly memberId: bigint; readonly token: string | undefined },
  done: (result: Pick<MemberWarnings, "warnings" | "error">) => void,
) => void;

export type WarningsDeps = {
  /** Lists this member's warnings. Without it every report is empty. */
  readonly ownWarnings?: (() => RecentWarning[]) | undefined;
  /** If it is undefined, a member reports only its own warnings. */
  readonly askWarnings?: AskWarnings | undefined;
};

export function registerWarnings(registry: MethodRegistry, server: EtcdServer, deps: WarningsDeps): void {
  const { askWarnings } = deps;
  registry.unary(WarningsService.report, METHODS.warnings.report, ({ cluster }, call) => {
    const { memberId } = server;
    const own = ownReport(server, deps);
    if (!cluster || askWarnings === undefined) return call.respond({ members: [own] });
    const { token } = call.client.credentials;
    const obstacle = forwardingObstacle(server, token);
    askEveryMember<MemberWarnings>(
      server,
      ({ id, name }, done) => {
        if (id === memberId) done(own);
        else if (obstacle !== undefined) done({ ID: id, name, warnings: [], error: obstacle });
        else askWarnings({ memberId: id, token }, (result) => done({ ID: id, name, ...result }));
      },
      (members) => call.respond({ members }),
    );
  });
}

/**
 * A member that has not caught up may not know yet that auth is enabled, so it reports no warnings, just as it serves
 * no snapshot. It says so at once, because a call that is held or retried would delay `status` in an outage.
 */
function ownReport({ memberId: ID, machine, serving }: EtcdServer, { ownWarnings }: WarningsDeps): MemberWarnings {
  const name = machine.parts.cluster.members.get(ID)?.name ?? "";
  const state = serving?.state ?? "serving";
  if (state === "serving" || state === "leaderless") return { ID, name, warnings: ownWarnings?.() ?? [], error: "" };
  return { ID, name, warnings: [], error: "it cannot check permissions until it has caught up; read its log" };
}
