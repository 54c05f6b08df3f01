/** The controls that move through the tour: Previous and Next, and a bar with all pages, grouped by phase. */
import { useLayoutEffect, useRef } from "preact/hooks";
import { Button } from "../../ui/button.tsx";
import { useShortcuts } from "../browser.ts";
import { go, hrefOf, isScene, type Place, TOUR_PAGES, type TourPage } from "../place.ts";
import { useText } from "../text/text.ts";
import { SCENES } from "./scenes.ts";
import { PHASES } from "./steps.ts";

const GROUPS = [
  { name: "basics" as const, pages: SCENES },
  ...PHASES.map(({ name, steps }) => ({ name, pages: steps.map(({ id }) => id) })),
];

export function TourButtons({ place }: { place: Place }) {
  const t = useText();
  const at = TOUR_PAGES.indexOf(place.step);
  const [previous, next] = [TOUR_PAGES[at - 1], TOUR_PAGES[at + 1]];
  const show = (step: TourPage | undefined): void => {
    if (step !== undefined) go({ ...place, step });
  };
  useShortcuts({ arrowleft: () => show(previous), arrowright: () => show(next) });
  return (
    <section class="pg-tour-controls" aria-label={t("controls")}>
      <Button disabled={previous === undefined} onClick={() => show(previous)} aria-keyshortcuts="ArrowLeft">
        {t("tour.previous")}
      </Button>
      <Button kind="primary" disabled={next === undefined} onClick={() => show(next)} aria-keyshortcuts="ArrowRight">
        {t("tour.next")}
      </Button>
    </section>
  );
}

export function StepBar({ place }: { place: Place }) {
  const t = useText();
  const scroller = useRef<HTMLOListElement>(null);
  // On a narrow screen the bar scrolls, and keeps the current page in its middle.
  useLayoutEffect(() => {
    const bar = scroller.current!;
    const link = bar.querySelector<HTMLElement>("[aria-current]")!;
    bar.scrollLeft = link.offsetLeft + (link.offsetWidth - bar.clientWidth) / 2;
  }, [place.step]);
  return (
    <nav class="pg-steps" aria-label={t("tour.steps")}>
      <ol ref={scroller}>
        {GROUPS.map(({ name, pages }) => (
          <li key={name} style={{ flexGrow: pages.length }}>
            <span>{t(`tour.phase.${name}`)}</span>
            <div>
              {pages.map((page) => (
                <PageLink key={page} page={page} place={place} />
              ))}
            </div>
          </li>
        ))}
      </ol>
      <p>{t("tour.order")}</p>
    </nav>
  );
}

function PageLink({ page, place }: { page: TourPage; place: Place }) {
  const t = useText();
  return (
    <a
      class={TOUR_PAGES.indexOf(page) < TOUR_PAGES.indexOf(place.step) ? "pg-step-done" : undefined}
      href={hrefOf({ ...place, step: page })}
      aria-label={isScene(page) ? undefined : t("tour.stepN", { number: page })}
      aria-current={page === place.step ? "step" : undefined}
    >
      {isScene(page) ? t(`scene.${page}`) : page}
    </a>
  );
}
