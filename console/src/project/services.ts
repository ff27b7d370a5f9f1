// A Compose project is no resource: it is the groups of a namespace that have its name as a label.
import type { Group } from "../api/types";
import { scopeOf } from "../routes";

const label = "compose-project";

/** servicesOf returns the parameters that list the groups of a project, or of all projects. */
export function servicesOf(project?: string) {
  return { filter: `labels."${label}"${project ? ` = ${JSON.stringify(project)}` : ":*"}`, pageSize: 1000 };
}

export const projectOf = (g?: Group) => g?.labels?.[label];

export const projectPageOf = (g: Group) =>
  `/${scopeOf(g.name).namespace}/projects/${encodeURIComponent(projectOf(g) ?? "")}`;

/** urlOf returns the URL of a host name with its path. The API has no pool's address, but a certificate means HTTPS. */
export function urlOf(name: string, certified: string[]): string | undefined {
  const [host = ""] = name.split("/");
  const hasCertificate = certified.includes(host) || certified.includes(host.replace(/^[^.]*/, "*"));
  return hasCertificate && !host.startsWith("*") ? `https://${name}` : undefined;
}
