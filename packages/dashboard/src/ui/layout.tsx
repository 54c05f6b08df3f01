/** The small building blocks of a page. Their styles are in styles/components.css. */
import { type ComponentChildren, cloneElement, type VNode } from "preact";
import { useId } from "preact/hooks";

export type Tone = "neutral" | "accent" | "ok" | "warn" | "danger";

type Parent = { readonly children?: ComponentChildren };
type Toned = { readonly tone?: Tone | undefined };

/** The heading of a view. `children` are the buttons beside the title. */
export function PageHeader(props: Parent & { readonly title: string; readonly subtitle?: ComponentChildren }) {
  return (
    <div class="page-header spread">
      <div>
        <h1>{props.title}</h1>
        {props.subtitle && <p class="muted">{props.subtitle}</p>}
      </div>
      {props.children && <div class="row">{props.children}</div>}
    </div>
  );
}

type CardProps = Parent & {
  readonly title?: ComponentChildren;
  readonly actions?: ComponentChildren;
  /** Removes the padding, so that a table or list can fill the card. */
  readonly flush?: boolean;
};

export function Card({ title, actions, flush, children }: CardProps) {
  return (
    <section class="card">
      {(title || actions) && (
        <div class="card-header spread">
          {title && <h2>{title}</h2>}
          {actions && <div class="row">{actions}</div>}
        </div>
      )}
      <div class={flush ? "card-flush" : "card-body"}>{children}</div>
    </section>
  );
}

export function Badge({ tone = "neutral", children }: Parent & Toned) {
  return <span class={`badge tone-${tone}`}>{children}</span>;
}

type StatProps = Toned & {
  readonly label: string;
  readonly value: ComponentChildren;
  readonly hint?: ComponentChildren;
};

export function Stat({ label, value, hint, tone }: StatProps) {
  return (
    <div class="card stat">
      <div class="stat-label">{label}</div>
      <div class={tone === undefined ? "stat-value" : `stat-value tone-${tone}`}>{value}</div>
      {hint && <div class="muted small">{hint}</div>}
    </div>
  );
}

export function Meter({
  fraction,
  label,
  tone = "accent",
}: Toned & { readonly fraction: number; readonly label: string }) {
  const percent = Math.min(100, Math.max(0, 100 * fraction));
  return (
    <span class={`meter tone-${tone}`} role="img" aria-label={`${label}: ${Math.round(percent)}%`}>
      <span style={{ width: `${percent}%` }} />
    </span>
  );
}

export function Facts({ items }: { readonly items: readonly (readonly [label: string, value: ComponentChildren])[] }) {
  return (
    <dl class="facts">
      {items.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

type Tab = { readonly label: string; readonly href: string; readonly isCurrent: boolean };

/** Links to the sections of a view. */
export function Tabs({ label, items }: { readonly label: string; readonly items: readonly Tab[] }) {
  return (
    <nav class="tabs" aria-label={label}>
      {items.map((item) => (
        <a key={item.label} href={item.href} aria-current={item.isCurrent ? "page" : undefined}>
          {item.label}
        </a>
      ))}
    </nav>
  );
}

type SegmentedProps<T> = {
  readonly label: string;
  readonly value: T;
  readonly options: readonly { readonly value: T; readonly label: string }[];
  readonly onChange: (value: T) => void;
};

/** A choice among a few options, each of which is a button. */
export function Segmented<T>({ label, value, options, onChange }: SegmentedProps<T>) {
  return (
    <fieldset class="segmented" aria-label={label}>
      {options.map((option) => (
        <button
          key={option.label}
          type="button"
          aria-pressed={option.value === value}
          onClick={() => onChange(option.value)}
        >
          {option.label}
        </button>
      ))}
    </fieldset>
  );
}

type FieldProps = {
  readonly label: string;
  readonly hint?: ComponentChildren;
  /** A validation error, which is shown instead of the hint. */
  readonly error?: string | undefined;
  /** One input, select or textarea. */
  readonly children: VNode;
};

export function Field({ label, hint, error, children }: FieldProps) {
  const id = useId();
  const note = error ?? hint;
  const noteId = note ? `${id}-note` : undefined;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {cloneElement(children, { id, "aria-describedby": noteId, "aria-invalid": error !== undefined })}
      {note && (
        <div id={noteId} class={error === undefined ? "muted small" : "field-error small"}>
          {note}
        </div>
      )}
    </div>
  );
}
