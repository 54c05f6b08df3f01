/** The login form: as a page before the first login, and as a dialog over the view when the token has expired. */
import { useEffect, useRef, useState } from "preact/hooks";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { Dialog } from "../ui/dialog.tsx";
import { Field } from "../ui/layout.tsx";
import { explain, Notice } from "../ui/states.tsx";
import { Name } from "../ui/text.tsx";
import { loadSettings, logIn, logInWithCertificate, logOut, resume } from "./access.ts";
import { usePoll } from "./hooks.ts";

const SETTINGS_INTERVAL_MS = 3_000;

export function LoginPage() {
  const { value: settings } = usePoll(loadSettings, SETTINGS_INTERVAL_MS, []);
  useEffect(() => {
    if (settings?.isAuthEnabled === false) void resume();
  }, [settings]);
  return (
    <section class="card login stack">
      <div>
        <h1>Log in</h1>
        <p class="muted">The dashboard has the permissions of your user.</p>
      </div>
      {settings?.hasLeader === false && (
        <Notice tone="danger" title="This member has no leader">
          The cluster has lost its quorum, or this member is cut off from it. Nobody can log in here until a majority of
          the members is running and connected.
        </Notice>
      )}
      <LoginForm name={undefined} certificateUser={settings?.certificateUser} />
    </section>
  );
}

/** `name` is undefined if auth was enabled while the page was open. */
export function LoginDialog({ name }: { readonly name: string | undefined }) {
  return (
    <Dialog title={name === undefined ? "Log in" : "Log in again"} onClose={logOut}>
      <p class="muted">
        {name === undefined
          ? "Auth has been enabled in this cluster."
          : "Your login has expired. Log in to continue where you left off."}
      </p>
      <LoginForm name={name} certificateUser={undefined} />
    </Dialog>
  );
}

function LoginForm(props: { readonly name: string | undefined; readonly certificateUser: string | undefined }) {
  const { certificateUser } = props;
  const [name, setName] = useState(props.name ?? "");
  const [password, setPassword] = useState("");
  const { isRunning, error, run } = useAction();
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => form.current?.querySelectorAll("input")[props.name === undefined ? 0 : 1]?.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    run(() => logIn(name, password));
  };
  return (
    <form ref={form} class="stack" onSubmit={submit}>
      <Field label="User">
        <input
          required
          autocomplete="username"
          autocapitalize="none"
          spellcheck={false}
          value={name}
          onInput={({ currentTarget }) => setName(currentTarget.value)}
        />
      </Field>
      <Field label="Password">
        <input
          type="password"
          autocomplete="current-password"
          value={password}
          onInput={({ currentTarget }) => setPassword(currentTarget.value)}
        />
      </Field>
      {error !== undefined && <Notice tone="danger">{explain(error)}</Notice>}
      <Button type="submit" kind="primary" busy={isRunning}>
        Log in
      </Button>
      {certificateUser !== undefined && (
        <Button icon="lock" onClick={() => run(() => logInWithCertificate(certificateUser))}>
          Use the certificate of <Name value={certificateUser} />
        </Button>
      )}
    </form>
  );
}
