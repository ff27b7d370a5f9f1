import { expect, test } from "vitest";
import type { Activity, Group, Job, Refresh } from "../api/types";
import { backupWork, type Get, restoreWork, rollbackWork } from "./work";

const cluster =
  (resources: Record<string, object>): Get =>
  async <T>(path: string) =>
    (resources[path] ?? {}) as T;
const endTime = "2026-01-02T03:04:05Z";
const ready: Group = { uid: "u", state: "ACTIVE", desiredCapacity: 1, counts: { inService: 1, total: 1, counted: 1 } };

test.for<[Job, string]>([
  [{ state: "RUNNING" }, "running"],
  [{ state: "SUCCEEDED", endTime }, "succeeded"],
  [{ state: "UNKNOWN", endTime }, "failed"],
  [{ state: "CANCELLED", endTime }, "failed"],
])("a backup with the job %j is %s", async ([job, state]) => {
  expect(await backupWork("data").follow({ name: "job" }, cluster({ job }))).toMatchObject({ state });
});

test.for<[Activity["status"], Group, string, string]>([
  ["IN_PROGRESS", {}, "", "running"],
  ["CANCELLED", {}, "", "failed"],
  ["FAILED", {}, "", "failed"],
  ["SUCCESSFUL", { counts: { pending: 1, counted: 1 } }, "", "running"],
  ["SUCCESSFUL", { counts: { ...ready.counts, unhealthy: 1 } }, "", "running"],
  ["SUCCESSFUL", {}, "CRASH_LOOP", "running"],
  ["SUCCESSFUL", {}, "PORT_CLOSED", "succeeded"],
  ["SUCCESSFUL", {}, "STARTING", "running"],
  ["SUCCESSFUL", {}, "UNPROVEN", "running"],
  ["SUCCESSFUL", { singleUse: true }, "STARTING", "succeeded"],
  ["SUCCESSFUL", { state: "PAUSED", counts: {} }, "SHORT", "succeeded"],
])(
  "a restore whose last part is %s, with the group %j and the doubt %j, is %s",
  async ([status, group, code, state]) => {
    const get = cluster({
      first: { status: "SUCCESSFUL", group: "files" },
      last: { status, group: "db" },
      files: ready,
      db: { ...ready, ...group },
      "db:explain": { readiness: { doubts: [{ code }] } },
    });
    expect(await restoreWork.follow({ activities: [{ name: "first" }, { name: "last" }] }, get)).toMatchObject({
      state,
    });
  },
);

test.for(["PORT_CLOSED", "EXIT_LOOP"])("a restore that succeeds with the doubt %s warns of it", async (code) => {
  const doubts = [{ code, reason: "it may not work" }];
  const get = cluster({
    restore: { status: "SUCCESSFUL", group: "db" },
    db: ready,
    "db:explain": { readiness: { doubts } },
  });
  expect(await restoreWork.follow({ activities: [{ name: "restore" }] }, get)).toEqual({
    state: "succeeded",
    lines: ["The data is restored.", "Warning: it may not work"],
  });
});

test("a restore waits for each group that shares the volume", async () => {
  const restore = { status: "SUCCESSFUL", group: "celery", otherGroups: ["web"] };
  const get = cluster({ restore, celery: ready, web: { ...ready, counts: {} } });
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
  [{ id: 1, state: "ROLLED_BACK", endTime }, { counts: {} }, "running"],
  [{ id: 1, state: "ROLLED_BACK", endTime }, { uid: "another" }, "failed"],
  [{ id: 2, state: "ROLLED_BACK", endTime }, {}, "failed"],
  [{ id: 1, state: "FAILED", endTime }, {}, "failed"],
])("the rollback of refresh 1, with %j in the group %j, is %s", async ([refresh, group, state]) => {
  const get = cluster({ web: { ...ready, ...group, refresh } });
  expect(await rollbackWork.follow({ name: "web", uid: "u", refresh: { id: 1 } }, get)).toMatchObject({ state });
});
