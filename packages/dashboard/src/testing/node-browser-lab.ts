/**
 * Drives the dashboard in a real Chromium against real members. A test fails on any error in the page's console, and
 * `check` on any serious finding of axe-core. Without a browser the tests are reported as skipped. `check` looks at
 * both themes, and also fails if the page is wider than a phone.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { type Client, type ConnectOptions, createClient, type Permission } from "@quorate/client";
import { LabCluster, type LabMember, urlOf } from "@quorate/harness";
import { findChromium, NO_CHROMIUM, waitUntil } from "@quorate/testkit";
import axe from "axe-core";
import { type Browser, type BrowserContextOptions, chromium, type Locator, type Page } from "playwright-core";

export type LabOptions = {
  /** The number of members. Default: 3. */
  readonly size?: number;
  readonly flags?: readonly string[];
};

export type OpenOptions = {
  /** The member whose dashboard is opened. Default: the first running member. */
  readonly member?: LabMember;
  /** The URL to open instead of the member's dashboard. */
  readonly url?: string;
  /** If set, the page logs in as this user. */
  readonly user?: string;
  readonly password?: string;
  /** Tolerates the console errors that Chromium logs for failed requests, which would otherwise fail the test. */
  readonly expectFailedRequests?: boolean;
  /** Tolerates all console errors, for a page whose requests the browser is expected to block. */
  readonly ignoresConsole?: boolean;
  readonly context?: BrowserContextOptions;
};

export const PASSWORD = "correct horse";
/** A long election timeout, so that a busy machine does not cause an election during a test. */
export const STEADY_LEADER = "--election-timeout=3000";
const WITHIN_MS = 60_000;
const DESKTOP = { width: 1360, height: 860 };
const PHONE = { width: 375, height: 740 };
const FAILED_REQUEST = /^Failed to load resource/;
/** Tests may use these host names for this machine. */
const TEST_NAMES = "--host-resolver-rules=MAP *.example 127.0.0.1, MAP *.internal 127.0.0.1";
const SCREENSHOTS = process.env["QUORATE_SCREENSHOTS"];
/** The command of an installed package, to test that instead of this checkout. */
const INSTALLED = process.env["QUORATE_INSTALLED"];

/** A suite whose tests share one browser and one cluster. */
export function describeInBrowser(name: string, options: LabOptions, tests: (lab: BrowserLab) => void): void {
  describe(name, () => {
    if (findChromium() === undefined) return void it("all tests", { skip: NO_CHROMIUM });
    const lab = new BrowserLab();
    before(() => lab.start(options));
    after(() => lab.stop());
    tests(lab);
  });
}

export class BrowserLab {
  #browser: Browser | undefined;
  #cluster: LabCluster | undefined;
  #db: Client | undefined;

  get cluster(): LabCluster {
    return this.#cluster ?? assert.fail("the lab has started");
  }

  /** A client that is connected to all members. After `enableAuth` it is logged in as root. */
  get db(): Client {
    return this.#db ?? assert.fail("the lab has started");
  }

  async start({ size = 3, flags = [] }: LabOptions): Promise<void> {
    const { executablePath, args } = findChromium()!;
    this.#browser = await chromium.launch({ executablePath, args: [...args, TEST_NAMES], timeout: 0 });
    const program = INSTALLED === undefined ? {} : { program: [INSTALLED] };
    this.#cluster = await LabCluster.start({ mode: "spawned", size, flags: ["--bcrypt-cost=4", ...flags], ...program });
    await this.#connect({});
  }

