import type { Group, Rule } from "../api/types";
import { last } from "../format";
import { boundsOf } from "../states";
import { type Action, type Input, ofGroup, type Values } from "./actions";

const empty = Number.NaN;
const reason: Input = { field: "reason", label: "Reason (optional)", initial: "", flag: "--reason" };

function minutes(label: string, initial: number): Input {
  return { field: "duration", label, initial, flag: "--for", optional: true, inMinutes: true };
}

export function pauseAction(g: Group): Action {
  return ofGroup(g, "Pause", "pause", "pause", {
    effect: "Running activities finish. Nothing new starts, not even a replacement.",
    inputs: [minutes("For how many minutes (empty: until you resume it)", empty)],
  });
}

/** overrideAction opens with the given bounds. */
export function overrideAction(g: Group, minSize = empty, maxSize = empty): Action {
  return ofGroup(g, "Override", "override", "override", {
    title: `Override the bounds of ${last(g.name)} for a time`,
    inputs: [
      {
        field: "minSize",
        label: `Minimum (empty: ${g.minSize ?? 0})`,
        initial: minSize,
        flag: "--min",
        optional: true,
      },
      {
        field: "maxSize",
        label: `Maximum (empty: ${g.maxSize ?? 0})`,
        initial: maxSize,
        flag: "--max",
        optional: true,
      },
      minutes("For how many minutes", 120),
      reason,
    ],
    isComplete: (values) => !Number.isNaN(values.duration) && ![values.minSize, values.maxSize].every(Number.isNaN),
    describe,
  });
}

export function clearAction(g: Group): Action {
  const command = `group override ${last(g.name)} --clear`;
  const title = `End the override of ${last(g.name)}`;
  return ofGroup(g, "End override", "clearOverride", "", { title, command, describe });
}

function describe(changed: Group): string {
  const { min, max } = boundsOf(changed);
  return `Desired capacity will be ${changed.desiredCapacity ?? 0}, between ${min} and ${max}.`;
}

function mayUndo(rule: Rule, isLowered: boolean): boolean {
  if (!rule.enabled || rule.mode === "OBSERVE" || rule.simple || rule.step) return false;
  return isLowered || !(rule.window || rule.targetTracking?.disableScaleIn);
}

/** offerOverride offers one in place of a desired capacity that a rule would undo. */
export function offerOverride(g: Group, rules: Rule[], values: Values): { text: string; action: Action } | undefined {
  const size = Number(values.desiredCapacity);
  const isLowered = size < (g.desiredCapacity ?? 0);
  const rule = rules.find((r) => mayUndo(r, isLowered));
  if (!rule) return undefined;
  return {
    text: `Rule ${last(rule.name)} may undo this size.`,
    action: isLowered ? overrideAction(g, empty, size) : overrideAction(g, size),
  };
}
