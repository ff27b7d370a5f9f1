import { Link } from "wouter";
import { useList } from "../api/queries";
import type { Finding, Group } from "../api/types";
import { count, last, version } from "../format";
import { GroupImage } from "../group/image";
import { Data, Headline, Section } from "../parts/basics";
import { FindingList } from "../parts/findings";
import { Strip } from "../parts/strip";
import { type Column, Table } from "../parts/table";
import { useParams } from "../routes";
import { needsPerson } from "../states";
import { Health } from "./health";
import { LastDeploy, ServicePanel } from "./panel";
import { servicesOf } from "./services";
import { Sites } from "./sites";

const versionOf = (g: Group) => <code>{version(g.launchConfiguration)}</code>;

const columns: Column<Group>[] = [
  { title: "Service", main: true, width: 130, cell: (g) => last(g.name), summary: versionOf },
  { title: "Health", main: true, cell: (g) => <Health of={g} />, summary: (g) => <Sites of={[g]} /> },
  { title: "Serving of desired", width: 170, cell: (g) => <Strip of={g} /> },
  { title: "URLs", cell: (g) => <Sites of={[g]} /> },
  { title: "Version and image", cell: versionOf, below: (g) => <GroupImage of={g} /> },
  { title: "Last deploy", width: 160, cell: (g) => g.refresh && <LastDeploy of={g.refresh} /> },
];

function sentence(project: string, services: number, findings: Finding[]): string {
  if (services === 0) return `This namespace has no project ${project}`;
  const needy = new Set(findings.filter(needsPerson).map((f) => f.group)).size;
  const has = `${project} has ${count(services, "service")}`;
  return needy > 0 ? `${has}, and ${count(needy, "needs", "need")} you` : has;
}

export function ProjectPage({ namespace, project }: { namespace: string; project: string }) {
  const params = useParams();
  const id = encodeURIComponent(namespace);
  const groups = useList<Group>(`namespaces/${id}/groups`, servicesOf(project));
  const findings = useList<Finding>(`namespaces/${id}/findings`, { pageSize: 1000 }, 5_000);
  const services = groups.data?.rows ?? [];
  const own = findings.data?.rows.filter((f) => services.some((g) => g.name === f.group)) ?? [];
  const opened = services.find((g) => last(g.name) === params.get("service"));
  return (
    <>
      <Headline title={`Project ${project}`}>{groups.data && sentence(project, services.length, own)}</Headline>
      <Data of={findings}>{() => <FindingList of={{ rows: own, next: "" }} />}</Data>
      <Data of={groups}>
        {({ rows }) =>
          rows.length > 0 && (
            <Section title="Services" aside={<Link href={`/volumes?namespace=${id}`}>Volumes and backups</Link>}>
              <Table
                label="Services"
                columns={columns}
                rows={rows}
                name={(g) => last(g.name)}
                href={(g) => params.to({ service: last(g.name), page: undefined })}
                selected={params.get("service")}
                wraps
              />
            </Section>
          )
        }
      </Data>
      {opened && <ServicePanel key={opened.name} of={opened} />}
    </>
  );
}
