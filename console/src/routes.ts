import { useSearchParams } from "wouter";

/** Scope is the part of a full name that pages and grants are about. */
export interface Scope {
  namespace?: string;
  group?: string;
  kind?: string;
  id?: string;
}

export function scopeOf(name = ""): Scope {
  const [root, namespace, groups, group, kind, id] = name.split("/");
  if (root !== "namespaces") return {};
  return groups === "groups" ? { namespace, group, kind, id } : { namespace };
}

/** groupTitle names a group, with its namespace unless that is the default one. */
export function groupTitle(name?: string): string {
  const { namespace, group } = scopeOf(name);
  return namespace === "default" ? (group ?? "") : `${namespace}/${group}`;
}

/** pageOf returns the page that shows a resource, below /ui; undefined if there is none. */
export function pageOf(name = ""): string | undefined {
  if (name === "cluster" || name.startsWith("nodes/")) return "/cluster";
  if (name.startsWith("hosts/")) return `/hosts?host=${encodeURIComponent(name.slice("hosts/".length))}`;
  const { namespace, group, kind, id } = scopeOf(name);
  if (!group) return undefined;
  const page = `/${namespace}/groups/${group}`;
  if (kind === "instances") return `${page}/instances?instance=${id}`;
  if (kind === "activities") return `${page}/activities?activity=${id}`;
  if (kind === "jobs") return `${page}/jobs?job=${id}`;
  return kind ? `${page}/definition` : page;
}

type Changes = Record<string, string | undefined>;

/** useParams gives the page's filters, which are in its URL. `to` is the link with some of them changed. */
export function useParams() {
  const [params, setParams] = useSearchParams();
  const changed = (changes: Changes) => {
    const next = new URLSearchParams(params);
    for (const [name, value] of Object.entries(changes)) {
      if (value) next.set(name, value);
      else next.delete(name);
    }
    return next;
  };
  return {
    get: (name: string) => params.get(name) ?? "",
    set: (changes: Changes, replace = false) => setParams(changed(changes), { replace }),
    to: (changes: Changes) => {
      const query = changed(changes).toString();
      return `~${location.pathname}${query && `?${query}`}`;
    },
  };
}
