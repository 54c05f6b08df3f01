/** What a page shows instead of its data, or above it: loading, empty, failed, and notices. */
import type { ComponentChildren } from "preact";
import { Button } from "./button.tsx";
import { explain } from "./explain.ts";
import { Icon, type IconName } from "./icon.tsx";
import type { Tone } from "./layout.tsx";

export { explain };

export type Loaded<T> = {
  /** The latest value, even if a later attempt has failed. */
  readonly value: T | undefined;
  /** Undefined unless the latest attempt has failed. */
  readonly error: unknown;
  readonly reload: () => void;
};

type Message = { readonly action?: ComponentChildren; readonly children?: ComponentChildren };

const TONE_ICONS: Readonly<Record<Tone, IconName>> = {
  neutral: "info",
  accent: "info",
  ok: "check",
  warn: "warning",
  danger: "error",
};

export function Loading({ label = "Loading" }: { readonly label?: string }) {
  return (
    <div class="state loading" role="status">
      <span class="spinner" />
      {label}
    </div>
  );
}

export function Empty(props: Message & { readonly title: string; readonly icon?: IconName }) {
  return (
    <div class="state">
      <span class="state-icon tone-neutral">
        <Icon name={props.icon ?? "info"} />
      </span>
      <strong>{props.title}</strong>
      {props.children && <div class="muted">{props.children}</div>}
      {props.action}
    </div>
  );
}

export function Failure({ error, onRetry }: { readonly error: unknown; readonly onRetry?: (() => void) | undefined }) {
  return (
    <div class="state" role="alert">
      <span class="state-icon tone-danger">
        <Icon name="error" />
      </span>
      <strong>This could not be loaded</strong>
      <div class="muted">{explain(error)}</div>
      {onRetry && (
        <Button icon="refresh" onClick={() => onRetry()}>
          Try again
        </Button>
      )}
    </div>
  );
}

export function Notice(props: Message & { readonly tone: Tone; readonly title?: ComponentChildren }) {
  const { tone, title, action, children } = props;
  return (
    <div class={`notice tone-${tone}`} role={tone === "danger" ? "alert" : "status"}>
      <Icon name={TONE_ICONS[tone]} />
      <div class="notice-text">
        {title && <strong>{title}</strong>}
        {children && <div>{children}</div>}
      </div>
      {action}
    </div>
  );
}

/** Renders a value once it is loaded. If a reload fails, the old value stays visible below a warning. */
export function Await<T>(props: { readonly loaded: Loaded<T>; readonly children: (value: T) => ComponentChildren }) {
  const { value, error, reload } = props.loaded;
  if (value === undefined) return error === undefined ? <Loading /> : <Failure error={error} onRetry={reload} />;
  return (
    <>
      {error !== undefined && (
        <Notice tone="warn" title="This may be out of date">
          {explain(error)}
        </Notice>
      )}
      {props.children(value)}
    </>
  );
}
