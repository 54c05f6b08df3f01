/**
 * Sets up the editor's state so that all bytes which the user has not edited stay the same. This file needs no browser.
 *
 * By default, CodeMirror turns every line ending into LF. Here only LF ends a line, and a CR stays in the document as
 * an ordinary character. Cut, paste and undo therefore preserve each CR. The cursor and deletions treat a CRLF as one
 * character. A byte order mark is kept outside the document, so that the user cannot type in front of it.
 */
import { history } from "@codemirror/commands";
import {
  EditorSelection,
  EditorState,
  type Extension,
  Facet,
  type StateCommand,
  type Text,
  Transaction,
  type TransactionSpec,
} from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { BYTE_ORDER_MARK, type LineEnding, lineEndingOf, lineEndingsIn } from "../value-text.ts";

type Edit = { readonly from: number; readonly to: number; readonly insert: string };
/** The byte order mark and line ending of the initial text. `ending` is used if the user deletes all line breaks. */
type Original = { readonly hasMark: boolean; readonly ending: LineEnding | undefined };

const original = Facet.define<Original, Original>({ combine: ([only]) => only! });
/** The last text copied from an editor. Pasting uses it, because some clipboards change line endings. */
let copied = "";

export function exactState(text: string, extensions: Extension = []): EditorState {
  const hasMark = text.startsWith(BYTE_ORDER_MARK);
  return EditorState.create({
    doc: text.slice(hasMark ? 1 : 0),
    extensions: [
      EditorState.lineSeparator.of("\n"),
      original.of({ hasMark, ending: lineEndingOf(text) }),
      EditorState.transactionFilter.of(keepCursorOutOfEndings),
      EditorState.transactionFilter.of(keepEndingsWhole),
      EditorView.clipboardOutputFilter.of(rememberCopy),
      EditorView.clipboardInputFilter.of(pastedText),
      history(),
      extensions,
    ],
  });
}

export function exactText(state: EditorState): string {
  return (state.facet(original).hasMark ? BYTE_ORDER_MARK : "") + state.doc.toString();
}

/**
 * Returns a transaction that replaces the whole text, and that can be undone. Returns undefined if `text` adds or
 * removes the byte order mark, because that mark is not part of the document.
 */
export function replacement(state: EditorState, text: string): TransactionSpec | undefined {
  const { hasMark } = state.facet(original);
  if (hasMark !== text.startsWith(BYTE_ORDER_MARK)) return undefined;
  return { changes: { from: 0, to: state.doc.length, insert: text.slice(hasMark ? 1 : 0) }, filter: false };
}

/** Inserts a line with the same indentation. CodeMirror's own command would also rewrite nearby white space. */
export const insertLine: StateCommand = ({ state, dispatch }) => {
  if (state.readOnly) return false;
  const { from } = state.selection.main;
  const [indentation] = /^[ \t]*/.exec(state.sliceDoc(state.doc.lineAt(from).from, from))!;
  dispatch(state.update(state.replaceSelection(`\n${indentation}`), { scrollIntoView: true, userEvent: "input" }));
  return true;
};

/** Moves the cursor over a whole CRLF. By default, CodeMirror would stop between the CR and the LF. */
export function stepOverEnding(isSelecting: boolean): StateCommand {
  return ({ state, dispatch }) => {
    const { anchor, head, empty } = state.selection.main;
    if (!isInEnding(state.doc, head + 1) || !(empty || isSelecting)) return false;
    const selection = { anchor: isSelecting ? anchor : head + 2, head: head + 2 };
    dispatch(state.update({ selection, scrollIntoView: true, userEvent: "select" }));
    return true;
  };
}

/** Returns the line ending of the editor's first line, or the original text's if there is only one line. */
function endingOf(state: EditorState): LineEnding | undefined {
  return lineEndingOf(state.sliceDoc(0, state.doc.line(1).to + 1)) ?? state.facet(original).ending;
}

function rememberCopy(text: string): string {
  copied = text;
  return text;
}

/** Converts text pasted from outside the editor to the document's line ending, unless the document mixes endings. */
function pastedText(text: string, state: EditorState): string {
  if (withEnding(text, "\n") === withEnding(copied, "\n")) return copied;
  const isStart = state.selection.main.from === 0 && !state.facet(original).hasMark;
  const rest = text.startsWith(BYTE_ORDER_MARK) && !isStart ? text.slice(1) : text;
  const ending = endingOf(state);
  return ending === undefined || lineEndingsIn(state.doc.toString()).length > 1 ? rest : withEnding(rest, ending);
}

function withEnding(text: string, ending: LineEnding): string {
  return text.replace(/\r?\n/g, ending);
}

function isInEnding(doc: Text, at: number): boolean {
  return at > 0 && doc.sliceString(at - 1, at + 1) === "\r\n";
}

/** Adjusts a transaction so that no change splits a CRLF, and a typed line break uses the document's line ending. */
function keepEndingsWhole(transaction: Transaction): Transaction | TransactionSpec {
  const { startState } = transaction;
  const isPasted = transaction.isUserEvent("input.paste") || transaction.isUserEvent("input.drop");
  const isTyped = transaction.isUserEvent("input") && !isPasted;
  const edits: Edit[] = [];
  let isAdjusted = false;
  transaction.changes.iterChanges((from, to, _newFrom, _newTo, inserted) => {
    const given = inserted.toString();
    const insert = isTyped && inserted.lines > 1 ? withEnding(given, endingOf(startState) ?? "\n") : given;
    const edit = aroundEndings(startState.doc, { from, to, insert });
    isAdjusted ||= edit.from !== from || edit.to !== to || insert !== given;
    edits.push(edit);
  });
  if (!isAdjusted) return transaction;
  const changes = startState.changes(edits);
  const userEvent = transaction.annotation(Transaction.userEvent);
  const selection = { anchor: changes.mapPos(edits.at(-1)!.to, 1) };
  return { changes, selection, scrollIntoView: true, ...(userEvent === undefined ? {} : { userEvent }) };
}

/**
 * Adjusts an edit so that it does not split a CRLF. Deleting just the CR or just the LF deletes both. If any other edit
 * ends between a CR and its LF, the edit is shortened to keep the CR.
 */
function aroundEndings(doc: Text, { from, to, insert }: Edit): Edit {
  const isOnlyHalf = to === from + 1 && insert === "";
  return {
    from: isInEnding(doc, from) ? from - 1 : from,
    to: isInEnding(doc, to) ? (isOnlyHalf ? to + 1 : to - 1) : to,
    insert,
  };
}

/** Moves a cursor that is between a CR and its LF to before the CR. */
function keepCursorOutOfEndings(transaction: Transaction): readonly (Transaction | TransactionSpec)[] {
  const { newDoc, newSelection } = transaction;
  const { anchor, head } = newSelection.main;
  if (!isInEnding(newDoc, anchor) && !isInEnding(newDoc, head)) return [transaction];
  const outside = (at: number): number => (isInEnding(newDoc, at) ? at - 1 : at);
  const range = EditorSelection.range(outside(anchor), outside(head), newSelection.main.goalColumn);
  return [transaction, { selection: EditorSelection.create([range]), sequential: true }];
}
