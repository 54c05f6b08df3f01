/**
 * Wraps CodeMirror as a component. Tab leaves the editor, and Ctrl+Enter submits the enclosing form.
 *
 * CodeMirror normally adds a `style` element, which the Content Security Policy forbids. So the editor is placed in a
 * shadow root, where CodeMirror uses adopted style sheets instead.
 */
import { deleteCharBackwardStrict, historyKeymap, standardKeymap } from "@codemirror/commands";
import { Compartment, EditorState, type Extension } from "@codemirror/state";
import { EditorView, type KeyBinding, keymap } from "@codemirror/view";
import { useLayoutEffect, useRef } from "preact/hooks";
import { APPEARANCE, LANGUAGES } from "./appearance.ts";
import { exactState, exactText, insertLine, replacement, stepOverEnding } from "./exact-text.ts";

export type CodeInputProps = {
  readonly label: string;
  /**
   * A description for screen readers. It is passed as text and not as an element's ID, because `aria-describedby`
   * cannot refer to an element outside the shadow root.
   */
  readonly description: string;
  readonly text: string;
  readonly onText: (text: string) => void;
  readonly language: keyof typeof LANGUAGES;
  readonly isInvalid: boolean;
  readonly isReadOnly: boolean;
  /** Called once when the editor is mounted. Returns whether the editor should take the focus. */
  readonly takesFocus: () => boolean;
};

const settings = new Compartment();
const STEP = { run: stepOverEnding(false), shift: stepOverEnding(true) };
const KEYS: readonly KeyBinding[] = [
  { key: "Enter", run: insertLine, shift: insertLine },
  { key: "Backspace", run: deleteCharBackwardStrict, shift: deleteCharBackwardStrict },
  { key: "ArrowRight", ...STEP },
  { key: "Mod-ArrowRight", mac: "Alt-ArrowRight", ...STEP },
  ...standardKeymap,
  ...historyKeymap,
];

export function CodeInput(props: CodeInputProps) {
  const host = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | undefined>(undefined);
  const latest = useRef(props);
  latest.current = props;
  /** The editor's current text. If `props.text` differs from it, the text was changed from outside. */
  const held = useRef(props.text);
  const submit = (): boolean => {
    host.current!.closest("form")?.requestSubmit();
    return true;
  };
  const stateOf = (text: string): EditorState =>
    exactState(text, [
      keymap.of([{ key: "Mod-Enter", run: submit }, { key: "Ctrl-Enter", run: submit }, ...KEYS]),
      APPEARANCE,
      settings.of(settingsOf(latest.current)),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (!docChanged) return;
        held.current = exactText(state);
        latest.current.onText(held.current);
      }),
    ]);
  useLayoutEffect(() => {
    const root = host.current!.attachShadow({ mode: "open" });
    const editor = new EditorView({ root, parent: root, state: stateOf(props.text) });
    view.current = editor;
    if (props.takesFocus()) editor.focus();
    return () => editor.destroy();
  }, []);
  useLayoutEffect(() => {
    const editor = view.current!;
    if (props.text === held.current) return;
    held.current = props.text;
    const change = replacement(editor.state, props.text);
    if (change === undefined) editor.setState(stateOf(props.text));
    else editor.dispatch(change);
  }, [props.text]);
  useLayoutEffect(
    () => view.current!.dispatch({ effects: settings.reconfigure(settingsOf(props)) }),
    [props.description, props.language, props.isInvalid, props.isReadOnly],
  );
  // Hide key presses from the page's shortcuts, which see only the shadow host and cannot tell that it is an editor.
  const keepTyping = (event: KeyboardEvent): void => event.stopPropagation();
  // biome-ignore lint/a11y/noStaticElementInteractions: the text box is inside
  return <div ref={host} class="keys-editor" data-invalid={props.isInvalid} dir="ltr" onKeyDown={keepTyping} />;
}

function settingsOf({ label, description, language, isInvalid, isReadOnly }: CodeInputProps): Extension {
  const attributes = { "aria-label": label, "aria-description": description, "aria-invalid": String(isInvalid) };
  return [
    LANGUAGES[language],
    EditorState.readOnly.of(isReadOnly),
    EditorView.contentAttributes.of({ ...attributes, tabindex: "0" }),
  ];
}