  async stop(): Promise<void> {
    await Promise.all([this.#browser?.close(), this.#db?.close({ force: true }), this.#cluster?.stop()]);
  }

  /** Restarts a member with more flags, and waits until it is healthy. */
  async restart(member: LabMember, flags: readonly string[] = []): Promise<void> {
    await member.dispose();
    await this.cluster.boot(member, flags);
    // Poll /health, which needs no login, unlike the Status call.
    const ask = (): Promise<Response> => fetch(`${urlOf(member.place.clientPort)}/health`);
    await member.waitAlive("it is healthy", async () => (await ask().catch(() => undefined))?.ok || undefined);
  }

  /** Adds root and these users, each with a role of its own name and with `PASSWORD`. */
  async enableAuth(users: Readonly<Record<string, readonly Permission[]>> = {}): Promise<void> {
    const { auth } = this.db;
    for (const [name, permissions] of Object.entries<readonly Permission[]>({ root: [], ...users })) {
      await auth.roles.add(name);
      for (const { access, keys } of permissions) await auth.roles.grant(name, access, keys);
      await auth.users.add(name, PASSWORD);
      await auth.users.grantRole(name, name);
    }
    await auth.enable();
    await this.#connect({ user: "root", password: PASSWORD });
    // Each member has applied the change once it has served a linearizable read.
    for (const { place } of this.cluster.running) {
      const member = this.db.at(urlOf(place.clientPort));
      await member.get("any");
      await member.close();
    }
  }

  /** Opens a route, such as `#/keys`, in a new browser profile that is closed after the test. */
  async open(t: TestContext, route: string, options: OpenOptions = {}): Promise<Page> {
    const { member = this.cluster.running[0]!, url = `${urlOf(member.place.clientPort)}/ui/`, user } = options;
    const page = await this.#browser!.newPage({ viewport: DESKTOP, reducedMotion: "reduce", ...options.context });
    page.setDefaultTimeout(WITHIN_MS);
    const errors: string[] = [];
    page.on("pageerror", (error) => errors.push(error.stack ?? error.message));
    page.on("console", (message) => {
      const isExpected =
        options.ignoresConsole || (options.expectFailedRequests && FAILED_REQUEST.test(message.text()));
      if (message.type() === "error" && !isExpected) errors.push(`${message.text()} (${message.location().url})`);
    });
    t.after(async () => {
      await page.close();
      assert.deepEqual(errors, [], "the page's console has no errors");
    });
    await page.goto(url + route);
    if (user !== undefined) {
      await logIn(page, user, options.password);
      await page.getByRole("button", { name: "Log out" }).waitFor();
    }
    return page;
  }

  /** Checks what the page shows now: accessible in both themes, and no wider than a phone. */
  async check(page: Page, name: string): Promise<void> {
    if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
    await setTheme(page, "dark");
    assert.deepEqual(await findingsIn(page, { runOnly: ["color-contrast"] }), [], `${name} in the dark theme`);
    await saveScreenshot(page, `${name}-dark`);
    await setTheme(page, "light");
    assert.deepEqual(await findingsIn(page, {}), [], name);
    await saveScreenshot(page, `${name}-light`);
    await page.setViewportSize(PHONE);
    await nextFrames(page);
    await saveScreenshot(page, `${name}-phone`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), PHONE.width, `${name} on a phone`);
    await page.setViewportSize(DESKTOP);
  }

  async #connect(login: ConnectOptions): Promise<void> {
    await this.#db?.close();
    const endpoints = this.cluster.members.map(({ place }) => urlOf(place.clientPort));
    this.#db = createClient({ endpoints, timeoutMs: WITHIN_MS, ...login });
  }
}

/** Fills in the login form and submits it. */
export async function logIn(page: Page, user: string, password: string = PASSWORD): Promise<void> {
  await page.getByLabel("User", { exact: true }).fill(user);
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.keyboard.press("Enter");
}

/** The row of a table that has this text in a cell. */
export function rowOf(page: Page, name: string): Locator {
  return page.getByRole("row").filter({ has: page.getByText(name, { exact: true }) });
}

/** The editor of a key's value. */
export function valueEditor(page: Page): Locator {
  return page.getByRole("textbox", { name: "Value", exact: true });
}

/** Replaces the text in the editor of a value, as a user would. */
export async function typeValue(page: Page, text: string): Promise<void> {
  await valueEditor(page).press("ControlOrMeta+a");
  await (text === "" ? page.keyboard.press("Delete") : page.keyboard.insertText(text));
}

/** Like `page.route`, but waits until interception is active. On a loaded page, `page.route` can resolve too early. */
export async function intercept(page: Page, ...route: Parameters<Page["route"]>): Promise<void> {
  await page.route(...route);
  await page.route(/\?probe$/, (probe) => probe.fulfill({ status: 204 }));
  const isIntercepted = () => page.evaluate(async () => (await fetch("?probe")).status === 204 || undefined);
  await waitUntil("the page's requests are intercepted", WITHIN_MS, isIntercepted);
}

async function setTheme(page: Page, colorScheme: "light" | "dark"): Promise<void> {
  await page.emulateMedia({ colorScheme });
  await nextFrames(page);
}

/** Waits two frames, so that media queries and resize observers have fired and the page is laid out again. */
function nextFrames(page: Page): Promise<unknown> {
  return page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));
}

function findingsIn(page: Page, options: axe.RunOptions): Promise<string[]> {
  return page.evaluate(async (given) => {
    const inPage = (window as unknown as { axe: typeof axe }).axe;
    // Preloading would fetch the styles again, and only rules below the "serious" level need it.
    const { violations } = await inPage.run({ ...given, preload: false, resultTypes: ["violations"] });
    return violations
      .filter(({ impact }) => impact === "serious" || impact === "critical")
      .flatMap(({ id, nodes }) => nodes.map(({ html, failureSummary }) => `${id}: ${html}: ${failureSummary}`));
  }, options);
}

async function saveScreenshot(page: Page, name: string): Promise<void> {
  if (SCREENSHOTS === undefined) return;
  const fullPage = (await page.locator("dialog").count()) === 0;
  // Hiding the caret would need an inline style, which the page's policy forbids.
  await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage, caret: "initial" });
}
