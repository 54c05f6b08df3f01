/**
 * The Cluster view on a member without a leader. Such a member cannot log anyone in, so the page sends root's password
 * with every request. When the member has a leader again, the page logs in and forgets the password.
 */
import { ClientError } from "@quorate/client";
import { type ClusterReport, DashboardService } from "@quorate/proto";
import { useEffect, useMemo } from "preact/hooks";
import { type Credentials, logIn } from "../frame/access.ts";
import { Connection } from "../frame/connection.ts";
import { usePoll } from "../frame/hooks.ts";
import { Button } from "../ui/button.tsx";
import { PageHeader } from "../ui/layout.tsx";
import { Await } from "../ui/states.tsx";
import { Overview, subtitleOf } from "./overview.tsx";

type LeaderlessProps = {
  readonly credentials: Credentials;
  /** Called to leave the view. `error` is set if the member has refused the credentials. */
  readonly onEnd: (error?: unknown) => void;
};

/** The view polls slowly, because the member must hash the password for each request. */
const INTERVAL_MS = 3_000;

export function Leaderless({ credentials, onEnd }: LeaderlessProps) {
  const { client } = useMemo(() => new Connection(undefined), []);
  useEffect(() => () => void client.close({ force: true }), []);
  const load = async (signal: AbortSignal): Promise<ClusterReport | undefined> => {
    try {
      return await client.call(DashboardService.reportByPassword, credentials, { signal });
    } catch (error) {
      const code = error instanceof ClientError ? error.code : undefined;
      if (code === "FailedPrecondition") await logIn(credentials);
      else if (code === "AuthFailed") onEnd(error);
      else if (code === "PermissionDenied") onEnd(new Error("Only root can log in while this member has no leader."));
      else throw error;
      return undefined;
    }
  };
  const loaded = usePoll(load, INTERVAL_MS, [credentials]);
  return (
    <>
      <PageHeader title="Cluster" subtitle={loaded.value && subtitleOf(loaded.value)}>
        <Button icon="logout" onClick={() => onEnd()}>
          Log out
        </Button>
      </PageHeader>
      <Await loaded={loaded}>{(report) => report && <Overview report={report} />}</Await>
    </>
  );
}
