import { useCluster } from "../api/queries";
import type { Cluster } from "../api/types";
import { capital, count, list, words } from "../format";
import { Conditions, Data, Facts, Headline, Section, State, Time } from "../parts/basics";
import { type Column, Table } from "../parts/table";

type Node = NonNullable<Cluster["nodes"]>[number];

const tones = { HEALTHY: "serving", UNHEALTHY: "failing", UNKNOWN: "waiting", HEALTH_UNSPECIFIED: "resting" } as const;

const columns: Column<Node>[] = [
  { title: "Node", main: true, width: 120, cell: (n) => n.id },
  {
    title: "Health",
    main: true,
    width: 140,
    cell: (n) => <State tone={tones[n.health ?? "UNKNOWN"]} text={words(n.health)} />,
  },
  { title: "Role", width: 160, cell: (n) => list([words(n.role), !n.voter && "no vote"]) },
  { title: "HTTP address", cell: (n) => <code>{n.httpAddress}</code> },
  { title: "Version", cell: (n) => <code>{n.version}</code> },
  { title: "Lag", numeric: true, width: 120, cell: (n) => count(Number(n.lag ?? 0), "entry", "entries") },
  { title: "Last heard", numeric: true, width: 120, cell: (n) => <Time at={n.lastContact} /> },
];

function sentence({ leader, mayLose = 0 }: Cluster): string {
  if (!leader) return "The cluster has no leader";
  if (mayLose === 0) return `${leader} leads, and the cluster cannot afford to lose a node`;
  return `${leader} leads, and the cluster can afford to lose ${count(mayLose, "node")}`;
}

export function ClusterPage() {
  const cluster = useCluster();
  return (
    <>
      <Headline title="Cluster">{cluster.data && sentence(cluster.data)}</Headline>
      <Data of={cluster}>
        {({ nodes = [], conditions = [], warnings = [], ...c }) => (
          <>
            <Conditions of={[...conditions, ...nodes.flatMap((n) => n.conditions ?? [])]} />
            {warnings.map((warning) => (
              <p key={warning} className="prose">
                <span className="waiting">Warning:</span> {capital(warning)}
              </p>
            ))}
            <section>
              <Table label="Nodes" columns={columns} rows={nodes} name={(n) => n.id ?? ""} />
            </section>
            <Section title="Replicated state">
              <Facts
                of={{
                  "Cluster id": <code>{c.clusterId}</code>,
                  Term: c.term,
                  "Committed entries": c.commitIndex,
                  "State level": c.stateLevel,
                }}
              />
            </Section>
          </>
        )}
      </Data>
    </>
  );
}
