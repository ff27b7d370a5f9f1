import { useList } from "../api/queries";
import type { Group } from "../api/types";
import { urlOf } from "./services";

/** Sites shows where visitors reach the groups. */
export function Sites({ of }: { of: Group[] }) {
  const balancers = of.flatMap((g) => g.balancers ?? []);
  return balancers.length > 0 && <Names of={balancers} />;
}

function Names({ of }: { of: NonNullable<Group["balancers"]> }) {
  // Not every caller may see certificates.
  const certificates = useList<{ hostnames?: string[] }>("certificates", { pageSize: 1000 }, 60_000).data?.rows ?? [];
  const certified = certificates.flatMap((c) => c.hostnames ?? []);
  return of.flatMap(({ provider, pool, hostnames = [] }) =>
    (hostnames.length > 0 ? hostnames : ["any other name"]).map((name) => {
      const url = urlOf(name, certified);
      const place = `${name} in pool ${provider}/${pool}`;
      return (
        <div key={place}>
          {url ? (
            <a href={url} target="_blank" rel="noreferrer">
              {url}
            </a>
          ) : (
            place
          )}
        </div>
      );
    }),
  );
}
