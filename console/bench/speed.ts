import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { profile } from "../test/harness/browser.ts";
import { type Cluster, manifest, until } from "../test/harness/cluster.ts";
import { report, reportMedian } from "./report.ts";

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
async function shown(page: Page, act: () => Promise<unknown>, selector: string, text = ""): Promise<number> {
  const waiting = await page.evaluateHandle(([s, t]) => ({ at: window.painted(s, t) }), [selector, text] as const);
  await act();
  const late = sleep(60_000, undefined, { ref: false });
  const at = await Promise.race([waiting.evaluate((w) => w.at), late]);
  if (at === undefined) throw new Error(`the page does not show "${text}" in ${selector}`);
  return at;
}

async function response(page: Page, input: () => Promise<unknown>, selector: string, text = ""): Promise<number> {
  await sleep(300); // a person's pause, in which the previous input is dealt with
  return (await shown(page, input, selector, text)) - (await page.evaluate(() => window.inputAt));
}

/** fill makes 1,000 groups with 10,000 instances, of which the group "big" has 1,009. */
async function fill(cluster: Cluster): Promise<void> {
  const group = (id: string, size: number) =>
    manifest("Group", id, { minSize: 0, maxSize: 2 * size, desiredCapacity: size, configuration: "app" });
  const small = Array.from({ length: 999 }, (_, n) => group(`g-${String(n).padStart(3, "0")}`, 9));
  await cluster.apply(manifest("Configuration", "app", { provider: "sim" }), group("big", 1_009), ...small);
  const serving = async () => {
    await sleep(1_000);
    const path = "namespaces/default/groups?pageSize=1000";
    const { groups } = await cluster.api<{ groups: { counts?: { inService?: number } }[] }>(path);
    return groups.reduce((sum, g) => sum + (g.counts?.inService ?? 0), 0);
  };
  await until("10,000 instances serve", async () => (await serving()) === 10_000, 900_000);
}

/** speed measures the first load, and the times to content, to a response, to a change and to a new leader. */
export async function speed(cluster: Cluster, browser: Browser): Promise<void> {
  await fill(cluster);
  const instances = "default/groups/big/instances";
  // Each page has an empty cache and new connections, to a node that passes its reads on to the leader.
  const visit = async <T>(path: string, measure: (page: Page) => Promise<T>): Promise<T> => {
    const [, follower] = await cluster.roles();
    const context = await profile(browser, cluster, cluster.admin);
    await context.addInitScript(stopwatch);
    const page = await context.newPage();
    await page.goto(`${follower.url}/ui/${path}`);
    await page.getByRole("table").waitFor();
    return measure(page).finally(() => context.close());
  };

  const bytes = await visit("", (page) =>
    page.evaluate(async () => {
      await Promise.all([...document.fonts].map((font) => font.load()));
      const files = performance.getEntries().filter((entry) => entry.name.includes("/ui/"));
      return files.map((file) => (file as PerformanceResourceTiming).transferSize);
    }),
  );
  report("first load", bytes.reduce((a, b) => a + b) / 1000, "KB", 250, `${bytes.length} files, with all fonts`);

  const content = (page: Page) => page.evaluate(async () => (await window.content) - performance.timeOrigin);
  await reportMedian("navigation to content, groups", 1_000, 9, () => visit("", content));
  await reportMedian("navigation to content, instances", 1_000, 9, () => visit(instances, content));

  await visit("", async (page) => {
    const filter = page.getByRole("searchbox");
    await reportMedian("keystroke to filtered groups", 200, 9, async (n) => {
      await shown(page, () => filter.fill("g-"), "tbody tr:first-child", "g-000");
      return response(page, () => page.keyboard.press(`${n + 1}`), "tbody tr:first-child", `g-${n + 1}00`);
    });
  });
  await visit(instances, async (page) => {
    await reportMedian("click to an instance's panel, with its data", 200, 9, async (n) => {
      const link = page.locator("tbody").getByRole("link").nth(n);
      const time = await response(page, () => link.click(), "aside button", "Remove");
      await page.keyboard.press("Escape");
      return time;
    });
    await reportMedian("click to a dialog, with its dry run", 200, 9, async () => {
      const button = page.getByRole("button", { name: "Pause" });
      const time = await response(page, () => button.click(), "dialog[open]", "Running activities finish");
      await page.keyboard.press("Escape");
      return time;
    });
  });

  await visit("", async (page) => {
    await reportMedian("change through the API to the screen", 1_000, 9, async (n) => {
      await sleep(1_000);
      const start = Date.now();
      const change = () => cluster.setDesired("g-000", 10 + n);
      return (await shown(page, change, "tbody tr:nth-child(2)", `of ${10 + n}`)) - start;
    });
  });
  await reportMedian("killed leader to a live page", 5_000, 3, () =>
    visit("", async (page) => {
      const [leader, ...others] = await cluster.roles();
      await page.getByRole("status").getByText("live").waitFor();
      const start = Date.now();
      await leader.kill();
      const live = others.map(({ id }) => shown(page, async () => {}, "[role=status]", `live · ${id} leads`));
      const time = (await Promise.any(live)) - start;
      await cluster.heal();
      return time;
    }),
  );
}
