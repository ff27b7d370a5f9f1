import type { BrowserContext, Locator, Page } from "playwright-core";
import { expect, vi } from "vitest";

const patience = 40_000;

/** Violations of the content security policy, and uncaught errors. Each fails the test in which it happens. */
export const faults: string[] = [];

/** watch collects the faults of a profile's pages. */
export async function watch(context: BrowserContext): Promise<void> {
  context.setDefaultTimeout(patience);
  context.on("weberror", (error) => faults.push(String(error.error())));
  await context.addInitScript(() =>
    addEventListener("securitypolicyviolation", (event) =>
      reportError(new Error(`violates ${event.violatedDirective}`)),
    ),
  );
}

/** eventually repeats assertions until they hold. */
export function eventually(assertions: () => Promise<unknown>): Promise<unknown> {
  return vi.waitFor(assertions, { timeout: patience, interval: 100 });
}

/** shows waits until an element has the text. */
export async function shows(element: Locator, text: string | RegExp): Promise<void> {
  await eventually(async () => expect((await element.allInnerTexts()).join("\n").replace(/\s+/g, " ")).toMatch(text));
}

export const headline = (page: Page) => page.getByRole("heading", { level: 1 });
export const table = (page: Page, name: string) => page.getByRole("table", { name, exact: true });
export const button = (within: Page | Locator, name: string) => within.getByRole("button", { name, exact: true });
export const panel = (page: Page) => page.getByRole("complementary", { name: /^(Instance|Activity|Host) / });
export const row = (page: Page, name: string) =>
  page.getByRole("row").filter({ has: page.getByRole("link", { name, exact: true }) });
export const isLive = (page: Page) => shows(page.getByRole("status"), /live/);

/** cells returns the text of a table's rows, in the columns with these titles. */
export function cells(of: Locator, ...titles: string[]): Promise<string[][]> {
  return of.evaluate((element: HTMLTableElement, titles) => {
    // biome-ignore lint/performance/useDomNodeTextContent: only the text that is rendered counts
    const [head = [], ...rows] = [...element.rows].map((r) => [...r.cells].map((cell) => cell.innerText.trim()));
    return rows.map((r) =>
      titles.map((title) => r[head.findIndex((h) => h.startsWith(title))] ?? `no column ${title}`),
    );
  }, titles);
}
