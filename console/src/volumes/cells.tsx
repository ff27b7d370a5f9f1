import { Fragment } from "react";
import { useStore } from "../api/store";
import type { Volume } from "../api/types";
import { words } from "../format";
import { clock, Name, State, Time } from "../parts/basics";
import { isSaved, isUnused, type Row } from "./rows";

export function LastBackup({ of }: { of: Volume }) {
  if (of.backupTime) return <Time at={of.backupTime} />;
  if (isUnused(of)) return "not in use";
  return isSaved(of) ? "none yet" : "not backed up";
}

export function NextBackup({ of: { nextBackupTime } }: { of: Volume }) {
  const isDue = useStore(clock, ({ now }) => Date.parse(nextBackupTime ?? "") <= now);
  return isDue ? "due" : <Time at={nextBackupTime} />;
}

export function LastTrial({ of }: { of: Row }) {
  const { time, failure, pending } = of.trial ?? {};
  if (!time) return isSaved(of) && (pending ? "pending" : "none yet");
  return (
    <>
      <State tone={failure ? "failing" : "serving"} text={failure ? "failed" : "passed"} /> <Time at={time} />
    </>
  );
}

/** Place shows a volume's host, and why the data there is not what its groups use. */
export function Place({ of: v }: { of: Row }) {
  if (v.absence === "missing") return <State tone="failing" text="missing: no host has it" />;
  if (v.absence) return <State tone="resting" text="deleted or released" />;
  return (
    <>
      {v.provider}/{v.host} {v.unreachable && <State tone="failing" text="does not respond" />}{" "}
      {v.mark && <State tone="waiting" text={`${words(v.mark)} copy`} />}
    </>
  );
}

export function Users({ of: { groups = [] } }: { of: Volume }) {
  if (groups.length === 0) return "none";
  return groups.map((group, n) => (
    <Fragment key={group}>
      {n > 0 && ", "}
      <Name of={group} />
    </Fragment>
  ));
}
