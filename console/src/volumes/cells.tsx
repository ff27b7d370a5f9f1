import { Fragment } from "react";
import type { Volume } from "../api/types";
import { words } from "../format";
import { Name, State, Time } from "../parts/basics";
import { isSaved, isUnused, type Row } from "./rows";

export function LastBackup({ of }: { of: Volume }) {
  if (of.backupTime) return <Time at={of.backupTime} />;
  if (isUnused(of)) return "not in use";
  return isSaved(of) ? "none yet" : "not backed up";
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
