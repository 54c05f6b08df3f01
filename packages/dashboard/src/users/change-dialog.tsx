/** What the dialogs of this view share. */
import type { Auth } from "@quorate/client";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useSession } from "../frame/session.ts";
import { Confirm } from "../ui/dialog.tsx";
import { Field } from "../ui/layout.tsx";
import { Notice } from "../ui/states.tsx";
import { toast } from "../ui/toast.tsx";
import type { Accounts } from "./accounts.ts";

/** `onChanged` reads the accounts again. */
export type DialogProps = { readonly accounts: Accounts; readonly onChanged: () => void; readonly onClose: () => void };

/** Opens a dialog. */
export type Open = (dialog: (props: DialogProps) => ComponentChildren) => void;

type ChangeProps = DialogProps & {
  readonly title: string;
  readonly action: string;
  /** The text of the toast. */
  readonly done: string;
  readonly danger?: boolean;
  readonly isValid?: boolean;
  /** How the change can lock the user out. They must tick a box. */
  readonly lockOut?: string | undefined;
  readonly change: (auth: Auth) => Promise<unknown>;
  /** Replaces `onChanged` after a change that ends the session. */
  readonly afterwards?: (() => unknown) | undefined;
  readonly children?: ComponentChildren;
};

export function ChangeDialog({
  isValid = true,
  lockOut,
  change,
  afterwards,
  onChanged,
  done,
  children,
  ...props
}: ChangeProps) {
  const { auth } = useSession().client;
  const [isAccepted, setAccepted] = useState(false);
  const run = async (): Promise<void> => {
    try {
      await change(auth);
    } catch (error) {
      // The list may be out of date, or the change may have been applied.
      onChanged();
      throw error;
    }
    toast(done, "ok");
    (afterwards ?? onChanged)();
  };
  return (
    <Confirm {...props} isForm disabled={!isValid || (lockOut !== undefined && !isAccepted)} run={run}>
      {children}
      {lockOut !== undefined && (
        <>
          <Notice tone="warn" title="This can lock you out">
            {lockOut}
          </Notice>
          <Check label="I understand" isChecked={isAccepted} onChange={setAccepted} />
        </>
      )}
    </Confirm>
  );
}

export function Check(props: {
  readonly label: string;
  readonly isChecked: boolean;
  readonly onChange: (isChecked: boolean) => void;
}) {
  return (
    <label class="row users-check">
      <input
        type="checkbox"
        checked={props.isChecked}
        onChange={({ currentTarget }) => props.onChange(currentTarget.checked)}
      />
      {props.label}
    </label>
  );
}

/** The name of a new user or role, and its field. */
export function useNewName(taken: readonly { readonly name: string }[]) {
  const [name, setName] = useState("");
  const isTaken = taken.some((other) => other.name === name);
  const error = isTaken
    ? "This name exists already."
    : name !== name.trim()
      ? "Remove the space at the start or the end."
      : undefined;
  const field = (
    <Field label="Name" error={error}>
      <input
        autocapitalize="none"
        autocomplete="off"
        spellcheck={false}
        value={name}
        onInput={({ currentTarget }) => setName(currentTarget.value)}
      />
    </Field>
  );
  return { name, isValid: name !== "" && error === undefined, field };
}

/** bcrypt's limit. */
const MAX_PASSWORD_BYTES = 72;

/** A password that is typed twice, and its fields. */
export function useNewPassword(hint?: string) {
  const [password, setPassword] = useState("");
  const [again, setAgain] = useState("");
  const isLong = new TextEncoder().encode(password).length > MAX_PASSWORD_BYTES;
  const input = (value: string, set: (value: string) => void) => (
    <input
      type="password"
      autocomplete="new-password"
      value={value}
      onInput={({ currentTarget }) => set(currentTarget.value)}
    />
  );
  const fields = (
    <>
      <Field
        label="New password"
        hint={hint}
        error={isLong ? `A password has at most ${MAX_PASSWORD_BYTES} bytes.` : undefined}
      >
        {input(password, setPassword)}
      </Field>
      <Field label="Repeat the password" error={password.startsWith(again) ? undefined : "The passwords differ."}>
        {input(again, setAgain)}
      </Field>
    </>
  );
  return {
    password,
    isEmpty: password + again === "",
    isValid: password !== "" && password === again && !isLong,
    fields,
  };
}
