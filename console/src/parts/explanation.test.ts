import { expect, test } from "vitest";
import { piecesOf } from "./explanation";

const group = "namespaces/default/groups/web";
const activity = { kind: "activity", name: `${group}/activities/3` };
const linked = { text: "Activity 3", href: "/default/groups/web/activities?activity=3" };

test("piecesOf links a resource where the text names it, and not a number that looks like it", () => {
  expect(piecesOf({ text: "3 left. Activity 31 waits. Activity 3 failed.", links: [activity] })).toEqual([
    { text: "3 left. Activity 31 waits. " },
    linked,
    { text: " failed." },
  ]);
});

test("piecesOf appends a resource that the text lacks, once", () => {
  expect(piecesOf({ text: "It failed.", links: [activity, activity] })).toEqual([
    { text: "It failed." },
    { text: " See " },
    { ...linked, text: "activity 3" },
    { text: "." },
  ]);
});

test("piecesOf links neither the group itself nor what has no page", () => {
  const links = [
    { kind: "group", name: group },
    { kind: "configuration", name: "namespaces/default/configurations/web" },
  ];
  expect(piecesOf({ text: "web is fine.", links })).toEqual([{ text: "web is fine." }]);
});

test("piecesOf puts no link into a command", () => {
  const text = "Run `asctl instance logs web/i-1`.";
  const links = [{ kind: "instance", name: "namespaces/default/groups/web/instances/i-1" }];
  expect(piecesOf({ text, links })[0]).toEqual({ text });
});
