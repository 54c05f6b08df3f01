/** Chooses what the shell shows: the route's view, or what must happen before it. */
import { useEffect, useErrorBoundary } from "preact/hooks";
import { PageHeader } from "../ui/layout.tsx";
import { Empty, Failure, Loading } from "../ui/states.tsx";
import { access, resume } from "./access.ts";
import { needsLogin } from "./activity.ts";
import { useFreshSession } from "./fresh-session.ts";
import { LoginDialog, LoginPage } from "./login.tsx";
import { href, route } from "./router.ts";
import { SessionContext } from "./session.ts";
import { Shell } from "./shell.tsx";
import { VIEWS, type View } from "./views.ts";

export function App() {
  const current = access.value;
  const session = current.kind === "open" ? current.session : undefined;
  // Most of the cluster view needs root.
  const id = route.value.view || (session?.isRoot === false ? "keys" : "cluster");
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

function Content({ view: { title, needsSession, component: Component } }: { readonly view: View }) {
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
