import { Link, useLocation } from "wouter";
import { useCaller, useCluster, useList } from "./api/queries";
import { link } from "./api/request";
import { session, signOut } from "./api/session";
import { useStore } from "./api/store";
import { last, span } from "./format";
import { clock } from "./parts/basics";
import { useParams } from "./routes";

const pages = {
  "/": "Groups",
  "/projects": "Projects",
  "/volumes": "Volumes",
  "/hosts": "Hosts",
  "/events": "Events",
  "/cluster": "Cluster",
};

/** sectionOf returns the page of the bar that a path belongs to. */
function sectionOf(path: string): string {
  if (path in pages) return path;
  return /^\/[^/]+\/projects\//.test(path) ? "/projects" : "/";
}

export function Bar() {
  const [path] = useLocation();
  const namespace = useParams().get("namespace");
  const { principal, accessControl } = useCaller().data ?? {};
  const hasToken = useStore(session, (s) => s.token !== "");
  const current = sectionOf(path);
  return (
    <header className="bar">
      <Link href="/" className="mark">
        AS
      </Link>
      <nav aria-label="Console">
        {Object.entries(pages).map(([page, title]) => (
          <Link
            key={page}
            href={namespace ? `${page}?namespace=${encodeURIComponent(namespace)}` : page}
            aria-current={page === current || undefined}
          >
            {title}
          </Link>
        ))}
      </nav>
      <Namespaces />
      <Liveness />
      <span className="muted caller">{accessControl ? principal : "no access control"}</span>
      {hasToken && (
        <button type="button" className="plain" onClick={() => signOut()}>
          Sign out
        </button>
      )}
    </header>
  );
}

function Namespaces() {
  const [path, navigate] = useLocation();
  const inPath = /^\/([^/]+)\/(groups|projects)\//.exec(path)?.[1];
  const chosen = useParams().get("namespace") || inPath || "";
  const listed = useList<{ name?: string }>("namespaces", { pageSize: 1000 }, 60_000).data?.rows ?? [];
  const all = new Set([...listed.map((n) => last(n.name)), chosen].filter(Boolean));
  const page = path === "/hosts" || path === "/cluster" ? "/" : sectionOf(path);
  const choose = (id: string) => navigate(`${page}${id && `?namespace=${id}`}`);
  return (
    <select aria-label="Namespace" value={chosen} onChange={(event) => choose(event.target.value)}>
      <option value="">All namespaces</option>
      {[...all].map((id) => (
        <option key={id}>{id}</option>
      ))}
    </select>
  );
}

function Liveness() {
  const leader = useCluster().data?.leader;
  const state = useStore(link, (l) =>
    !l.reachable ? "node down" : l.leaderless ? "no leader" : l.streaming ? "live" : "polling",
  );
  const tone = { live: "serving", polling: "waiting", "no leader": "failing", "node down": "failing" }[state];
  return (
    <span className="liveness" role="status">
      <span className={tone}>
        <span className="dot" /> {state}
      </span>
      {leader && tone !== "failing" && <span className="muted leader"> · {leader} leads</span>}
    </span>
  );
}

const unknownAge = 365 * 86_400; // a node that has never heard a leader reports an age without meaning

/** Age tells how old the newest data is. */
export function Age() {
  const currentAt = useStore(link, (l) => l.currentAt);
  const age = Math.max(0, Math.round((useStore(clock, (c) => c.now) - currentAt) / 1000));
  return age > unknownAge ? "of unknown age" : `${span(age)} old`;
}

/** Banner says why the page is not live. */
export function Banner() {
  const reachable = useStore(link, (l) => l.reachable);
  const leaderless = useStore(link, (l) => l.leaderless);
  const nodes = useCluster().data?.nodes ?? [];
  if (reachable && !leaderless) return null;
  // The page cannot call another origin, so it can only link to the other nodes.
  const others = reachable ? [] : nodes.filter((node) => node.httpAddress && node.httpAddress !== location.host);
  return (
    <aside className="banner" aria-label="Connection">
      <p>
        <strong className="failing" role="alert">
          {reachable ? "The cluster has no leader." : `The node at ${location.host} does not respond.`}
        </strong>{" "}
        The data is <Age />, and actions are off. The page keeps trying.
        {others.length > 0 && " Open it on another node:"}
        {others.map((node) => (
          <a key={node.id} href={`${location.protocol}//${node.httpAddress}${location.pathname}${location.search}`}>
            {node.id}
          </a>
        ))}
      </p>
    </aside>
  );
}
