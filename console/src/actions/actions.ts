import { repositoryTimeout } from "../api/request";
import type { Group, Host, Instance, Permission, Rule } from "../api/types";
import { last, list, version } from "../format";
import { scopeOf } from "../routes";
import { backupWork, type Get, type Pinned, restoreWork, rollbackWork, type Work } from "./work";

/** Input is what the dialog asks for: a number, a text, or a flag. */
export interface Input {
  field: string;
  label: string;
  initial: Value;
  /** The flag of asctl. Without one, the value is an argument. */
  flag?: string;
  /** A number that may stay as it is, or be empty. */
  optional?: boolean;
  /** The number is a duration in minutes. */
  inMinutes?: boolean;
}

/** Action is a change, with all that its dialog needs. */
export interface Action {
  label: string;
  title: string;
  /** Below /v1. */
  path: string;
  body?: object;
  inputs?: Input[];
  permission: Permission;
  /** The full name that the permission is needed for. */
  resource: string;
  /** The arguments of asctl, without those of the inputs. */
  command: string;
  /** What happens, for a change whose response does not tell. */
  effect?: string;
  /** describe tells what happens, from the group that the dry run returns. */
  describe?(changed: Group): string;
  /** isComplete tells whether enough of the optional inputs are filled in. */
  isComplete?(values: Values): boolean;
  /** offer returns an action that may suit the person better, and why. */
  offer?(values: Values): { text: string; action: Action } | undefined;
  /** check throws if the request would no longer act on what the person has chosen. */
  check?(get: Get): Promise<void>;
  /** Set if the dialog follows the change to its end. */
  work?: Work;
  /** For the response, in milliseconds. */
  timeout?: number;
}

export type Value = number | boolean | string;
export type Values = Record<string, Value>;

const highestNumber = 1_000_000;

const isEmpty = (value?: Value) => value === undefined || value === "" || Number.isNaN(value);

/** bodyOf returns the request, without the inputs that are empty. */
export function bodyOf({ body, inputs = [] }: Action, values: Values): object {
  const given = inputs.filter(({ field }) => !isEmpty(values[field]));
  const fields = given.map(({ field, inMinutes }) => [
    field,
    inMinutes ? `${Number(values[field]) * 60}s` : values[field],
  ]);
  return { ...body, ...Object.fromEntries(fields) };
}

function argumentOf({ flag, inMinutes }: Input, value?: Value): string | false {
  if (value === false || isEmpty(value)) return false;
  if (!flag || value === true) return flag ?? String(value);
  if (typeof value === "string") return `${flag} '${value.replaceAll("'", "'\\''")}'`;
  return `${flag} ${value}${inMinutes ? "m" : ""}`;
}

export function commandOf({ command, inputs = [], resource }: Action, values: Values): string {
  const { namespace } = scopeOf(resource);
  const more = inputs.map((input) => argumentOf(input, values[input.field]));
  return list(["asctl", command, ...more, namespace && namespace !== "default" && `-n ${namespace}`], " ");
}

/** repeatFlags make the command the same request as one that was sent, so that the change is made at most once. */
export function repeatFlags(requestId: string, { time }: Pinned = {}): string {
  // To ask its question, asctl would use the id for a dry run.
  return list([time && `--at ${time}`, `--request-id ${requestId} --yes`], " ");
}

/** mistakeIn names the first number that the API would not read. */
export function mistakeIn({ inputs = [] }: Action, values: Values): string | undefined {
  const isWrong = (value?: Value) =>
    typeof value === "number" && !isEmpty(value) && !(Number.isInteger(value) && value >= 0 && value <= highestNumber);
  const wrong = inputs.find(({ field }) => isWrong(values[field]));
  return wrong && `${values[wrong.field]} is not a whole number from 0 to ${highestNumber.toLocaleString("en")}.`;
}

const fieldWords: Record<string, string> = {
  desired_capacity: "desired capacity",
  min_size: "the minimum",
  max_size: "the maximum",
};

