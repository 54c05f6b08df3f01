/** "Trace a write": makes one put, and shows the path that the members have measured. */
import { DashboardService, type WriteTrace } from "@quorate/proto";
import { useMemo, useState } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { formatCount } from "../ui/format.ts";
import { Card, Facts } from "../ui/layout.tsx";
import { Empty, explain, Notice } from "../ui/states.tsx";
import { Bytes } from "../ui/text.tsx";
import { MemberName } from "./member-name.tsx";
import { formatUs, TraceDiagram } from "./trace-diagram.tsx";
import { endOf, type Step, stepsOf } from "./trace-steps.ts";

/** This exceeds the member's own timeout, so that the user sees the member's error. */
const TIMEOUT_MS = 45_000;

/**
 * For each kind of step, its name in the legend and its description. For a message, the receiver's name is appended.
 */
const KINDS: Readonly<Record<Step["kind"], readonly [name: string, action: string]>> = {
  proposed: ["", "receives the put and proposes it"],
  forward: ["Forward", "forwards the proposal to"],
  append: ["Append", "sends the entry to"],
  disk: ["Write and fsync", "writes the entry to its WAL and syncs it"],
  ack: ["Acknowledgement", "acknowledges the entry to"],
  committed: ["Committed", "knows that a quorum has stored the entry"],
  commit: ["Commit index", "sends the new commit index to"],
  applied: ["Applied", "has applied the put to its keys"],
  responded: ["", "responds to the client"],
};

export function TraceAWrite({ hasLeader }: { readonly hasLeader: boolean }) {
  const { client } = useSession();
  const [trace, setTrace] = useState<WriteTrace>();
  const { isRunning, error, run } = useAction();
  const start = (): void =>
    run(async () => {
      const traced = client.call(DashboardService.traceWrite, {}, { timeoutMs: TIMEOUT_MS });
      traced.catch(() => setTrace(undefined));
      setTrace(await traced);
    });
  const button = (
    <Button kind="primary" icon="play" busy={isRunning} disabled={!hasLeader && !isRunning} onClick={start}>
      Trace a write
    </Button>
  );
  return (
    <>
      {error !== undefined && (
        <Notice tone="danger" title="The write was not traced">
          {explain(error)} If its key was written, it expires within 30 seconds.
        </Notice>
      )}
      <Card title="The path of one put" actions={button}>
        {trace === undefined ? (
          <Empty title={hasLeader ? "Follow one put through the cluster" : "A write needs a leader"} icon="raft">
            This puts one new key under <code>/quorate/trace/</code> and deletes it again. Watchers of that prefix see
            both. Each member measures when the entry arrives, and when it is stored, committed and applied.
          </Empty>
        ) : (
          <Traced key={trace.key} trace={trace} />
        )}
      </Card>
    </>
  );
}

function Traced({ trace }: { readonly trace: WriteTrace }) {
  const steps = useMemo(() => stepsOf(trace), [trace]);
  const [pinned, setPinned] = useState<Step>();
  const [hovered, setHovered] = useState<Step>();
  const firstOf = (kind: Step["kind"]): string => formatUs(steps.find((step) => step.kind === kind)?.atUs ?? 0);
  const legend = Object.entries(KINDS).filter(([kind, [name]]) => name && steps.some((step) => step.kind === kind));
  return (
    <div class="stack">
      <div role="status">
        <Facts
          items={[
            ["Response after", <strong key="total">{firstOf("responded")}</strong>],
            ["Committed after", firstOf("committed")],
            ["Entry", `${formatCount(trace.index)}, revision ${formatCount(trace.header?.revision ?? 0)}`],
            [trace.isDeleted ? "Key, deleted again" : "Key, expires soon", <Bytes key="key" value={trace.key} />],
          ]}
        />
      </div>
      <TraceDiagram trace={trace} steps={steps} chosen={hovered ?? pinned} />
      <div class="raft-legend small">
        {legend.map(([kind, [name]]) => (
          <span key={kind} class={`raft-key raft-${kind}`}>
            <span class="raft-symbol" /> {name}
          </span>
        ))}
      </div>
      <ol class="raft-steps" aria-label="Steps of the write">
        {steps.map((step, i) => (
          <li key={i}>
            <button
              type="button"
              aria-pressed={step === pinned}
              onClick={() => setPinned(step === pinned ? undefined : step)}
              onMouseEnter={() => setHovered(step)}
              onMouseLeave={() => setHovered(undefined)}
            >
              <StepText step={step} members={trace.members} />
            </button>
          </li>
        ))}
      </ol>
      <p class="muted small">
        Each member measures with its own clock. The clocks are aligned by the messages between them, so a whole lane
        may be early or late by the amount below its name, and the slopes of its arrows with it.
      </p>
    </div>
  );
}

function StepText({ step, members }: { readonly step: Step; readonly members: WriteTrace["members"] }) {
  const nameOf = (lane: number) => (
    <strong>
      <MemberName id={members[lane]!.ID} members={members} />
    </strong>
  );
  const endUs = endOf(step);
  return (
    <>
      <span class="numeric muted">{formatUs(step.atUs)}</span>
      <span class={`raft-key raft-${step.kind}`}>
        <span class="raft-symbol" />
      </span>
      <span>
        {nameOf(step.lane)} {KINDS[step.kind][1]} {"toLane" in step && nameOf(step.toLane)}
      </span>
      <span class="numeric muted">
        {endUs !== undefined && `${"toLane" in step ? "about" : "takes"} ${formatUs(endUs - step.atUs)}`}
      </span>
    </>
  );
}
