/** Opens the dashboard of `quorate ui`, as its user does. */
import type { TestContext } from "node:test";
import { startUi } from "@quorate/harness";
import type { Page } from "playwright-core";
import type { BrowserLab } from "./node-browser-lab.ts";

/** Runs `quorate ui` with these flags until the test ends, opens its page, and enters the access code. */
export async function openUi(t: TestContext, lab: BrowserLab, route: string, flags: readonly string[]): Promise<Page> {
  const { url, code, stop } = await startUi(flags);
  const page = await lab.open(t, route, { url });
  page.once("close", () => void stop());
  await enterCode(page, code);
  await page.getByLabel("Access code").waitFor({ state: "detached" });
  return page;
}

export async function enterCode(page: Page, code: string): Promise<void> {
  await page.getByLabel("Access code").fill(code);
  await page.keyboard.press("Enter");
}