/** inWords replaces the API's names of fields by those that the dialog has for them. */
export function inWords(message: string): string {
  return message.replace(/\b[a-z]+_[a-z]+\b/g, (name) => fieldWords[name] ?? name);
}

type Rest = Partial<Action>;

export function ofGroup({ name = "" }: Group, label: string, verb: string, command: string, rest: Rest): Action {
  const title = `${label} ${last(name)}`;
  return {
    label,
    title,
    path: `${name}:${verb}`,
    permission: "OPERATE",
    resource: name,
    command: `group ${command} ${last(name)}`,
    ...rest,
  };
}

/** ofRefresh is an action on the group's present refresh. The API applies it to whichever is the newest. */
function ofRefresh(g: Group, label: string, verb: string, command: string, rest: Rest): Action {
  const check = async (get: Get) => {
    const { refresh } = await get<Group>(g.name ?? "");
    if (!refresh || refresh.id === g.refresh?.id) return;
    const newer = `Refresh ${refresh.id} to ${version(refresh.target)}`;
    throw new Error(
      `${newer} has begun since you chose refresh ${g.refresh?.id}. Close this dialog, and choose again.`,
    );
  };
  return ofGroup(g, label, verb, command, { check, ...rest });
}

export function refreshActions(g: Group): Action[] {
  const { endTime, waitEndTime } = g.refresh ?? {};
  const of = `the refresh of ${last(g.name)}`;
  const all = [
    !endTime &&
      waitEndTime &&
      ofRefresh(g, "Continue", "continueRefresh", "continue-refresh", {
        title: `Continue ${of}`,
        effect: "The present wait ends.",
      }),
    !endTime &&
      ofRefresh(g, "Cancel refresh", "cancelRefresh", "cancel-refresh", {
        title: `Cancel ${of}`,
        effect: "Its canaries leave, and all other instances stay.",
      }),
    ...rollbackActions(g),
  ];
  return all.filter((action) => typeof action === "object");
}

/** rollbackActions has the rollback of the group's newest refresh, if there is one to take back. */
export function rollbackActions(g: Group): Action[] {
  const isTakenBack = g.refresh?.state === "ROLLING_BACK" || g.refresh?.state === "ROLLED_BACK";
  if (!g.refresh || isTakenBack) return [];
  const command = `group rollback ${last(g.name)} --wait`;
  return [ofRefresh(g, "Roll back", "rollback", "rollback", { command, work: rollbackWork })];
}

export function backUpAction(namespace: string, volume: string, method?: string): Action {
  const name = `namespaces/${namespace}/volumes/${volume}`;
  const label = "Accept its size, however small, so that old backups are removed again";
  return {
    label: "Back up now",
    title: `Back up ${volume}`,
    path: `${name}:backUp`,
    inputs: [{ field: "accept", label, initial: false, flag: "--accept" }],
    permission: "EDIT",
    resource: name,
    command: `volume backup ${volume}`,
    work: backupWork(volume, method),
    timeout: repositoryTimeout,
  };
}

/** restoreAction restores the backup of a time, or the newest one. */
export function restoreAction(namespace: string, volume: string, time?: string, fromCluster?: string): Action {
  const flags = [time && `--at ${time}`, fromCluster && `--from-cluster ${fromCluster}`, "--wait"];
  return {
    label: time ? "Restore" : "Restore the newest",
    title: `Restore ${volume}`,
    path: `namespaces/${namespace}/volumes:restore`,
    body: { volume, time, fromCluster },
    permission: "EDIT",
    resource: `namespaces/${namespace}`,
    command: list(["volume restore", volume, ...flags], " "),
    work: restoreWork,
    timeout: repositoryTimeout,
  };
}

export function executeAction({ name = "" }: Rule): Action {
  const command = `rule execute ${scopeOf(name).group}/${last(name)}`;
  return {
    label: "Execute",
    title: `Execute rule ${last(name)}`,
    path: `${name}:execute`,
    permission: "EXECUTE",
    resource: name,
    command,
  };
}

