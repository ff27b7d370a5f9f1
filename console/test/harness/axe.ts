import axe from "axe-core";
import type { Page } from "playwright-core";

/** violations returns what axe finds serious or critical. Dark differs from light only in its colours. */
export async function violations(page: Page): Promise<string[]> {
  await page.getByText("Loading", { exact: true }).first().waitFor({ state: "hidden" });
  await page.evaluate(axe.source);
  const found: string[] = [];
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    const options: axe.RunOptions = {
      resultTypes: ["violations"],
      ...(colorScheme === "dark" && { runOnly: ["color-contrast", "link-in-text-block"] }),
    };
    const all = await page.evaluate(async (options) => {
      await Promise.allSettled(document.getAnimations().map((animation) => animation.finished));
      return (await (window as unknown as { axe: typeof axe }).axe.run(options)).violations;
    }, options);
    for (const { id, impact, nodes } of all) {
      if (impact === "serious" || impact === "critical")
        found.push(`${colorScheme}: ${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`);
    }
  }
  await page.emulateMedia({ colorScheme: "light" });
  return found;
}
