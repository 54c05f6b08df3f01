import assert from "node:assert/strict";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { it } from "node:test";
import { pathToFileURL } from "node:url";
import { tempFolder } from "@quorate/testkit";
import type { Locator, Page } from "playwright-core";
import { button } from "../testing/locators.ts";
import { describeInBrowser } from "../testing/node-browser-lab.ts";
import { STEPS, type StepId } from "./tour/steps.ts";
import { parseWalkthrough } from "./tour/walkthrough.ts";

const ROOT = join(import.meta.dirname, "../../../..");
const LAPTOP = { viewport: { width: 1366, height: 768 } };

const see = (page: Page, text: string | RegExp): Promise<void> => page.getByText(text).first().waitFor();

/** The model is paused and deterministic, so the number of steps does not depend on the machine. */
function stepUntil(page: Page, text: RegExp): Promise<void> {
  return page.evaluate(async (wanted) => {
    const main = document.querySelector("main")!;
    for (let i = 0; i < 300; i++) {
      if (wanted.test(main.textContent)) return;
      await new Promise((rendered) => {
        const observer = new MutationObserver(() => rendered(observer.disconnect()));
        observer.observe(main, { subtree: true, characterData: true, attributes: true, childList: true });
        document.dispatchEvent(new KeyboardEvent("keydown", { key: "n" }));
      });
    }
    throw new Error(`the page never showed ${wanted}: ${main.textContent}`);
  }, text);
}

/** Returns the texts of the elements that are not wholly on the screen, as long as the page is not scrolled. */
function offScreen(elements: Locator): Promise<string[]> {
  return elements.evaluateAll((all) =>
    all.flatMap((element) => {
      const { right, bottom } = element.getBoundingClientRect();
      return right + scrollX > innerWidth || bottom + scrollY > innerHeight ? [element.textContent] : [];
    }),
  );
}

/** Returns the texts in the tour's picture that the token of the request overlaps. */
function coveredByToken(page: Page): Promise<string[]> {
  return page.locator(".pg-part text").evaluateAll((all) => {
    const token = document.querySelector(".pg-request text")!.getBoundingClientRect();
    return all.flatMap((text) => {
      const { left, right, top, bottom } = text.getBoundingClientRect();
      return left < token.right && right > token.left && top < token.bottom && bottom > token.top
        ? text.textContent
        : [];
    });
  });
}