const decrement: Input = {
  field: "decrementDesired",
  label: "Lower desired capacity, and launch no replacement",
  initial: false,
  flag: "--decrement",
};

export function instanceActions({ name = "", state, protected: isProtected }: Instance): Action[] {
  const id = last(name);
  const group = name.slice(0, name.indexOf("/instances/"));
  const action = (label: string, verb: string, command: string, rest: Rest = {}): Action => ({
    label,
    title: `${label}: ${id}`,
    path: `${group}/instances:${verb}`,
    permission: "OPERATE",
    resource: group,
    command: `instance ${command} ${last(group)}/${id}`,
    ...rest,
    body: { instances: [id], ...rest.body },
  });
  if (/^(TERMINAT|DETACH)/.test(state ?? "")) return [];
  const protection: Rest = {
    permission: "REPORT_INSTANCE",
    body: { protected: !isProtected },
    effect: isProtected
      ? "A scale-in may choose it again."
      : "No scale-in chooses it. It is still replaced if it fails.",
  };
  const all = [
    action("Remove", "remove", "remove", { inputs: [decrement] }),
    isProtected
      ? action("Unprotect", "setProtection", "unprotect", protection)
      : action("Protect", "setProtection", "protect", protection),
  ];
  if (state === "IN_SERVICE")
    all.push(action("Enter standby", "enterStandby", "enter-standby", { inputs: [decrement] }));
  if (state === "STANDBY") all.push(action("Exit standby", "exitStandby", "exit-standby"));
  return all;
}

export function hookActions({ name = "", state }: Instance, hook: string): Action[] {
  const group = name.slice(0, name.indexOf("/instances/"));
  const launch = state === "PENDING_WAIT";
  const effects = {
    CONTINUE: "The instance goes on when all of its hooks have ended.",
    ABANDON: launch ? "The instance is removed and replaced." : "The instance leaves without waiting for other hooks.",
  };
  return Object.entries(effects).map(([result, effect]) => ({
    label: result === "CONTINUE" ? "Continue" : "Abandon",
    title: `Complete hook ${last(hook)} of ${last(name)}`,
    path: `${group}/lifecycleActions:complete`,
    body: { instance: last(name), hook: last(hook), result },
    permission: "REPORT_INSTANCE",
    resource: group,
    command: `hook complete ${last(group)} --instance ${last(name)} --hook ${last(hook)} --result ${result}`,
    effect,
  }));
}

export function hostActions({ name = "", drain, state, schedulable, bought }: Host): Action[] {
  const id = name.slice("hosts/".length);
  const action = (label: string, verb: string, command: string, effect: string, inputs?: Input[]): Action => {
    const path = `${name.split("/").map(encodeURIComponent).join("/")}:${verb}`;
    return {
      label,
      title: `${label}: ${id}`,
      path,
      permission: bought ? "ADMINISTER" : "OPERATE",
      resource: name,
      command: `host ${command} ${id}`,
      effect,
      inputs,
    };
  };
  const force: Input = {
    field: "force",
    label: "Also move protected instances, and those of paused groups",
    initial: false,
    flag: "--force",
  };
  const cordon = action("Cordon", "cordon", "cordon", "The host takes no new instances. Those that are there stay.");
  const uncordon = action("Uncordon", "uncordon", "uncordon", "The host takes new instances again, and a drain ends.");
  return [
    // A host that does not respond is not schedulable, whether it is cordoned or not.
    ...(state !== "READY" ? [cordon, uncordon] : [schedulable ? cordon : uncordon]),
    drain
      ? action("Cancel drain", "cancelDrain", "cancel-drain", "No further instances leave. The host stays cordoned.")
      : action("Drain", "drain", "drain", "The host is cordoned, and its instances are replaced on other hosts.", [
          force,
        ]),
  ];
}
