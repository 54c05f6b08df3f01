/** The playground: free play or the guided tour, in English or Chinese. It never talks to a member. */
import { useMemo } from "preact/hooks";
import { Segmented, Tabs } from "../ui/layout.tsx";
import { adoptStyles, prefersReducedMotion } from "./browser.ts";
import { FreePlay } from "./free-play.tsx";
import { currentPlace, go, hrefOf } from "./place.ts";
import { Player } from "./player.ts";
import styles from "./playground.css" with { type: "text" };
import { LanguageContext, translator } from "./text/text.ts";
import { TourButtons } from "./tour/navigation.tsx";
import { clusterAfter, type Frame } from "./tour/recording.ts";
import tourStyles from "./tour/tour.css" with { type: "text" };
import { Tour } from "./tour/tour.tsx";

adoptStyles(styles + tourStyles);

const LANGUAGES = [
  { value: "en", label: "English" },
  { value: "zh-CN", label: "\u4e2d\u6587" },
] as const;

export function PlaygroundView() {
  const place = currentPlace();
  const t = translator(place.language);
  const player = useMemo(() => new Player(!prefersReducedMotion()), []);
  const takeOver = ({ step, member }: Frame): void => {
    player.load(() => clusterAfter(step.id));
    player.select(member);
    player.pause();
    go({ ...place, isTour: false });
  };
  const tabs = [false, true].map((isTour) => ({
    label: t(isTour ? "tour" : "freePlay"),
    href: hrefOf({ ...place, isTour }),
    isCurrent: isTour === place.isTour,
  }));
  return (
    <LanguageContext.Provider value={place.language}>
      <div class="pg stack" lang={place.language}>
        <div class="pg-header">
          <h1>{t("title")}</h1>
          <Tabs label={t("mode")} items={tabs} />
          {place.isTour && <TourButtons place={place} />}
          <Segmented
            label={t("language")}
            value={place.language}
            options={LANGUAGES}
            onChange={(language) => go({ ...place, language })}
          />
        </div>
        {place.isTour ? <Tour place={place} onTakeOver={takeOver} /> : <FreePlay player={player} />}
        <p class="muted small">{t("subtitle")}</p>
      </div>
    </LanguageContext.Provider>
  );
}
