/** The warnings that recur in the members' logs, as `quorate status` shows them. */
import { idToHex } from "@quorate/base";
import { briefWarnings, describeUnseenWarnings, describeWarning } from "@quorate/diagnosis";
import { type ClusterReport, Contact, type RecentWarning, WarningsService } from "@quorate/proto";
import { usePoll } from "../frame/hooks.ts";
import { useSession } from "../frame/session.ts";
import { escapeText } from "../ui/bytes.ts";
import { formatSeconds, plural } from "../ui/format.ts";
import { Card } from "../ui/layout.tsx";
import { Name, Prose } from "../ui/text.tsx";

const INTERVAL_MS = 3_000;
const TIMEOUT_MS = 5_000;
const MS = 1_000;

export function Warnings({ report }: { readonly report: ClusterReport }) {
  const { client } = useSession();
  const { value, error } = usePoll(
    (signal) => client.call(WarningsService.report, { cluster: true }, { signal, timeoutMs: TIMEOUT_MS }),
    INTERVAL_MS,
    [client],
  );
  // The view already says which members do not respond. A member of an older release fails the call.
  if (value === undefined || error !== undefined) return null;
  const members = value.members
    .filter(({ ID }) => report.members.some((member) => member.ID === ID && member.contact === Contact.REPORTING))
    .map((member) => ({ ...member, name: member.name || idToHex(member.ID), ...briefWarnings(member.warnings) }));
  const warning = members.filter(({ shown }) => shown.length > 0);
  const unseen = describeUnseenWarnings(members);
  const note = unseen === undefined ? null : <p class="muted">{escapeText(unseen)}</p>;
  if (warning.length === 0) return note;
  return (
    <Card title="Recent warnings">
      <div class="stack">
        {warning.map(({ ID, name, shown, omitted }) => (
          <div key={ID}>
            <h3>
              <Name value={name} />
            </h3>
            <ul class="cluster-advice">
              {shown.map((one) => (
                <Warning warning={one} />
              ))}
              {omitted > 0 && (
                <li>
                  and {omitted} more, which <code>quorate status --all-warnings</code> shows
                </li>
              )}
            </ul>
          </div>
        ))}
        {note}
      </div>
    </Card>
  );
}

function Warning({ warning }: { readonly warning: RecentWarning }) {
  const { count, firstAgeMs, lastAgeMs } = warning;
  return (
    <li>
      <bdi class="name">
        <Prose text={describeWarning(warning)} />
      </bdi>{" "}
      <span class="muted">
        {plural(count, "time")} in {formatSeconds(Math.max(1, firstAgeMs / MS))}, last {formatSeconds(lastAgeMs / MS)}{" "}
        ago
      </span>
    </li>
  );
}
