/** Chooses the content of the page: the view of the current route, or the login or error that precedes it. */
import { useEffect, useErrorBoundary } from "preact/hooks";
import { PageHeader } from "../ui/layout.tsx";
import { Empty, Failure, Loading } from "../ui/states.tsx";
import { access, resume } from "./access.ts";
import { needsLogin } from "./activity.ts";
import { relay } from "./connection.ts";
import { useFreshSession } from "./fresh-session.ts";
import { lazyView } from "./lazy-view.tsx";
import { LoginDialog, LoginPage } from "./login.tsx";
import { NeedsQuorate } from "./needs-quorate.tsx";
import { href, route } from "./router.ts";
import { SessionContext } from "./session.ts";
import { Shell } from "./shell.tsx";
import { VIEWS, type View } from "./views.ts";

const AccessCodePage = lazyView(async () => (await import("./access-code.tsx")).AccessCodePage);

export function App() {
  const current = access.value;
  const session = current.kind === "open" ? current.session : undefined;
  // Most of the Cluster view needs the root role and a member that runs Quorate. If either is missing, the start page
  // is the Keys view.
  const hasClusterView = session?.isRoot !== false && relay.value?.hasReports !== false;
  const id = route.value.view || (hasClusterView ? "cluster" : "keys");
  const view = VIEWS.find((candidate) => candidate.id === id);
  useEffect(() => {
    document.title = `${view?.title ?? "Not found"} - Quorate at ${location.host}`;
  }, [view]);
  return (
    <Shell view={view} session={session}>
      {view === undefined ? <NotFound /> : <Content key={view.id} view={view} />}
      {session !== undefined && needsLogin.value && <LoginDialog name={session.user?.name} />}
    </Shell>
  );
}

function Content({ view }: { readonly view: View }) {
  const { title, needsSession } = view;
  const Component = view.needsQuorate && relay.value?.hasReports === false ? NeedsQuorate : view.component;
  const [crash, recover] = useErrorBoundary(reportError);
  const current = access.value;
  if (crash !== undefined) return <FailedPage title={title} error={crash} onRetry={recover} />;
  if (!needsSession) return <Component />;
  switch (current.kind) {
    case "loading":
      return <Loading />;
    case "failed":
      return <FailedPage title={title} error={current.error} onRetry={() => void resume()} />;
    case "login":
      return <LoginPage />;
    case "code":
      return <AccessCodePage />;
    case "open":
      return (
        <SessionContext.Provider value={current.session}>
          <FreshSession />
          <Component key={current.session.client} />
        </SessionContext.Provider>
      );
  }
}

function FreshSession() {
  useFreshSession();
  return null;
}

function FailedPage(props: { readonly title: string; readonly error: unknown; readonly onRetry: () => void }) {
  return (
    <>
      <PageHeader title={props.title} />
      <Failure error={props.error} onRetry={props.onRetry} />
    </>
  );
}

function NotFound() {
  return (
    <>
      <PageHeader title="Not found" />
      <Empty icon="search" title="There is no such page" action={<a href={href("")}>Go to the start page</a>}>
        Check the part of the address after the # sign.
      </Empty>
    </>
  );
}
