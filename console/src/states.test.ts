import { expect, test } from "vitest";
import type { Explanation } from "./api/types";
import { readinessPath, verdictOf } from "./states";

const short = { code: "SHORT", state: "WAITING", reason: "1 of 3 serves" } as const;

test.for<[Explanation["readiness"], string, string]>([
  [{ state: "WAITING", doubts: [short] }, "joining", "1 of 3 serves"],
  [{ state: "WAITING", doubts: [short, { ...short, code: "LAUNCH_WAITS", reason: "a host" }] }, "joining", "a host"],
  [{ state: "WAITING", doubts: [short, { ...short, code: "LAUNCH_FAILED", reason: "again" }] }, "waiting", "again"],
  [{ state: "WAITING", doubts: [short, { code: "STALLED", state: "WAITING" }] }, "waiting", "1 of 3 serves"],
  [{ state: "READY", doubts: [{ code: "GROWING", state: "READY", reason: "3 of 8" }] }, "serving", "3 of 8"],
  [
    { state: "FAILED", doubts: [short, { code: "LAUNCH_FAILED", state: "FAILED", reason: "no image" }] },
    "failing",
    "no image",
  ],
  [{ doubts: [] }, "resting", "earlier release"],
])("the verdict %j is shown as %s", ([readiness, tone, reason]) => {
  expect(verdictOf({ readiness })).toMatchObject({ tone, reason: expect.stringContaining(reason) });
});

test("a single-use group is not asked for a completed start", () => {
  expect(readinessPath({ name: "ci", singleUse: true }, { applied: "true" })).toBe(
    "ci:explain?demand=CAPACITY&applied=true",
  );
});
