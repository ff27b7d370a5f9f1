import { Link } from "wouter";
import type { Group, Job } from "../api/types";
import { last, words } from "../format";
import { Headline, Time } from "../parts/basics";
import { Panel } from "../parts/panel";
import type { Column } from "../parts/table";
import { useParams } from "../routes";
import { Log } from "./instance";
import { Children } from "./triggers";

export function Jobs({ group }: { group: Group }) {
  const { get, to } = useParams();
  const columns: Column<Job>[] = [
    { title: "Job", main: true, width: 190, cell: (j) => <Link href={to({ job: last(j.name) })}>{last(j.name)}</Link> },
    {
      title: "State",
      main: true,
      width: 110,
      cell: (j) => <span className={j.state === "FAILED" ? "failing" : undefined}>{words(j.state)}</span>,
      summary: (j) => (
        <>
          <code>{j.command?.join(" ")}</code>, <Time at={j.createTime} />
        </>
      ),
    },
    { title: "Exit code", numeric: true, width: 90, cell: (j) => j.exitCode },
    { title: "Created", numeric: true, width: 100, cell: (j) => <Time at={j.createTime} /> },
    { title: "Command", cell: (j) => <code>{j.command?.join(" ")}</code> },
    { title: "Reason", cell: (j) => j.reason },
  ];
  return (
    <>
      <Headline title={`Jobs of ${last(group.name)}`}>Commands that run once in {last(group.name)}</Headline>
      <Children title="Jobs" path={`${group.name}/jobs`} columns={columns} />
      {get("job") && (
        <Panel key={get("job")} parameter="job" title={`Output of ${get("job")}`}>
          <Log name={`${group.name}/jobs/${encodeURIComponent(get("job"))}`} />
        </Panel>
      )}
    </>
  );
}
