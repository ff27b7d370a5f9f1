import { expect, test } from "vitest";
import { urlOf } from "./services";

test.for<[string, string | undefined]>([
  ["shop.test/api", "https://shop.test/api"],
  ["www.shop.test", "https://www.shop.test"],
  ["a.b.shop.test", undefined],
  ["*.shop.test", undefined],
])("the URL of %s is %s", ([name, url]) => expect(urlOf(name, ["shop.test", "*.shop.test"])).toBe(url));
