/** The playground: free play or the guided tour, in English or Chinese. It never talks to a member. */
import { useMemo } from "preact/hooks";
import { PageHeader, Segmented, Tabs } from "../ui/layout.tsx";
import { prefersReducedMotion } from "./browser.ts";
import { FreePlay } from "./free-play.tsx";
import { currentPlace, go, hrefOf } from "./place.ts";
import { Player } from "./player.ts";
import { LanguageContext, translator } from "./text/text.ts";
import { clusterAfter, type Frame } from "./tour/recording.ts";
import { Tour } from "./tour/tour.tsx";

const LANGUAGES = [
  { value: "en", label: "English" },
  { value: "zh-CN", label: "\u4e2d\u6587" },
] as const;

export function PlaygroundView() {
  const place = currentPlace();
  const t = translator(place.language);
  const player = useMemo(() => new Player(!prefersReducedMotion()), []);
  const takeOver = ({ step, member }: Frame): void => {
    player.load(clusterAfter(step.number));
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
        <PageHeader title={t("title")} subtitle={t("subtitle")}>
          <Segmented
            label={t("language")}
            value={place.language}
            options={LANGUAGES}
            onChange={(language) => go({ ...place, language })}
          />
        </PageHeader>
        <Tabs label={t("mode")} items={tabs} />
        {place.isTour ? <Tour place={place} onTakeOver={takeOver} /> : <FreePlay player={player} />}
      </div>
    </LanguageContext.Provider>
  );
}
