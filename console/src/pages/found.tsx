// What the search of the first page finds besides groups.
import { Link } from "wouter";
import { useList, useResource } from "../api/queries";
import { ApiError } from "../api/request";
import type { Instance } from "../api/types";
import { last } from "../format";
import { Data } from "../parts/basics";
import { NoMatch } from "../parts/filters";
import { InstanceTable } from "../parts/instance-table";

export const isInstanceId = (text: string) => /^i-[0-9a-f]{1,17}$/.test(text);

/** FoundInstance finds an instance by its whole id, also one that has ended. */
export function FoundInstance({ parent, id }: { parent: string; id: string }) {
  const instance = useResource<Instance>(`${parent}/groups/-/instances/${id}`);
  if (instance.error instanceof ApiError && instance.error.reason === "NOT_FOUND") {
    return <NoMatch what="instance" filters={["q", "namespace"]} />;
  }
  return <Data of={instance}>{(found) => <InstanceTable rows={[found]} />}</Data>;
}

/** FoundNamespaces links to the first namespaces whose name starts with the text. They may have no groups. */
export function FoundNamespaces({ text }: { text: string }) {
  const found = useList<{ name?: string }>("namespaces", { filter: `name = "namespaces/${text}*"`, pageSize: 5 });
  return found.data?.rows.map(({ name }) => (
    <p key={name} className="prose">
      Namespace <Link href={`/?namespace=${last(name)}`}>{last(name)}</Link>
    </p>
  ));
}
