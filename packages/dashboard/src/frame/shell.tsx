/** The layout around every view: the navigation and its keyboard shortcuts, the user's name, and the theme switch. */
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { IconButton } from "../ui/button.tsx";
import { Icon } from "../ui/icon.tsx";
import { Badge } from "../ui/layout.tsx";
import { Name } from "../ui/text.tsx";
import { Toasts } from "../ui/toast.tsx";
import { isAuthDisabled } from "./access.ts";
import { relay } from "./connection.ts";
import { LogOut } from "./login.tsx";
import { href } from "./router.ts";
import type { Session } from "./session.ts";
import { listenForShortcuts } from "./shortcuts.ts";
import { isDark, toggleTheme } from "./theme.ts";
import { VIEWS, type View } from "./views.ts";

type ShellProps = {
  readonly view: View | undefined;
  readonly session: Session | undefined;
  readonly children: ComponentChildren;
};

export function Shell({ view, session, children }: ShellProps) {
  const main = useRef<HTMLElement>(null);
  useEffect(listenForShortcuts, []);
  return (
    <div class="shell">
      <header class="sidebar">
        <button type="button" class="skip" onClick={() => main.current?.focus()}>
          Skip to the content
        </button>
        <a class="brand" href={href("")}>
          <img src="icon.svg" alt="" width="28" height="28" />
          Quorate
        </a>
        <nav aria-label="Views">
          {VIEWS.map(({ id, title, icon }) => (
            <a key={id} href={href(id)} aria-current={id === view?.id ? "page" : undefined} title={`g, then ${id[0]}`}>
              <Icon name={icon} />
              {title}
            </a>
          ))}
        </nav>
        {session?.isReadOnly && <Badge tone="warn">Read-only</Badge>}
        <Account session={session} />
      </header>
      <main ref={main} tabIndex={-1} class="stack">
        {children}
        <Toasts />
      </main>
    </div>
  );
}

function Account({ session }: { readonly session: Session | undefined }) {
  const user = session?.user;
  // With `quorate ui`, the address bar does not identify the cluster, so show the endpoint. There is no logout either,
  // because the command holds the credentials.
  const endpoint = relay.value?.endpoint.replace(/^https?:\/\//, "");
  const name = [user?.name, endpoint].filter(Boolean).join(" at ");
  const isKnown = session !== undefined && (name !== "" || isAuthDisabled.value);
  return (
    <div class="account">
      <span class="account-user" title={name}>
        {isKnown && <Icon name="user" />}
        {isKnown && (name === "" ? "Auth is disabled" : <Name value={name} />)}
      </span>
      {user !== undefined && endpoint === undefined && (
        <LogOut>{(start) => <IconButton icon="logout" label="Log out" onClick={start} />}</LogOut>
      )}
      <IconButton
        icon={isDark.value ? "sun" : "moon"}
        label={isDark.value ? "Switch to the light theme" : "Switch to the dark theme"}
        onClick={toggleTheme}
      />
    </div>
  );
}
