import { expect, test, vi } from "vitest";
import type { Finding } from "../api/types";
import { verdict } from "./groups";

vi.hoisted(() => vi.useFakeTimers()); // the clock of the page needs a document

const error = (group?: string): Finding => ({ severity: "ERROR", group });
const notice: Finding = { severity: "NOTICE", group: "c" };

test.for<[string, number, Finding[], string]>([
  ["No groups yet", 0, [], ""],
  ["The group is as wanted", 1, [notice], ""],
  ["All 1,000 groups are as wanted", 1000, [], ""],
  ["All 3 groups are as wanted, but the cluster needs you", 3, [error()], ""],
  ["1 group needs you", 3, [error("a"), error("a")], ""],
  ["1 group needs you", 3, [{ ...notice, kind: "QUEUE_STALLED" }], ""],
  ["At least 2 groups need you", 3, [error("a"), error("b")], "more"],
  ["2 groups need you", 3, [error("a"), error("b"), notice], "only notices follow"],
])("verdict: %s", ([sentence, groups, rows, next]) => {
  expect(verdict(groups, { rows, next })).toBe(sentence);
});
