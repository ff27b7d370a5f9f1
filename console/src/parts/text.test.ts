import { expect, test } from "vitest";
import { partsOf } from "./text";

const shown = (sentence: string) =>
  partsOf(sentence)
    .map((part) => ("text" in part ? part.text : "[time]"))
    .join("");

test.each([
  ["BELOW_DESIRED since 2026-01-02T03:04:05Z", "Below desired since [time]"],
  ["Activity 3 (SCALE_OUT) ended FAILED at 2026-01-02T03:04:05Z.", "Activity 3 (scale out) ended failed at [time]."],
  ["TERMINATING_PROCEED: i-1 was PENDING_WAIT", "Shutting down: i-1 was waiting to join"],
  ["It holds i-1 in TERMINATING_WAIT; its step is HOOKS", "It holds i-1 waiting to leave; its step is hooks"],
  ['last output: "FAILED at 2026-01-02T03:04:05Z"', 'last output: "FAILED at 2026-01-02T03:04:05Z"'],
  ["MODE=ACTIVE and DB_PASSWORD, WARM_POOL_SHORT", "MODE=ACTIVE and DB_PASSWORD, warm pool short"],
  [
    "run `asctl x --status FAILED --at 2026-01-02T03:04:05Z` or `y`",
    "run asctl x --status FAILED --at 2026-01-02T03:04:05Z or y",
  ],
  ['output: "a `b`", and one `', 'output: "a `b`", and one `'],
  ["at 2026-13-45T99:00:00Z", "at 2026-13-45T99:00:00Z"],
])("partsOf %s", (sentence, want) => expect(shown(sentence)).toBe(want));
