import { expect, test } from "vitest";
import { inTurn } from "./turns";

test("two reads run at a time, also after one has failed or was cancelled", async () => {
  const started: number[] = [];
  let running = 0;
  let most = 0;
  const read = async (n: number) => {
    started.push(n);
    most = Math.max(most, ++running);
    await new Promise((resolve) => setTimeout(resolve));
    running--;
    if (n === 1) throw new Error("failed");
  };
  const signalOf = (n: number) => (n === 3 ? AbortSignal.abort() : new AbortController().signal);
  const results = await Promise.allSettled([0, 1, 2, 3, 4, 5].map((n) => inTurn(signalOf(n), () => read(n))));
  expect(results.flatMap((result, n) => (result.status === "rejected" ? [n] : []))).toEqual([1, 3]);
  expect(started).toEqual([0, 1, 2, 4, 5]);
  expect(most).toBe(2);
});
