/**
 * CodeMirror as a component. It is in a shadow root, because only there it adopts its style sheets; elsewhere it adds
 * a `style` element, which the page's policy forbids. Tab leaves it, and Ctrl+Enter submits its form.
 */
import { deleteCharBackwardStrict, historyKeymap, standardKeymap } from "@codemirror/commands";
import { Compartment, EditorState, type Extension } from "@codemirror/state";
import { EditorView, type KeyBinding, keymap } from "@codemirror/view";
import { useLayoutEffect, useRef } from "preact/hooks";
import { APPEARANCE, LANGUAGES } from "./appearance.ts";
import { exactState, exactText, insertLine, replacement, stepOverEnding } from "./exact-text.ts";

export type CodeInputProps = {
  readonly label: string;
  /** For screen readers. A reference to an element cannot leave the shadow root. */
  readonly description: string;
  readonly text: string;
  readonly onText: (text: string) => void;
  readonly language: keyof typeof LANGUAGES;
  readonly isInvalid: boolean;
  readonly isReadOnly: boolean;
  /** Asked when the editor appears. */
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
  const view = useRef<EditorView>();
  const latest = useRef(props);
  latest.current = props;
  /** What the editor holds, to tell its own changes from others. */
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
  // The page's shortcuts see only this element as the target, and would not know that the user is typing.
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
