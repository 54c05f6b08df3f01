/** The login form: as a page before the first login, and as a dialog over the view when the token has expired. */
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { Leaderless } from "../cluster/leaderless.tsx";
import { discardDrafts, hasDraftsOfOther, NEW_KEY, unsavedKeys } from "../keys/drafts.ts";
import { KeyText } from "../keys/key-text.tsx";
import { useAction } from "../ui/action.ts";
import { Button } from "../ui/button.tsx";
import { Confirm, Dialog } from "../ui/dialog.tsx";
import { isNoLeader } from "../ui/explain.ts";
import { Field } from "../ui/layout.tsx";
import { explain, Notice } from "../ui/states.tsx";
import { type Credentials, loadSettings, logIn, logOut, resume } from "./access.ts";
import { usePoll } from "./hooks.ts";

const SETTINGS_INTERVAL_MS = 3_000;

/** The credentials of a login that has failed because the member has no leader. The login page takes them over. */
let handedOver: Credentials | undefined;

export function LoginPage() {
  const [leaderless, setLeaderless] = useState(handedOver);
  handedOver = undefined;
  const [refusal, setRefusal] = useState<unknown>();
  const { value: settings } = usePoll(loadSettings, SETTINGS_INTERVAL_MS, []);
  useEffect(() => {
    if (settings?.isAuthEnabled === false) void resume();
  }, [settings]);
  const submit = async (credentials: Credentials): Promise<void> => {
    setRefusal(undefined);
    try {
      await logIn(credentials);
    } catch (error) {
      if (!isNoLeader(error)) throw error;
      setLeaderless(credentials);
    }
  };
  const leave = (error?: unknown): void => {
    setLeaderless(undefined);
    setRefusal(error);
  };
  if (leaderless !== undefined) return <Leaderless credentials={leaderless} onEnd={leave} />;
  return (
    <section class="card login stack">
      <div>
        <h1>Log in</h1>
        <p class="muted">Auth is enabled in this cluster.</p>
      </div>
      {settings?.hasLeader === false && (
        <Notice tone="danger" title="This member has no leader">
          The cluster has lost its quorum, or this member is cut off from it. Root can log in to see what is wrong.
        </Notice>
      )}
      <LoginForm onSubmit={submit} refusal={refusal} />
    </section>
  );
}

/**
 * Asks for a login on top of the open view. `name` is undefined if auth was enabled while the page was open. Escape
 * does not close the dialog, because that would end the session.
 */
export function LoginDialog({ name }: { readonly name: string | undefined }) {
  const submit = async (credentials: Credentials): Promise<void> => {
    try {
      await logIn(credentials);
    } catch (error) {
      if (isNoLeader(error)) {
        handedOver = credentials;
        return logOut();
      }
      // Auth may have been disabled meanwhile.
      if ((await loadSettings()).isAuthEnabled !== false) throw error;
      await resume();
    }
  };
  return (
    <Dialog title={name === undefined ? "Log in" : "Log in again"} onClose={undefined}>
      <p class="muted">
        {name === undefined
          ? "Auth has been enabled in this cluster."
          : "Your login has expired. Log in to continue where you left off."}
      </p>
      <LoginForm onSubmit={submit} name={name} />
      {name === undefined ? (
        <Button onClick={logOut}>Cancel</Button>
      ) : (
        <LogOut>{(start) => <Button onClick={start}>Log out instead</Button>}</LogOut>
      )}
    </Dialog>
  );
}

/** Logs the user out. If there are unsaved edits, it asks for confirmation first. `children` renders the button. */
export function LogOut({ children }: { readonly children: (start: () => void) => ComponentChildren }) {
  const [isAsking, setAsking] = useState(false);
  const leave = async (): Promise<void> => {
    discardDrafts();
    logOut();
  };
  return (
    <>
      {children(() => (unsavedKeys().length > 0 ? setAsking(true) : void leave()))}
      {isAsking && (
        <Confirm danger title="Log out?" action="Discard and log out" run={leave} onClose={() => setAsking(false)}>
          <p>You have not saved your changes to:</p>
          <ul class="keys-list">
            {unsavedKeys().map((key) => (
              <li key={key}>{key === NEW_KEY ? "a new key" : <KeyText path={key} />}</li>
            ))}
          </ul>
        </Confirm>
      )}
    </>
  );
}

type FormProps = {
  readonly onSubmit: (credentials: Credentials) => Promise<void>;
  readonly name?: string | undefined;
  /** Why an earlier attempt has failed. */
  readonly refusal?: unknown;
};

function LoginForm(props: FormProps) {
  const [name, setName] = useState(props.name ?? "");
  const [password, setPassword] = useState("");
  const { isRunning, error = props.refusal, run } = useAction();
  const form = useRef<HTMLFormElement>(null);
  // Focus the first field explicitly, because outside a dialog `autofocus` works only while the page loads.
  useLayoutEffect(() => form.current?.querySelector("input")?.focus(), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    run(() => props.onSubmit({ name, password }));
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
          autofocus={props.name !== undefined}
          autocomplete="current-password"
          value={password}
          onInput={({ currentTarget }) => setPassword(currentTarget.value)}
        />
      </Field>
      {name !== "" && hasDraftsOfOther(name) && (
        <Notice tone="warn">Logging in as another user discards the changes that have not been saved.</Notice>
      )}
      {error !== undefined && <Notice tone="danger">{explain(error)}</Notice>}
      <Button type="submit" kind="primary" busy={isRunning}>
        Log in
      </Button>
    </form>
  );
}
