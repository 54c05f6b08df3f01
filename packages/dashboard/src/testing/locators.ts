/** Finds the parts of a page as its user does: by their role and their name. */
import type { Locator, Page } from "playwright-core";

type Scope = Page | Locator;

export const button = (scope: Scope, name: string | RegExp): Locator =>
  scope.getByRole("button", { name, exact: true });
export const link = (scope: Scope, name: string): Locator => scope.getByRole("link", { name, exact: true });
export const region = (scope: Scope, name: string): Locator => scope.getByRole("region", { name, exact: true });
export const field = (scope: Scope, name: string): Locator => scope.getByLabel(name, { exact: true });
export const shows = (where: Locator, text: string | RegExp): Promise<void> =>
  where.filter({ hasText: text }).waitFor();
export const go = (page: Page, hash: string): Promise<void> => page.evaluate((to) => location.assign(to), hash);
export const rowsOf = (page: Page, table: string): Locator =>
  page.getByRole("table", { name: table }).locator("tbody tr");
