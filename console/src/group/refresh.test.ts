import { expect, test, vi } from "vitest";
import { progressOf, trackOf } from "./refresh";

vi.hoisted(() => vi.useFakeTimers()); // the clock of the page needs a document

test.for([
  ["CANARY", 0, "Canary"],
  ["REPLACING", 1, "20 %"],
  ["CHECKPOINT", 2, "20 %"],
  ["REPLACING", 3, "50 %"],
  ["CHECKPOINT", 5, "50 %"],
  ["REPLACING", 6, "100 %"],
  ["BAKING", 10, "Bake"],
] as const)("trackOf puts %s with %i of 10 replaced at %s", ([state, replaced, stage]) => {
  const { stages, at = -1 } = trackOf({ state, replaced, remaining: 10 - replaced }, [20, 50]);
  expect(stages[at]).toBe(stage);
});

test("trackOf has all stages behind a success, and no place for a rollback", () => {
  expect(trackOf({ state: "SUCCESSFUL" }, [])).toEqual({ stages: ["Canary", "100 %", "Bake"], at: 3 });
  expect(trackOf({ state: "ROLLING_BACK" }, []).at).toBeUndefined();
});

test("progressOf counts nothing if a rollback has only withdrawn canaries", () => {
  const rollback = { state: "ROLLED_BACK", source: { name: "web", version: 1 } } as const;
  expect(progressOf(rollback)).toBe("the group launches web@1");
  expect(progressOf({ ...rollback, replaced: 2 })).toBe("2 of 2 instances back at web@1");
});
