import { expect, test } from "vitest";
import { imageChange } from "./format";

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
