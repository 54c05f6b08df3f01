/** The playground's words in English and Chinese. The tour's steps are not here: they come from the walkthroughs. */
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import { en } from "./en.ts";
import zh from "./zh-CN.json" with { type: "json" };

export type Language = "en" | "zh-CN";
export type TextKey = keyof typeof en;
export type TextValues = Readonly<Record<string, string | number>>;
export type Translate = (key: TextKey, values?: TextValues) => string;

export const TEXTS: Readonly<Record<Language, Readonly<Record<TextKey, string>>>> = { en, "zh-CN": zh };

/** Maps all Chinese language tags to "zh-CN", and every other tag to English. */
export function languageOf(tag: string): Language {
  return /^zh\b/i.test(tag) ? "zh-CN" : "en";
}

/** Returns a function that looks up a text and replaces each `{name}` in it with `values[name]`. */
export function translator(language: Language): Translate {
  return (key, values = {}) => TEXTS[language][key].replace(/\{(\w+)\}/g, (_, name: string) => `${values[name]}`);
}

export const LanguageContext = createContext<Language>("en");

export function useText(): Translate {
  return translator(useContext(LanguageContext));
}
