import { Link } from "wouter";
import { useList } from "../api/queries";
import type { Group, Hook, Job } from "../api/types";
import { last, words } from "../format";
import { Data, Headline, Time } from "../parts/basics";
import { Panel } from "../parts/panel";
import type { Column } from "../parts/table";
import { scopeOf, useParams } from "../routes";
import { Log } from "./instance";
import { Children } from "./triggers";

function originOf(j: Job): string | undefined {
  if (j.hook) return `hook ${j.hook} of ${j.hookInstance}`;
  if (j.scheduledTask) return `schedule ${last(j.scheduledTask)}`;
  if (j.preDeploy) return "a deploy";
  return j.backup ? "a backup" : j.principal;
}

function OutputLink({ of: { name } }: { of: Job }) {
  return <Link href={useParams().to({ job: last(name), in: scopeOf(name).group })}>{last(name)}</Link>;
}

const columns: Column<Job>[] = [
  { title: "Job", main: true, width: 190, cell: (j) => <OutputLink of={j} />, summary: originOf },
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
  { title: "Started by", cell: originOf },
  { title: "Command", cell: (j) => <code>{j.command?.join(" ")}</code> },
  { title: "Reason", cell: (j) => j.reason },
];

/** jobsIn returns the path of the jobs of a group in the same namespace as another. */
const jobsIn = (id: string, beside?: string) =>
  `namespaces/${scopeOf(beside).namespace}/groups/${encodeURIComponent(id)}/jobs`;

function Output({ group }: { group?: string }) {
  const { get } = useParams();
  if (!get("job")) return null;
  return (
    <Panel key={get("job")} parameter="job" title={`Output of ${get("job")}`}>
      <Log name={`${jobsIn(get("in") || last(group), group)}/${encodeURIComponent(get("job"))}`} />
    </Panel>
  );
}

export function Jobs({ group }: { group: Group }) {
  return (
    <>
      <Headline title={`Jobs of ${last(group.name)}`}>Commands that run once in {last(group.name)}</Headline>
      <Children title="Jobs" path={`${group.name}/jobs`} columns={columns} />
      <Output group={group.name} />
    </>
  );
}

/** HookJobs shows the newest jobs of a group's hooks, from each group in which they run. */
export function HookJobs({ group }: { group: string }) {
  const hooks = useList<Hook>(`${group}/lifecycleHooks`);
  const own = last(group);
  const runners = new Set(hooks.data?.rows.filter((hook) => hook.job).map((hook) => last(hook.jobGroup) || own));
  return (
    <>
      <Data of={hooks}>
        {() =>
          [...runners].map((id) => (
            <Children
              key={id}
              title={id === own ? "Last jobs of hooks" : `Last jobs of hooks in group ${id}`}
              path={jobsIn(id, group)}
              params={{ filter: `hook_group = "${own}"`, pageSize: 20 }}
              columns={columns}
            />
          ))
        }
      </Data>
      <Output group={group} />
    </>
  );
}
