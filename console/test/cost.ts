import { expect, test } from "vitest";
import { fits } from "./harness/pictures";
import { newGroup, open, shows } from "./world";

test("a group's cost has a bar for each period, and no money without a price", async () => {
  await newGroup("billed", 2);
  const page = await open("default/groups/billed");
  await page.getByRole("link", { name: "Cost", exact: true }).click();
  const main = page.getByRole("main");
  await shows(main, "Instance-hours per day");
  await shows(main, "The machines have no price.");
  expect(await main.getByRole("img", { name: /^\d{4}-\d\d-\d\d: / }).count()).toBe(30);
  expect(await main.getByRole("img", { name: /: 0\.\d\d h$/ }).count()).toBeGreaterThan(0);

  // This cluster has neither prices nor a past, so the test answers in its place.
  const month = new Date(Date.UTC(new Date().getUTCFullYear(), new Date().getUTCMonth() - 2));
  await page.route("**/costs:query?*", async (route) => {
    const past = { startTime: month.toISOString(), instanceHours: 1488, unpricedHours: 8, amount: 74, currency: "EUR" };
    await route.fulfill({ json: { costs: [past] } });
  });
  await page.getByRole("link", { name: "12 months" }).click();
  await shows(main, "74.00 EUR in all");
  await shows(main, "The cost omits 8.00 h without a price.");
  const bar = main.getByRole("img", { name: `${month.toISOString().slice(0, 7)}: 74.00 EUR` });
  expect((await bar.locator("div").boundingBox())?.height).toBeGreaterThan(100);
  await fits(page, "cost");
});
