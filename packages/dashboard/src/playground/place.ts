/** The playground's address: `#/playground` or `#/playground/tour?step=13&order=time`, with `lang=zh-CN`. */
import { href, navigate, route } from "../frame/router.ts";
import { type Language, languageOf } from "./text/text.ts";
import { STEPS } from "./tour/steps.ts";

export type Place = {
  readonly isTour: boolean;
  readonly step: number;
  readonly order: "number" | "time";
  readonly language: Language;
};

/** What is missing or unknown gets its default: the first step, and the browser's language. */
export function currentPlace(): Place {
  const { section, params } = route.value;
  return {
    isTour: section === "tour",
    step: STEPS.find(({ number }) => `${number}` === params.get("step"))?.number ?? 1,
    order: params.get("order") === "time" ? "time" : "number",
    language: languageOf(params.get("lang") ?? navigator.language),
  };
}

export function hrefOf(place: Place): string {
  return href(...addressOf(place));
}

export function go(place: Place): void {
  navigate(...addressOf(place));
}

function addressOf({ isTour, step, order, language }: Place): [string, Record<string, string | undefined>] {
  if (!isTour) return ["playground", { lang: language }];
  return ["playground/tour", { step: `${step}`, order: order === "time" ? order : undefined, lang: language }];
}
