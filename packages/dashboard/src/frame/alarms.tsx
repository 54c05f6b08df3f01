/** Shows the cluster's alarms in views that lack the Cluster view's full list of problems. */
import { Notice } from "../ui/states.tsx";
import { usePoll } from "./hooks.ts";
import { href } from "./router.ts";
import { useSession } from "./session.ts";

const INTERVAL_MS = 3_000;
const ALARMS = [
  ["NOSPACE", "The cluster is out of space", "refuses new values and leases. Reading and deleting still work."],
  ["CORRUPT", "The data of a member is corrupt", "refuses all changes, and what you read may be wrong."],
] as const;

/**
 * Reads the alarms from the member's status, which every user may request. Polling the Alarm call instead would add an
 * entry to the Raft log each time.
 */
export function Alarms() {
  const { client } = useSession();
  const { value } = usePoll((signal) => client.maintenance.status({ signal }), INTERVAL_MS, [client]);
  return <AlarmNotices texts={value?.errors ?? []} />;
}

/** Shows a notice for each alarm whose name occurs in one of `texts`. */
export function AlarmNotices({ texts }: { readonly texts: readonly string[] }) {
  const { isRoot } = useSession();
  const active = ALARMS.filter(([name]) => texts.some((text) => text.includes(name)));
  return (
    <>
      {active.map(([name, title, effect]) => (
        <Notice key={name} tone="danger" title={title}>
          The {name} alarm {effect}{" "}
          {isRoot ? <a href={href("cluster")}>See what to do</a> : "A user with the root role can resolve it."}
        </Notice>
      ))}
    </>
  );
}
