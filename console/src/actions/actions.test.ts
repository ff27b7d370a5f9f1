import { expect, test } from "vitest";
import type { Rule } from "../api/types";
import { bodyOf, commandOf, type Values } from "./actions";
import { groupActions } from "./group";
import { offerOverride, overrideAction } from "./orders";

test.for<[string, string, Values, string]>([
  ["default", "Set desired", { desiredCapacity: 0 }, "asctl group set-desired web 0"],
  ["default", "Start refresh", { all: false, fast: true }, "asctl group refresh web --fast"],
  ["team", "Pause", {}, "asctl group pause web -n team"],
  ["default", "Pause", { duration: 30 }, "asctl group pause web --for 30m"],
  [
    "default",
    "Override",
    { minSize: Number.NaN, maxSize: 0, duration: 120, reason: "Bob's test" },
    "asctl group override web --max 0 --for 120m --reason 'Bob'\\''s test'",
  ],
])("commandOf in %s: %s", ([namespace, label, values, command]) => {
  const action = groupActions({ name: `namespaces/${namespace}/groups/web` }).find((a) => a.label === label);
  expect(action && commandOf(action, values)).toBe(command);
});

test("a host group offers no desired capacity", () => {
  expect(groupActions({ hostGroup: {} }).map((a) => a.label)).toEqual(["Override", "Pause", "Start refresh"]);
});

test("a request leaves out what is empty", () => {
  const values = { minSize: 0, maxSize: Number.NaN, duration: 90, reason: "" };
  expect(bodyOf(overrideAction({}), values)).toEqual({ minSize: 0, duration: "5400s" });
});

test.for<[Rule, number, string | undefined]>([
  [{ load: {} }, 8, "minSize"],
  [{ load: {} }, 2, "maxSize"],
  [{ window: {} }, 8, undefined],
  [{ window: {} }, 2, "maxSize"],
  [{ load: {}, mode: "OBSERVE" }, 8, undefined],
  [{ simple: {} }, 2, undefined],
])("the offer beside %j for %d instances instead of 4", ([rule, size, field]) => {
  const offer = offerOverride({ desiredCapacity: 4 }, [{ enabled: true, ...rule }], { desiredCapacity: size });
  expect(offer?.action.inputs?.find((input) => input.initial === size)?.field).toBe(field);
});
