// Backups, restores and rollbacks go on after their response. Each is followed to its end, as by asctl's --wait.
import type { Activity, Explanation, Group, Job, Restores } from "../api/types";
import { backupMethod, bytes, count, exactTime, last, list, version, words } from "../format";
import { readinessPath, verdictOf } from "../states";

/** Report is what the dialog says of a dry run, or of the work. */
export interface Report {
  lines: string[];
  warnings?: string[];
}

export interface Progress extends Report {
  state: "running" | "succeeded" | "failed";
  /** The full name of the resource that tells more. */
  details?: string;
}

/** Get reads the present state of a resource. */
export type Get = <T>(path: string) => Promise<T>;

/** Pinned limits a restore to the backups of its dry run. */
export interface Pinned {
  time?: string;
}

/** Work interprets the responses of an action, whose type is R. */
export interface Work<R = object> {
  describe(dryRun: R): Report;
  /** pin returns the fields that limit the request to what the dry run has found. That is then made only once. */
  pin?(dryRun: R): Pinned;
  follow(started: R, get: Get): Promise<Progress>;
}

/** served ends work whose own part is `done` since `endTime`, once its groups are ready. */
async function served(groups: string[], done: string, endTime: string | undefined, get: Get): Promise<Progress> {
  const lines = [`${done}.`];
  for (const name of groups) {
    const group = { ...(await get<Group>(name)), name };
    const explanation = await get<Explanation>(readinessPath(group, endTime ? { graceStartTime: endTime } : {}));
    const { state, doubts = [] } = explanation.readiness ?? {};
    if (state !== "READY") {
      const why = verdictOf(explanation).reason || "it has only just started";
      const line = `${done}, but group ${last(name)} is not ready: ${why}`;
      return { state: state === "FAILED" ? "failed" : "running", lines: [line], details: name };
    }
    lines.push(...doubts.flatMap((d) => (d.reason ? `Warning: ${d.reason}` : [])));
  }
  return { state: "succeeded", lines };
}

const backupEffects: Record<string, string> = {
  dump: "The group keeps running while it prints a dump.",
  files: "The files are copied while they are in use.",
  stop: "The group is down for a moment, and its other volumes are saved in the same stop.",
};

export function backupWork(volume: string, method = ""): Work<Job> {
  return {
    describe: () => ({
      lines: [list([`Saves ${volume}, with the kept volumes that lie in it.`, backupEffects[method]], " ")],
    }),
    async follow({ name = "" }, get) {
      const { state, reason, endTime } = await get<Job>(name);
      if (!endTime) return { state: "running", lines: [reason || `The job is ${words(state)}.`], details: name };
      if (state === "SUCCEEDED") return { state: "succeeded", lines: [`Volume ${volume} is backed up.`] };
      return { state: "failed", lines: [list([`The backup ended as ${words(state)}`, reason], ": ")], details: name };
    },
  };
}

export const restoreWork: Work<Restores> = {
  describe({ restores = [], warnings = [] }) {
    const lines = restores.flatMap(({ volume, host, replacedHost, backup: b = {} }) => [
      `Volume ${volume} on host ${host} gets the backup of ${exactTime(b.time)}: ${bytes(b.sizeBytes ?? 0)}, ${backupMethod(b.method)}.`,
      replacedHost
        ? `This replaces the data of ${volume} on host ${replacedHost}, which stays there until you delete it.`
        : `No host has ${volume}, so this replaces no data.`,
    ]);
    const shrunk = restores.filter((r) => r.backup?.shrank);
    return {
      lines: [...lines, `The groups that use ${list(restores.map((r) => r.volume))} stop during the restore.`],
      warnings: [
        ...shrunk.map((r) => `That backup of ${r.volume} shrank to less than half. An earlier one may have more data.`),
        ...warnings,
      ],
    };
  },
  // A newer backup may end while the person reads.
  pin({ restores = [] }) {
    const times = restores.map((r) => r.backup?.time ?? "");
    return { time: times.sort((a, b) => Date.parse(a) - Date.parse(b)).at(-1) };
  },
  async follow({ activities = [] }, get) {
    if (activities.length === 0) return { state: "failed", lines: ["There was nothing to restore."] };
    const all = await Promise.all(activities.map((a) => get<Activity>(a.name ?? "")));
    const running = all.find((a) => a.status === "IN_PROGRESS");
    if (running) return { state: "running", lines: [running.message || "The restore runs."], details: running.name };
    const notes = all.flatMap((a) => a.notes ?? []);
    const failed = all.filter((a) => a.status !== "SUCCESSFUL");
    if (failed.length > 0) {
      const lines = failed.map((a) => list([`The restore ended as ${words(a.status)}`, a.message], ": "));
      return { state: "failed", lines: [...lines, ...notes], details: failed[0]?.name };
    }
    const groups = all.flatMap((a) => [a.group ?? "", ...(a.otherGroups ?? [])]);
    const progress = await served(groups, "The data is restored", all.at(-1)?.endTime, get);
    return { ...progress, lines: [...progress.lines, ...notes] };
  },
};

export const rollbackWork: Work<Group> = {
  describe: ({ refresh = {} }) => ({
    lines: [
      `Takes refresh ${refresh.id} back: the instances of ${version(refresh.target)} are replaced by ${version(refresh.source)}.`,
      "A rollback undoes no migration. Undo the change in your files too, or a later apply may deploy it again.",
    ],
  }),
  async follow({ name = "", uid, refresh: started }, get) {
    const group = await get<Group>(name);
    const failure = (line: string): Progress => ({ state: "failed", lines: [line], details: name });
    if (group.uid !== uid || !group.refresh) return failure("The group was deleted.");
    const { id, state, source, target, message, remaining = 0, skipped = 0, endTime } = group.refresh;
    if (id !== started?.id) return failure(`Refresh ${id} to ${version(target)} has superseded the rollback.`);
    if (!endTime) {
      return {
        state: "running",
        lines: [list([`${count(remaining, "instance")} to replace`, message], "; ")],
        details: name,
      };
    }
    if (state !== "ROLLED_BACK") return failure(list([`The rollback ended as ${words(state)}`, message], ": "));
    const result = skipped > 0 ? "only launches new instances from" : "is back at";
    const progress = await served([name], `Group ${last(name)} ${result} ${version(source)}`, endTime, get);
    const kept = `${count(skipped, "instance was", "instances were")} not replaced: protected, on standby or attached.`;
    return { ...progress, warnings: skipped > 0 ? [kept] : [] };
  },
};
