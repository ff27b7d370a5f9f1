import { join } from "node:path";
import type { Page } from "playwright-core";
import { expect } from "vitest";

/** fits checks that a page fits a phone and a laptop. With AS_PICTURES, a directory, it saves the page at both widths. */
export async function fits(page: Page, name: string): Promise<void> {
  const { AS_PICTURES } = process.env;
  for (const width of [400, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    await expect.poll(() => page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
    if (AS_PICTURES) await page.screenshot({ path: join(AS_PICTURES, `${name}-${width}.png`) });
  }
}
