import { setTimeout as sleep } from "node:timers/promises";
import type { Browser } from "playwright-core";
import { type Cluster, manifest, until } from "../test/harness/cluster.ts";
import { report, reportMedian } from "./report.ts";
import { content, response, shown, visitor } from "./stopwatch.ts";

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
  const visit = visitor(cluster, browser);

  const bytes = await visit("", (page) =>
    page.evaluate(async () => {
      await Promise.all([...document.fonts].map((font) => font.load()));
      const files = performance.getEntries().filter((entry) => entry.name.includes("/ui/"));
      return files.map((file) => (file as PerformanceResourceTiming).transferSize);
    }),
  );
  report("first load", bytes.reduce((a, b) => a + b) / 1000, "KB", 250, `${bytes.length} files, with all fonts`);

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