describeInBrowser("dashboard/playground", { size: 1 }, (lab) => {
  it("shows the text of a step on a phone's first screen", async (t) => {
    const page = await lab.open(t, "#/playground/tour?step=14", { context: { viewport: { width: 375, height: 667 } } });
    await page.locator(".pg-step-what").waitFor();
    assert.deepEqual(await offScreen(page.locator(".pg-header, .pg-steps, .pg-step h2, .pg-step-what")), []);
  });

  it("elects a leader, replicates, and replaces the entry of an isolated leader, message by message", async (t) => {
    const page = await lab.open(t, "#/playground");
    await button(page, "Run").waitFor();
    await see(page, "The logs are empty");
    await lab.check(page, "playground-start");

    await button(page, "Time out").click();
    await button(page, "Member 1 Pre-candidate term 0").waitFor();
    await page.getByRole("button", { name: /^MsgPreVote 1→4/ }).click();
    await see(page, "Member 1 asks whether member 4 would vote for it in term 1.");
    await button(page, "Drop MsgPreVote 1→4").click();
    await page.getByText("Lost", { exact: true }).waitFor();
    await stepUntil(page, /MsgVoteResp/);
    await lab.check(page, "playground-election");

    await stepUntil(page, /Member 1 leads in term 1\./);
    await page.keyboard.press("3");
    await button(page, "Propose here").click();
    await stepUntil(page, /Member 3 has applied x=1/);
    await button(page, /^Member 1 /).press("Enter");
    await button(page, "Isolate").click();
    await button(page, "Propose here").click();
    await button(page, /^Member 5 /).click();
    await button(page, "Stop").click();
    await stepUntil(page, /Member \d wins the election for term [2-9]/);
    await stepUntil(page, /commits up to index 3/);
    await page.keyboard.press("p");
    await page.keyboard.press("n");
    await page.getByRole("row", { name: /^1 .* stored 3 committed 2 applied 2 .*y=2 term 1$/ }).waitFor();
    await lab.check(page, "playground-partition");

    await page.keyboard.press("s");
    await page.keyboard.press("1");
    await page.keyboard.press("i");
    await stepUntil(page, /Member 1 replaces its uncommitted entries from index 3/);
    assert.equal(await page.getByRole("cell", { name: /y=2/ }).count(), 0);
  });

  it("runs by itself unless motion is reduced, and brings a member back with a snapshot", async (t) => {
    const page = await lab.open(t, "#/playground", { context: { reducedMotion: "no-preference" } });
    await button(page, "16×").click();
    await see(page, /^Member \d leads in term/);
    await button(page, "Pause").click();
    await button(page, "Start over").click();
    await see(page, "The logs are empty");
    await button(page, "Time out").click();
    await stepUntil(page, /commits up to index 1/);
    for (const key of "5spppppppp") await page.keyboard.press(key);
    await page.keyboard.press("r");
    await see(page, "Member 1 takes a snapshot");
    for (const key of "rs") await page.keyboard.press(key);
    await stepUntil(page, /Member 5 restores the leader's snapshot/);
    await page.locator('[data-link="2-3"]').click({ force: true });
    await see(page, "The link between 2 and 3 is cut.");
    await page.emulateMedia({ reducedMotion: "reduce" });
    await lab.check(page, "playground-snapshot");

    for (const key of "1i2i3i4in") await page.keyboard.press(key);
    await see(page, "No message can be sent");
    await see(page, /^No quorum/);
  });

  it("has all controls of free play on a laptop's screen, and rewinds", async (t) => {
    const page = await lab.open(t, "#/playground", { context: LAPTOP });
    await button(page, "Time out").click();
    await button(page, "Drop MsgPreVote 1→5").waitFor();
    assert.deepEqual(await offScreen(page.locator(".pg").locator("button, input, [role=button]")), []);
    await stepUntil(page, /Member 1 leads in term 1\./);
    const board = page.locator(".pg-board");
    const elected = await board.textContent();
    await button(page, "Stop").click();
    await button(page, "Member 1 Stopped term 1").waitFor();
    await button(page, "Back").click();
    await button(page, "Member 1 Leader term 1").waitFor();
    assert.equal(await board.textContent(), elected);
    await page.getByRole("slider", { name: "Rewind" }).press("Home");
    await button(page, "Member 1 Follower term 0").waitFor();
    await page.getByRole("slider", { name: "Rewind" }).press("End");
    await button(page, "Member 1 Stopped term 1").waitFor();
  });

  it("opens the tour with scenes on term, quorum and log", async (t) => {
    const page = await lab.open(t, "#/playground/tour?step=nonsense");
    for (const name of ["Term", "Quorum", "Log"]) {
      await page.getByRole("heading", { name, exact: true }).waitFor();
      if (name === "Log") await lab.check(page, "playground-scene-log");
      await button(page, "Next").click();
    }
    await see(page, "Step 1 of 28");
  });

  it("tours all steps in both languages, each on one screen, with its source and a picture of its own", async (t) => {
    const page = await lab.open(t, "#/playground/tour?step=1", { context: LAPTOP });
    const pictures = new Map<string, StepId>();
    for (const [language, file] of [
      ["English", "walkthrough.md"],
      ["中文", "walkthrough.zh-CN.md"],
    ] as const) {
      await button(page, language).click();
      await page.locator(".pg-steps a").nth(3).click();
      const walkthrough = parseWalkthrough(readFileSync(join(ROOT, "docs/guides", file), "utf8"));
      for (const { id } of STEPS) {
        const { what, why, where } = walkthrough.find((row) => row.id === id)!;
        const texts = [what, why, where].map((text) => text.replaceAll("`", ""));
        await texts.reduce((card, hasText) => card.filter({ hasText }), page.locator(".pg")).waitFor();
        if (language === "English") {
          const shown = await offScreen(page.locator(".pg-request, .pg-step-what, .pg-line-focus"));
          assert.deepEqual([shown, await page.locator(".pg-line-focus").count()], [[], 1], `step ${id}`);
          assert.deepEqual(await coveredByToken(page), [], `step ${id}`);
          const values = (await page.locator(".pg-inside svg").textContent()) ?? "";
          assert.match(values, /term1roleleader.*commit \d.*term1rolefollower.*commit \d/, `step ${id}`);
          assert.equal(values.includes("waits for advance"), [16, 17, 18, 19, 23, 24].includes(id), `step ${id}`);
          assert.equal(values.includes("read index 2"), id === "R3" || id === "R4", `step ${id}`);
          assert.equal(values.includes("match"), typeof id === "number", `step ${id}`);
          assert.equal(values.includes("also to"), id === 25 || id === 26, `step ${id}`);
          // The picture has neither the step's number nor its text.
          const clip = (await page.locator(".pg-inside svg").boundingBox())!;
          const pixels = (await page.screenshot({ clip, caret: "initial" })).toString("base64");
          assert.equal(pictures.get(pixels), undefined, `step ${id} looks like an earlier one`);
          pictures.set(pixels, id);
        }
        await page.keyboard.press("ArrowRight");
      }
    }
    assert.match(page.url(), /#\/playground\/tour\?step=R5&lang=zh-CN$/);
    assert.equal(await page.locator(".pg").getAttribute("lang"), "zh-CN");
    await lab.check(page, "playground-tour-R5-chinese");
  });

  it("draws the quorum that confirms a read", async (t) => {
    const page = await lab.open(t, "#/playground/tour?step=R3");
    const acknowledged = page.locator(".pg-chip", { hasText: "✓" });
    await see(page, "Step R3");
    assert.deepEqual(await acknowledged.allTextContents(), ["m1✓"]);
    await button(page, "Next").click();
    await see(page, "Step R4");
    assert.match((await acknowledged.allTextContents()).join(" "), /^m1✓ m2✓ m[345]✓$/);
  });

  it("links to a step, and continues in free play", async (t) => {
    const page = await lab.open(t, "#/playground/tour?step=13&order=time");
    await page.getByRole("img", { name: "MsgAppResp: Leader, match" }).waitFor();
    assert.equal(await page.locator(".pg-step h2").textContent(), "Step 13 of 28 Commit");
    await page.setViewportSize({ width: 1280, height: 720 });
    const links = page.locator(".pg-steps a");
    const rows = await links.evaluateAll((all) => new Set(all.map((link) => link.getBoundingClientRect().top)).size);
    assert.deepEqual([rows, await offScreen(links)], [1, []], "all steps are in one row");
    const matches = await page.locator(".pg-part-here text").allTextContents();
    assert.equal(matches.join(" "), "match m1 2 m2 2 m3 2 m4 1 m5 1");
    await page.locator(".pg-line-focus", { hasText: "r.log.maybeCommit(" }).waitFor();
    await lab.check(page, "playground-tour-13");
    await button(page, "Previous").click();
    await see(page, "Step 28 of 28");
    await page.goBack();
    await see(page, "Step 13 of 28");
    await page.getByRole("link", { name: "Step 25", exact: true }).click();
    await button(page, "Play from here").click();
    await button(page, "Stop").click();
    await stepUntil(page, /commits up to index 3/);
    await page.getByRole("row", { name: /^2 .*greeting=hello/ }).waitFor();
  });

  it("works as one file, without any request, in the browser's language", async (t) => {
    const file = join(tempFolder(), "alone.html");
    copyFileSync(join(ROOT, "dist/playground.html"), file);
    const url = pathToFileURL(file).href;
    const page = await lab.open(t, "", { url: "about:blank", context: { locale: "zh-CN" } });
    const requests: string[] = [];
    page.on("request", (request) => requests.push(request.url()));
    await page.goto(url);
    assert.match(await page.locator(".pg-header a[aria-current]").getAttribute("href"), /\/tour/);
    await page.locator(".pg-header a").first().click();
    await button(page, "提案").click();
    await stepUntil(page, /成员 1 已应用 x=1/);
    await lab.check(page, "playground-file-chinese");
    await page.goto(`${url}#/playground/tour?step=15&lang=en`);
    await see(page, "Step 15 of 28");
    await lab.check(page, "playground-file-tour-15");
    assert.deepEqual(requests, [url]);
  });

  it("is loaded only when it is opened, and needs no login", async (t) => {
    await lab.enableAuth();
    const page = await lab.open(t, "#/keys", { expectFailedRequests: true });
    await page.getByLabel("Password", { exact: true }).waitFor();
    const loads = (): Promise<number> =>
      page.evaluate(
        () => performance.getEntriesByType("resource").filter(({ name }) => /playground/.test(name)).length,
      );
    assert.equal(await loads(), 0);
    await page.getByRole("link", { name: "Playground" }).click();
    await button(page, "Next message").waitFor();
    assert.equal(await loads(), 1);
  });
});
