import { expect, test } from "vitest";
import type { Activity, Group, Job, Refresh } from "../api/types";
import { backupWork, type Get, restoreWork, rollbackWork } from "./work";

const cluster =
  (resources: Record<string, object>): Get =>
  async <T>(path: string) =>
    (resources[path.replace(/\?.*/, "")] ?? {}) as T;
const endTime = "2026-01-02T03:04:05Z";
const verdict = (state: string, ...doubts: object[]) => ({ readiness: { state, doubts } });

test.for<[Job, string]>([
  [{ state: "RUNNING" }, "running"],
  [{ state: "SUCCEEDED", endTime }, "succeeded"],
  [{ state: "UNKNOWN", endTime }, "failed"],
  [{ state: "CANCELLED", endTime }, "failed"],
])("a backup with the job %j is %s", async ([job, state]) => {
  expect(await backupWork("data").follow({ name: "job" }, cluster({ job }))).toMatchObject({ state });
});

test.for<[Activity["status"], string, string]>([
  ["IN_PROGRESS", "READY", "running"],
  ["CANCELLED", "READY", "failed"],
  ["FAILED", "READY", "failed"],
  ["SUCCESSFUL", "WAITING", "running"],
  ["SUCCESSFUL", "", "running"],
  ["SUCCESSFUL", "FAILED", "failed"],
  ["SUCCESSFUL", "READY", "succeeded"],
])("a restore whose last part is %s, with the verdict %j, is %s", async ([status, readiness, state]) => {
  const get = cluster({
    first: { status: "SUCCESSFUL", group: "files" },
    last: { status, group: "db" },
    "files:explain": verdict("READY"),
    "db:explain": verdict(readiness),
  });
  expect(await restoreWork.follow({ activities: [{ name: "first" }, { name: "last" }] }, get)).toMatchObject({ state });
});

test("a restore that succeeds with a doubt warns of it", async () => {
  const get = cluster({
    restore: { status: "SUCCESSFUL", group: "db" },
    "db:explain": verdict("READY", { code: "PORT_CLOSED", state: "READY", reason: "it may not work" }),
  });
  expect(await restoreWork.follow({ activities: [{ name: "restore" }] }, get)).toEqual({
    state: "succeeded",
    lines: ["The data is restored.", "Warning: it may not work"],
  });
});

test("a restore waits for each group that shares the volume", async () => {
  const restore = { status: "SUCCESSFUL", group: "celery", otherGroups: ["web"] };
  const get = cluster({ restore, "celery:explain": verdict("READY"), "web:explain": verdict("WAITING") });
  expect(await restoreWork.follow({ activities: [{ name: "restore" }] }, get)).toMatchObject({ state: "running" });
});

test("a restore is limited to the newest backup of its dry run, and passes on each warning", () => {
  const time = "2026-01-02T03:04:05.250Z";
  const dryRun = {
    restores: [
      { volume: "a", backup: { time, shrank: true } },
      { volume: "b", backup: { time: endTime } },
    ],
    warnings: ["c is not restored"],
  };
  expect(restoreWork.pin?.(dryRun)).toEqual({ time });
  expect(restoreWork.describe(dryRun).warnings).toEqual([expect.stringContaining("of a shrank"), "c is not restored"]);
});

test.for<[Refresh, Group, string]>([
  [{ id: 1, state: "ROLLING_BACK" }, {}, "running"],
  [{ id: 1, state: "ROLLED_BACK", endTime }, {}, "succeeded"],
  [{ id: 1, state: "ROLLED_BACK", endTime }, { uid: "another" }, "failed"],
  [{ id: 2, state: "ROLLED_BACK", endTime }, {}, "failed"],
  [{ id: 1, state: "FAILED", endTime }, {}, "failed"],
])("the rollback of refresh 1, with %j in the group %j, is %s", async ([refresh, group, state]) => {
  const get = cluster({ web: { uid: "u", ...group, refresh }, "web:explain": verdict("READY") });
  expect(await rollbackWork.follow({ name: "web", uid: "u", refresh: { id: 1 } }, get)).toMatchObject({ state });
});
