import type { Activity, Explanation, Group, Instance, Refresh } from "./api/types";
import { words } from "./format";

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

/** groupStates returns what there is to say of a group besides the instances that serve. */
export function groupStates(g: Group): Shown[] {
  const all: Shown[] = [];
  if (g.state !== "ACTIVE") all.push({ tone: "waiting", text: words(g.state) });
  if (sleeps(g)) all.push({ tone: "resting", text: "sleeping" });
  for (const { tone, text, n } of cellsOf(g)) {
    if (tone !== "serving") all.push({ tone, text: `${n} ${text}` });
  }
  return all;
}

/** hasCapacity reports whether the group has its desired capacity in service, and healthy. */
export function hasCapacity({ counts: c = {}, desiredCapacity = 0 }: Group): boolean {
  const { inService = 0, unhealthy = 0, total = 0, counted = 0 } = c;
  const failing = Math.min(inService, Math.max(0, unhealthy - (total - inService)));
  const isSettled = !c.initial && !c.pending && !c.waiting && failing === 0;
  // Only the counted capacity has the instances' weights.
  return inService - failing >= desiredCapacity || (isSettled && counted >= desiredCapacity);
}

/** The doubts with which a group lacks capacity. */
const obstacles = [
  "SHORT",
  "MACHINE_DOWN",
  "HOST_LATE",
  "HOST_SILENT",
  "HOST_NEEDED",
  "CRASH_LOOP",
  "VOLUME_HAS_BACKUP",
  "BACKUPS_NOT_LISTED",
];

/** obstacleOf returns why a group is not ready, if it is not. */
export function obstacleOf(g: Group, { readiness }: Explanation): string | undefined {
  const doubt = readiness?.doubts?.find((d) => obstacles.includes(d.code ?? ""));
  if (!doubt && hasCapacity(g)) return undefined;
  return doubt?.reason || "it has fewer healthy instances than desired";
}

/** unfinishedStartOf returns why a group with its capacity may not work yet. Workers that exit may always be starting. */
export function unfinishedStartOf(g: Group, { readiness }: Explanation): string | undefined {
  const doubts = readiness?.doubts ?? [];
  const restarts = g.singleUse || doubts.some((d) => d.code === "EXIT_LOOP");
  const codes = ["NAMES_LATE", ...(restarts ? [] : ["STARTING", "UNPROVEN"])];
  const doubt = doubts.find((d) => codes.includes(d.code ?? ""));
  return doubt && (doubt.reason || "it has only just started");
}

/** warningsOf returns what may be wrong with a group that counts as ready. asctl's --wait warns of the same. */
export function warningsOf({ readiness }: Explanation): string[] {
  const doubts = readiness?.doubts?.filter((d) => d.code === "PORT_CLOSED" || d.code === "EXIT_LOOP") ?? [];
  return doubts.flatMap((d) => d.reason ?? []);
}
