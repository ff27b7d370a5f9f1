import { rollbackActions } from "../actions/actions";
import { Buttons } from "../actions/dialog";
import { useList } from "../api/queries";
import type { Configuration, Group, Refresh } from "../api/types";
import { last, list, version } from "../format";
import { Command, Data, Facts, Name, Section, State, Time } from "../parts/basics";
import { Panel } from "../parts/panel";
import { type Column, Pager, Table } from "../parts/table";
import { Text } from "../parts/text";
import { scopeOf, useParams } from "../routes";
import { refreshState } from "../states";
import { Health } from "./health";
import { Sites } from "./sites";

export function LastDeploy({ of }: { of: Refresh }) {
  return (
    <>
      <State {...refreshState(of)} /> <Time at={of.endTime} />
    </>
  );
}

export function ServicePanel({ of: g }: { of: Group }) {
  const { refresh: r } = g;
  return (
    <Panel parameter="service" title={`Service ${last(g.name)}`}>
      <Facts
        of={{
          Health: <Health of={g} />,
          URLs: Boolean(g.balancers?.length) && <Sites of={[g]} />,
          Group: <Name of={g.name} />,
          "Last deploy": r && (
            <>
              {version(r.source)} to {version(r.target)}: <LastDeploy of={r} />
              <div className="below">
                <Text>{r.message}</Text>
              </div>
            </>
          ),
        }}
      />
      <Buttons of={rollbackActions(g)} />
      {g.configuration?.name && <Versions key={r?.id} of={g} />}
    </Panel>
  );
}

/** roleOf says what a version is to the group. */
function roleOf({ launchConfiguration, refresh }: Group, v: Configuration): string {
  const is = (other?: { name?: string; version?: number }) => version(other) === version(v);
  if (is(launchConfiguration)) return "current";
  if (refresh && is(refresh.target)) return refreshState(refresh).text;
  return is(refresh?.source) ? "before the last deploy" : "";
}

function Versions({ of: g }: { of: Group }) {
  const { namespace } = scopeOf(g.name);
  const id = last(g.configuration?.name);
  const params = { pageSize: 20, pageToken: useParams().get("page") };
  const versions = useList<Configuration>(`namespaces/${namespace}/configurations/${id}/versions`, params);
  const columns: Column<Configuration>[] = [
    { title: "Version", main: true, width: 150, cell: (v) => <code>{version(v)}</code>, below: (v) => roleOf(g, v) },
    { title: "Image", main: true, cell: (v) => <code>{v.image}</code>, below: (v) => <Time at={v.updateTime} /> },
  ];
  const command = [
    `asctl group update ${last(g.name)} --configuration ${id}@VERSION`,
    namespace !== "default" && `-n ${namespace}`,
  ];
  return (
    <Section title="Versions">
      <Data of={versions}>
        {(page) => (
          <>
            <Table label="Versions" columns={columns} rows={page.rows} name={version} wraps />
            <Pager of={page} />
          </>
        )}
      </Data>
      <p className="empty">
        A rollback takes the last deploy back. To go further back, apply the earlier files. You can also name a version,
        unless it has older values from variables or an env_file, whose secrets a later apply has deleted:
      </p>
      <Command>{list(command, " ")}</Command>
    </Section>
  );
}
