import type { Instance } from "../api/types";
import { last } from "../format";
import { groupTitle, pageOf } from "../routes";
import { instanceState } from "../states";
import { State } from "./basics";
import { type Column, Table } from "./table";

const columns: Column<Instance>[] = [
  { title: "Instance", main: true, cell: (i) => <code>{last(i.name)}</code>, below: (i) => groupTitle(i.name) },
  { title: "State", main: true, cell: (i) => <State {...instanceState(i)} /> },
];

/** InstanceTable lists instances of any groups. A row leads to the instance in its group. */
export function InstanceTable({ rows }: { rows: Instance[] }) {
  const href = (i: Instance) => pageOf(i.name) ?? "/";
  return <Table label="Instances" columns={columns} rows={rows} name={(i) => last(i.name)} href={href} wraps />;
}
