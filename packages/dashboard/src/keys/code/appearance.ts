/**
 * The editor's appearance. Its colours are the theme's CSS variables, and invisible characters are shown as escapes.
 */
import { bracketMatching, HighlightStyle, LRLanguage, syntaxHighlighting } from "@codemirror/language";
import type { Extension } from "@codemirror/state";
import {
  Decoration,
  EditorView,
  highlightSpecialChars,
  lineNumbers,
  MatchDecorator,
  ViewPlugin,
  type ViewUpdate,
} from "@codemirror/view";
import { tags } from "@lezer/highlight";
import { parser as json } from "@lezer/json";
import { parser as yaml } from "@lezer/yaml";
import { escapeAll, INVISIBLE } from "../../ui/bytes.ts";

export const LANGUAGES = {
  json: LRLanguage.define({ parser: json }),
  yaml: LRLanguage.define({ parser: yaml }),
  plain: [],
} satisfies Record<string, Extension>;

const colours = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent)" },
  { tag: [tags.string, tags.content], color: "var(--ok)" },
  { tag: [tags.number, tags.bool, tags.null, tags.labelName, tags.typeName], color: "var(--warn)" },
  { tag: [tags.comment, tags.meta], color: "var(--muted)", fontStyle: "italic" },
]);

const theme = EditorView.theme({
  "&": { maxHeight: "max(200px, 100dvh - 480px)", borderRadius: "inherit", overflow: "hidden" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { fontFamily: "var(--mono)", lineHeight: "1.6" },
  ".cm-content, .cm-gutter": { minHeight: "192px" },
  ".cm-content": { padding: "6px 0", caretColor: "var(--text)" },
  ".cm-line": { padding: "0 10px" },
  ".cm-gutters": { borderColor: "var(--border)", background: "var(--bg)", color: "var(--muted)" },
  ".cm-lineNumbers .cm-gutterElement": { minWidth: "32px", padding: "0 8px" },
  "&.cm-focused .cm-matchingBracket": { background: "var(--accent-soft)", outline: "1px solid var(--border-strong)" },
  "&.cm-focused .cm-nonmatchingBracket": { background: "var(--danger-soft)" },
  ".escape": { borderRadius: "3px", background: "var(--warn-soft)", color: "var(--warn)" },
  ".return": { margin: "0 2px", color: "var(--muted)", fontSize: "9px" },
  ".trailing": { background: "var(--warn-soft)", boxShadow: "0 1px var(--warn)" },
});

const trailingSpace = new MatchDecorator({
  regexp: /(?<![ \t])[ \t]+(?=\r?$)/g,
  decoration: Decoration.mark({ class: "trailing" }),
});

const markTrailingSpace = ViewPlugin.define(
  (view) => ({
    marks: trailingSpace.createDeco(view),
    update(update: ViewUpdate): void {
      this.marks = trailingSpace.updateDeco(update, this.marks);
    },
  }),
  { decorations: ({ marks }) => marks },
);

export const APPEARANCE: Extension = [
  theme,
  lineNumbers(),
  EditorView.lineWrapping,
  syntaxHighlighting(colours),
  bracketMatching(),
  markTrailingSpace,
  highlightSpecialChars({ specialChars: new RegExp(`(?!\\t)${INVISIBLE.source}`, "gu"), render: invisibleCharacter }),
];

/** Renders an invisible character as an escape. A CR gets a subtler marker, because it may be on every line. */
function invisibleCharacter(code: number): HTMLElement {
  const span = document.createElement("span");
  const character = String.fromCodePoint(code);
  span.className = character === "\r" ? "return" : "escape";
  span.textContent = character === "\r" ? "CR" : escapeAll(character);
  return span;
}
