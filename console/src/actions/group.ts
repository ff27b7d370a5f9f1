import type { Group, Rule } from "../api/types";
import { last } from "../format";
import { boundsOf } from "../states";
import { type Action, type Input, ofGroup } from "./actions";
import { clearAction, offerOverride, overrideAction, pauseAction } from "./orders";

export function groupActions(g: Group, rules: Rule[] = []): Action[] {
  const id = last(g.name);
  const { min, max } = boundsOf(g);
  const desired: Input = {
    field: "desiredCapacity",
    label: `Desired capacity (${min} to ${max})`,
    initial: g.desiredCapacity ?? 0,
  };
  const refresh: Input[] = [
    { field: "all", label: "Replace all instances, also those that are up to date", initial: false, flag: "--all" },
    { field: "fast", label: "Skip canaries and waits", initial: false, flag: "--fast" },
  ];
  return [
    ofGroup(g, "Set desired", "setDesiredCapacity", "set-desired", {
      title: `Set the desired capacity of ${id}`,
      inputs: [desired],
      offer: (values) => offerOverride(g, rules, values),
    }),
    overrideAction(g),
    ...(g.override ? [clearAction(g)] : []),
    g.state === "PAUSED"
      ? ofGroup(g, "Resume", "resume", "resume", { effect: "Changes that were held back take effect." })
      : pauseAction(g),
    ofGroup(g, "Start refresh", "refresh", "refresh", { title: `Start a refresh of ${id}`, inputs: refresh }),
  ].filter((action) => !g.hostGroup || !action.inputs?.includes(desired));
}
