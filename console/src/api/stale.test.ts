import { expect, test } from "vitest";
import { concerns } from "./stale";

const web = "namespaces/default/groups/web";

test.for<[string, boolean]>([
  [web, true],
  [`${web}:explain`, true],
  [`${web}/instances`, true],
  ["namespaces/-/groups", true],
  ["namespaces/-/groups/-/instances", true],
  ["namespaces/-/groups/web/events", true],
  ["namespaces/-/groups/api/events", false],
  ["namespaces/team/groups/-/events", false],
  ["hosts", true],
  [`${web}-2`, false],
  ["namespaces/team/groups/web", false],
  [`${web}/metrics:query`, false],
  [`${web}/instances/i-1:logs`, false],
  ["namespaces/default/configurations/web/versions", false],
  ["namespaces/default/volumes", false],
  ["namespaces/default/backups", false],
  ["namespaces/-/backupStatus", false],
  ["hosts:usage", false],
  ["cluster", false],
])("an event of a group concerns %s: %s", ([path, concerned]) => {
  expect(concerns({ namespace: "default", group: "web" }, path)).toBe(concerned);
});

test("an event without a group concerns all but the caller and what is only polled", () => {
  const paths = ["cluster", web, "caller", `${web}/metrics:query`];
  expect(paths.filter((path) => concerns({}, path))).toEqual(["cluster", web]);
});
