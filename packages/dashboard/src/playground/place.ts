/** The playground's address: `#/playground` or `#/playground/tour?step=13`, with `lang=zh-CN`. */
import { href, navigate, route } from "../frame/router.ts";
import { type Language, languageOf } from "./text/text.ts";
import { SCENES, type Scene } from "./tour/scenes.ts";
import { STEPS, type StepId } from "./tour/steps.ts";

/** A page of the tour is an opening scene or a step. */
export type TourPage = Scene | StepId;

export const TOUR_PAGES: readonly TourPage[] = [...SCENES, ...STEPS.map(({ id }) => id)];

export type Place = { readonly isTour: boolean; readonly step: TourPage; readonly language: Language };

/** Reads the mode, tour page and language from the URL. The defaults are the first page and the browser's language. */
export function currentPlace(): Place {
  const { section, params } = route.value;
  return {
    isTour: section === "tour",
    step: TOUR_PAGES.find((page) => `${page}` === params.get("step")) ?? SCENES[0],
    language: languageOf(params.get("lang") ?? navigator.language),
  };
}

export function isScene(page: TourPage): page is Scene {
  return SCENES.some((scene) => scene === page);
}

export function hrefOf(place: Place): string {
  return href(...addressOf(place));
}

export function go(place: Place): void {
  navigate(...addressOf(place));
}

function addressOf({ isTour, step, language }: Place): [string, Record<string, string>] {
  return isTour ? ["playground/tour", { step: `${step}`, lang: language }] : ["playground", { lang: language }];
}
