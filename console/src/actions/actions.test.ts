import { expect, test } from "vitest";
import { commandOf, groupActions, type Values } from "./actions";

test.for<[string, string, Values, string]>([
  ["default", "Set desired", { desiredCapacity: 0 }, "asctl group set-desired web 0"],
  ["default", "Start refresh", { all: false, fast: true }, "asctl group refresh web --fast"],
  ["team", "Pause", {}, "asctl group pause web -n team"],
])("commandOf in %s: %s", ([namespace, label, values, command]) => {
  const action = groupActions({ name: `namespaces/${namespace}/groups/web` }).find((a) => a.label === label);
  expect(action && commandOf(action, values)).toBe(command);
});

test("a host group offers no desired capacity", () => {
  expect(groupActions({ hostGroup: {} }).map((a) => a.label)).toEqual(["Pause", "Start refresh"]);
});
