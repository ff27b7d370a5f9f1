import { useList } from "../api/queries";
import type { Group } from "../api/types";
import { count, last, list } from "../format";
import { troublesOf, useTroubles } from "../group/troubles";
import { Command, Data, Headline, States } from "../parts/basics";
import { type Column, Pager, Table } from "../parts/table";
import { scopeOf, useParams } from "../routes";
import { hasCapacity } from "../states";
import { projectOf, projectPageOf, servicesOf } from "./services";
import { Sites } from "./sites";

type Project = [first: Group, ...others: Group[]];

function projectsOf(groups: Group[]): Project[] {
  const byPage = new Map<string, Project>();
  for (const group of groups) {
    const others = byPage.get(projectPageOf(group));
    if (others) others.push(group);
    else byPage.set(projectPageOf(group), [group]);
  }
  return [...byPage.values()];
}

const namesOf = (groups: Group[]) => list(groups.map((g) => last(g.name)));
const namespaceOf = ([first]: Project) => scopeOf(first.name).namespace;

function Problems({ of: project }: { of: Project }) {
  const findings = useTroubles().data;
  const short = namesOf(project.filter((g) => !hasCapacity(g)));
  const troubles = project.flatMap((g) =>
    troublesOf(g, findings).map((t) => ({ ...t, text: `${t.text}: ${last(g.name)}` })),
  );
  return <States all={short ? [{ tone: "waiting", text: `below desired: ${short}` }, ...troubles] : troubles} />;
}

const columns: Column<Project>[] = [
  {
    title: "Project",
    main: true,
    width: 200,
    cell: ([first]) => projectOf(first),
    summary: (p) => `in ${namespaceOf(p)}`,
  },
  { title: "Namespace", width: 200, cell: namespaceOf },
  { title: "Services", main: true, cell: namesOf, below: (p) => <Problems of={p} />, summary: (p) => <Sites of={p} /> },
  { title: "URLs", cell: (p) => <Sites of={p} /> },
];

export function ProjectsPage() {
  const params = useParams();
  const path = `namespaces/${encodeURIComponent(params.get("namespace") || "-")}/groups`;
  const groups = useList<Group>(path, { ...servicesOf(), pageToken: params.get("page") });
  const projects = projectsOf(groups.data?.rows ?? []);
  const sentence = projects.length > 0 ? count(projects.length, "Compose project") : "No Compose projects yet";
  return (
    <>
      <Headline title="Projects">{groups.data && sentence}</Headline>
      <Data of={groups}>
        {(page) =>
          projects.length === 0 ? (
            <Command>asctl apply -f compose.yaml</Command>
          ) : (
            <section>
              <Table
                label="Projects"
                columns={columns}
                rows={projects}
                name={([first]) => projectPageOf(first)}
                href={([first]) => projectPageOf(first)}
                wraps
              />
              <Pager of={page} />
            </section>
          )
        }
      </Data>
    </>
  );
}
