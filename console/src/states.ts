import type { Activity, Explanation, Finding, Group, Instance, Refresh } from "./api/types";
import { exactTime, list, words } from "./format";

/** Tone is a colour. Each means a state, and stands beside a word. */
export type Tone = "serving" | "joining" | "waiting" | "failing" | "resting";

export interface Shown {
  tone: Tone;
  text: string;
}

const instanceTones: Partial<Record<NonNullable<Instance["state"]>, Tone>> = {
  INITIAL: "joining",
  PENDING: "joining",
  PENDING_PROCEED: "joining",
  PENDING_WAIT: "waiting",
  TERMINATING_WAIT: "waiting",
  IN_SERVICE: "serving",
};

export function toneOfState(state: Instance["state"]): Tone {
  return (state && instanceTones[state]) ?? "resting";
}

export function instanceState(i: Instance): Shown {
  if (i.health === "UNHEALTHY" && i.state === "IN_SERVICE") return { tone: "failing", text: "unhealthy" };
  return { tone: i.pool === "WARM" ? "resting" : toneOfState(i.state), text: words(i.state) };
}

export function activityState({ status }: Pick<Activity, "status">): Shown {
  const tones: Record<string, Tone> = {
    IN_PROGRESS: "joining",
    SUCCESSFUL: "serving",
    PARTIAL: "waiting",
    FAILED: "failing",
  };
  return { tone: tones[status ?? ""] ?? "resting", text: words(status) };
}

export function refreshState({ state }: Refresh): Shown {
  const tones: Record<string, Tone> = {
    SUCCESSFUL: "serving",
    CHECKPOINT: "waiting",
    ROLLING_BACK: "failing",
    ROLLED_BACK: "failing",
    FAILED: "failing",
    CANCELLED: "resting",
  };
  return { tone: tones[state ?? ""] ?? "joining", text: words(state) };
}

export function sleeps(g: Group): boolean {
  return Number.parseFloat(g.scaleToZero?.idleTime ?? "0") > 0 && !g.desiredCapacity;
}

/** cellsOf returns the instances of a group by state, in the order of its capacity strip. */
export function cellsOf({ counts: c = {} }: Group): (Shown & { n: number })[] {
  // The counts do not say which state the unhealthy instances are in. Those that leave are the likeliest.
  const leaving = c.terminating ?? 0;
  const failing = Math.min(c.inService ?? 0, Math.max(0, (c.unhealthy ?? 0) - leaving));
  const cells: (Shown & { n: number })[] = [
    { tone: "serving", text: "serving", n: (c.inService ?? 0) - failing },
    { tone: "failing", text: "unhealthy", n: failing },
    { tone: "joining", text: "joining", n: (c.initial ?? 0) + (c.pending ?? 0) },
    { tone: "waiting", text: "waiting", n: c.waiting ?? 0 },
    { tone: "resting", text: "leaving", n: leaving },
    { tone: "resting", text: "on standby", n: c.standby ?? 0 },
    { tone: "resting", text: "warm", n: (c.warmed ?? 0) + (c.warming ?? 0) },
  ];
  return cells.filter((cell) => cell.n > 0);
}

/** boundsOf returns the bounds that hold now. */
export function boundsOf(g: Group): { min: number; max: number } {
  const { minSize = 0, maxSize = 0 } = g.override ?? g;
  return { min: minSize, max: maxSize };
}

function describeOrder({ principal, endTime, reason }: NonNullable<Group["timedPause"]>): string {
  return list([principal && `by ${principal}`, `until ${exactTime(endTime)}`, reason && `(${reason})`], " ");
}

/** groupStates returns what there is to say of a group besides the instances that serve. */
export function groupStates(g: Group): Shown[] {
  const all: Shown[] = [];
  const pause = g.timedPause && describeOrder(g.timedPause);
  if (g.state !== "ACTIVE") all.push({ tone: "waiting", text: list([words(g.state), pause], " ") });
  if (g.override?.order) all.push({ tone: "waiting", text: `overridden ${describeOrder(g.override.order)}` });
  if (sleeps(g)) all.push({ tone: "resting", text: "sleeping" });
  for (const { tone, text, n } of cellsOf(g)) {
    if (tone !== "serving") all.push({ tone, text: `${n} ${text}` });
  }
  return all;
}

/** needsPerson is false for notices, except for a queue that stands: AS cannot tell whether its tasks are only delayed. */
export function needsPerson({ severity, kind }: Finding): boolean {
  return severity !== "NOTICE" || kind === "QUEUE_STALLED";
}

/** hasCapacity reports whether the group has its desired capacity in service, and healthy. */
export function hasCapacity({ counts: c = {}, desiredCapacity = 0 }: Group): boolean {
  const { inService = 0, unhealthy = 0, total = 0, counted = 0 } = c;
  const failing = Math.min(inService, Math.max(0, unhealthy - (total - inService)));
  const isSettled = !c.initial && !c.pending && !c.waiting && failing === 0;
  // Only the counted capacity has the instances' weights.
  return inService - failing >= desiredCapacity || (isSettled && counted >= desiredCapacity);
}

/** readinessPath asks for the server's verdict on a group. Single-use instances may always be starting. */
export function readinessPath(g: Group, params: Record<string, string>): string {
  return `${g.name}:explain?${new URLSearchParams({ demand: g.singleUse ? "CAPACITY" : "NAMES", ...params })}`;
}

/** Words for the doubts that say more than their verdict. */
const doubtWords: Record<string, string> = {
  DEPLOYING: "deploying",
  PRE_DEPLOY: "waits for its job",
  PRE_DEPLOY_FAILED: "job failed",
  ROLLED_BACK: "rolled back",
  UNANSWERED: "no answer",
};

/** The doubts of a group that scales out or deploys as it should. A failing launch has a second doubt beside SHORT. */
const ordinaryDoubts = ["SHORT", "LAUNCH_WAITS", "STARTING", "UNPROVEN", "UNANSWERED", "DEPLOYING", "PRE_DEPLOY"];

/** verdictOf shows the server's verdict, with the reason for it. A ready group's reason is a warning. */
export function verdictOf({ readiness: { state, doubts = [] } = {} }: Explanation): Shown & { reason?: string } {
  const causes = doubts.filter((d) => d.state === state);
  const { code = "", reason } = causes.find((d) => d.reason && d.code !== "SHORT") ?? causes[0] ?? {};
  if (state === "FAILED") return { tone: "failing", text: doubtWords[code] ?? "failed", reason };
  if (state === "WAITING") {
    const trouble = causes.find((d) => !ordinaryDoubts.includes(d.code ?? ""));
    if (trouble) return { tone: "waiting", text: "not ready", reason: trouble.reason || reason };
    return { tone: "joining", text: doubtWords[code] ?? "starting", reason };
  }
  if (state === "READY") return { tone: "serving", text: "healthy", reason };
  return { tone: "resting", text: "unknown", reason: "the leader runs an earlier release, which gives no verdict" };
}
