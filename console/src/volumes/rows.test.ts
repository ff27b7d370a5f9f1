import { expect, test } from "vitest";
import { isUnused, keyOf, rowsOf } from "./rows";

test("a volume that no host has gets a row, and the first if a group waits for it", () => {
  const data = { id: "data", provider: "docker", host: "h1", groups: ["namespaces/shop/groups/db"] };
  const rows = rowsOf([data], { blog: { missing: [{ volume: "posts" }], released: [{ volume: "old" }] } });
  expect(rows.map((row) => [keyOf(row), row.namespace, row.absence])).toEqual([
    ["blog/posts", "blog", "missing"],
    ["docker/h1/data", "shop", undefined],
    ["blog/old", "blog", "released"],
  ]);
});

test("the volume of a deleted group is not in use, unlike one that is mounted, saved or on a silent host", () => {
  const left = { id: "data", groups: ["namespaces/shop/groups/db"] };
  const others = [{ users: [{}] }, { backupMethod: "dump" }, { unreachable: true }];
  expect(isUnused(left)).toBe(true);
  expect(others.map((other) => isUnused({ ...left, ...other }))).toEqual([false, false, false]);
});

test("a trial belongs to the copy that is saved", () => {
  const copy = { id: "data", groups: ["namespaces/shop/groups/db"] };
  const trial = { volume: "data", failure: "no rows" };
  const rows = rowsOf([{ ...copy, backupMethod: "dump" }, copy], { shop: { trials: [{ volume: "other" }, trial] } });
  expect(rows.map((row) => row.trial)).toEqual([trial, undefined]);
});
