/**
 * The Load view: the clients and keys that cause the cluster's load, as `quorate top` shows them. It also fetches the
 * load reports for the Cluster view.
 */
import { type Client, type LoadDimension, type LoadMeasure, type LoadSummary, summarizeLoad } from "@quorate/client";
import { type DescribeUser, largestUsersIn } from "@quorate/diagnosis";
import { type LoadResponse, LoadService } from "@quorate/proto";
import { useState } from "preact/hooks";
import { usePoll } from "../frame/hooks.ts";
import { NeedsRoot } from "../frame/needs-root.tsx";
import { navigate, route } from "../frame/router.ts";
import { useSession } from "../frame/session.ts";
import { Button } from "../ui/button.tsx";
import { escapeText } from "../ui/bytes.ts";
import { formatSeconds } from "../ui/format.ts";
import { Card, PageHeader, Segmented } from "../ui/layout.tsx";
import { Await, Notice } from "../ui/states.tsx";
import { Name } from "../ui/text.tsx";
import { Holders, LaggingWatchers, MEASURES, MemberRates, Ranking, SlowRequests } from "./tables.tsx";

const SUBTITLE = "Who and what keeps the members busy.";
const INTERVAL_MS = 2_000;
const TIMEOUT_MS = 5_000;
const ROWS = 10;
const DIMENSIONS: readonly { readonly value: LoadDimension; readonly label: string }[] = [
  { value: "prefixes", label: "Prefix" },
  { value: "keys", label: "Key" },
  { value: "users", label: "User" },
  { value: "addresses", label: "Address" },
];
const ORDERS: readonly { readonly value: LoadMeasure | undefined; readonly label: string }[] = [
  { value: undefined, label: "Share" },
  ...MEASURES,
];

export function LoadView() {
  if (useSession().isRoot) return <LoadForRoot />;
  return (
    <>
      <PageHeader title="Load" subtitle={SUBTITLE} />
      <NeedsRoot what="The busiest clients and keys" />
    </>
  );
}

/** The Cluster view imports this on demand, because the codecs of the load report are large. */
export async function fetchLargestUsers(client: Client, signal: AbortSignal): Promise<DescribeUser> {
  return largestUsersIn((await fetchLoads(client, 0, signal)).members);
}

function fetchLoads(client: Client, limit: number, signal: AbortSignal): Promise<LoadResponse> {
  return client.call(LoadService.report, { cluster: true, limit }, { signal, timeoutMs: TIMEOUT_MS });
}

function LoadForRoot() {
  const { client } = useSession();
  const live = usePoll((signal) => fetchLoads(client, 2 * ROWS, signal), INTERVAL_MS, [client]);
  const [paused, setPaused] = useState<LoadResponse>();
  return (
    <>
      <PageHeader title="Load" subtitle={SUBTITLE}>
        {live.value && (
          <Button icon={paused ? "play" : "pause"} onClick={() => setPaused(paused ? undefined : live.value)}>
            {paused ? "Resume" : "Pause"}
          </Button>
        )}
      </PageHeader>
      <Await loaded={live}>{(response) => <ClusterLoad response={paused ?? response} />}</Await>
    </>
  );
}

function ClusterLoad({ response }: { readonly response: LoadResponse }) {
  const { params } = route.value;
  const { value: by, label } = DIMENSIONS.find(({ value }) => value === params.get("by")) ?? DIMENSIONS[0]!;
  const sort = ORDERS.find(({ value }) => value === params.get("sort"))?.value;
  const summary = summarizeLoad(response.members, { sort, limit: ROWS });
  const choose = (choice: { by?: string; sort?: string | undefined }): void =>
    navigate("load", { by, sort, ...choice }, { replace: true });
  const choices = (
    <>
      <Segmented label="Group by" value={by} options={DIMENSIONS} onChange={(value) => choose({ by: value })} />
      <select
        aria-label="Sort by"
        value={sort ?? ""}
        onChange={(event) => choose({ sort: event.currentTarget.value || undefined })}
      >
        {ORDERS.map((order) => (
          <option key={order.label} value={order.value ?? ""}>
            Sort by {order.label.toLowerCase()}
          </option>
        ))}
      </select>
    </>
  );
  return (
    <>
      <SilentMembers summary={summary} />
      <Card title="Busiest" actions={choices} flush>
        <Ranking title={label} dimension={by} summary={summary} />
      </Card>
      <p class="muted small">
        Rates are averages over the last {formatSeconds(summary.windowMs / 1000)}
        {summary.isSampled && ", partly estimated from a sample"}. A share is the largest part that a row has of any
        column's total.
      </p>
      <MemberRates summary={summary} />
      <SlowRequests summary={summary} />
      <LaggingWatchers summary={summary} />
      <Holders summary={summary} />
    </>
  );
}

function SilentMembers({ summary }: { readonly summary: LoadSummary }) {
  const silent = summary.members.filter(({ rates }) => rates === undefined);
  if (silent.length === 0) return null;
  return (
    <Notice tone="warn" title="The load of some members is missing">
      {silent.map(({ id, name, error = "" }) => (
        <div key={`${id}`}>
          <Name value={name} /> is not reporting: {escapeText(error)}
        </div>
      ))}
    </Notice>
  );
}
