import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { profile } from "../test/harness/browser.ts";
import type { Cluster } from "../test/harness/cluster.ts";

declare global {
  interface Window {
    /** painted resolves with the time of the first frame in which an element matches and has the text. */
    painted(selector: string, text: string): Promise<number>;
    content: Promise<number>;
    inputAt: number;
  }
}

/** stopwatch runs in the page, so that no figure includes the round trips of the driver. */
function stopwatch(): void {
  const now = () => performance.timeOrigin + performance.now();
  window.painted = (selector, text) =>
    new Promise((resolve) => {
      const check = () => {
        if (![...document.querySelectorAll(selector)].some((e) => e.textContent?.includes(text))) return;
        observer.disconnect();
        requestAnimationFrame(() => setTimeout(() => resolve(now())));
      };
      const observer = new MutationObserver(check);
      observer.observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
      check();
    });
  window.content = window.painted("tbody tr", "");
  for (const type of ["keydown", "pointerup"]) {
    addEventListener(
      type,
      (event) => Object.assign(window, { inputAt: performance.timeOrigin + event.timeStamp }),
      true,
    );
  }
}

/** shown returns when the page has shown what `act` causes, in milliseconds since 1970. */
export async function shown(page: Page, act: () => Promise<unknown>, selector: string, text = ""): Promise<number> {
  const waiting = await page.evaluateHandle(([s, t]) => ({ at: window.painted(s, t) }), [selector, text] as const);
  await act();
  const late = sleep(60_000, undefined, { ref: false });
  const at = await Promise.race([waiting.evaluate((w) => w.at), late]);
  if (at === undefined) throw new Error(`the page does not show "${text}" in ${selector}`);
  return at;
}

export async function response(
  page: Page,
  input: () => Promise<unknown>,
  selector: string,
  text = "",
): Promise<number> {
  await sleep(300); // a person's pause, in which the previous input is dealt with
  return (await shown(page, input, selector, text)) - (await page.evaluate(() => window.inputAt));
}

/** visitor returns a function that measures on a page with an empty cache and new connections, at a follower. */
export function visitor(cluster: Cluster, browser: Browser) {
  return async <T>(path: string, measure: (page: Page) => Promise<T>): Promise<T> => {
    const [, follower] = await cluster.roles();
    const context = await profile(browser, cluster, cluster.admin);
    await context.addInitScript(stopwatch);
    const page = await context.newPage();
    await page.goto(`${follower.url}/ui/${path}`);
    await page.getByRole("table").waitFor();
    return measure(page).finally(() => context.close());
  };
}

/** content returns the time from the navigation to the first row of a table. */
export const content = (page: Page) => page.evaluate(async () => (await window.content) - performance.timeOrigin);
