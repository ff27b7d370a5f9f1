import { expect, test } from "vitest";
import { bytes, capital, exactTime, imageChange } from "./format";

test.for([
  ["shop:1.4", "shop:1.5", "shop:1.4 → 1.5"],
  ["shop:1.4", "shop:1.4", "shop:1.4"],
  ["", "shop:1.4", "shop:1.4"],
  ["shop:1.4", "store:1.4", "shop:1.4 → store:1.4"],
  ["shop", "shop:2", "shop → shop:2"],
  ["hub:5000/shop:1", "hub:5000/shop:2", "hub:5000/shop:1 → 2"],
  ["hub:5000/shop", "hub:5000/store", "hub:5000/shop → hub:5000/store"],
])("the change from %s to %s is %s", ([from = "", to = "", text]) => {
  expect(imageChange(from, to)).toBe(text);
});

test("capital leaves a name as it is", () => {
  const names = ["i-8023 has failed", "web@2 is gone", "shop_data is full", "shop.test is taken"];
  expect(names.map((text) => capital(text))).toEqual(names);
  expect(capital("scale-in of i-8023")).toBe("Scale-in of i-8023");
});

test("bytes tells an empty volume from an unknown size", () => {
  expect([undefined, "0", "1023", "1536", 2 ** 30].map(bytes)).toEqual(["–", "0 B", "1023 B", "1.5 KiB", "1.0 GiB"]);
});

test("a moment has its day, a clock of 24 hours, and a year only if that is another one", () => {
  const year = new Date().getFullYear();
  expect(exactTime(`${year}-01-05T15:04:05`)).toBe("Jan 5, 15:04:05");
  expect(exactTime("2020-12-31T00:00:00")).toBe("Dec 31, 2020, 00:00:00");
});
