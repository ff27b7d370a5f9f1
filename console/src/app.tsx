import { Component, type ReactNode } from "react";
import { Link, Route, Switch, useLocation } from "wouter";
import { ActionDialog } from "./actions/dialog";
import { useCaller } from "./api/queries";
import { session } from "./api/session";
import { useStore } from "./api/store";
import { useStream } from "./api/stream";
import { Banner, Bar } from "./frame";
import { GroupPage } from "./group/page";
import { ClusterPage } from "./pages/cluster";
import { EventsPage } from "./pages/events";
import { GroupsPage } from "./pages/groups";
import { HostsPage } from "./pages/hosts";
import { SignIn } from "./pages/sign-in";
import { Data, Headline } from "./parts/basics";
import { ProjectsPage } from "./project/list";
import { ProjectPage } from "./project/page";
import { VolumesPage } from "./volumes/page";

export function App() {
  return useStore(session, (s) => s.locked) ? <SignIn /> : <Identified />;
}

/** Identified asks who the caller is before anything else, so that a wrong token is sent once. */
function Identified() {
  const caller = useCaller();
  if (caller.data) return <Pages />;
  return (
    <main>
      <Headline title="Connecting">{caller.error ? "The console cannot reach the cluster yet" : "Connecting"}</Headline>
      {caller.error && <Data of={caller}>{() => null}</Data>}
    </main>
  );
}

function Pages() {
  const [path] = useLocation();
  useStream();
  return (
    <>
      <Bar />
      <Banner />
      <main>
        <Guard path={path}>
          <Switch>
            <Route path="/" component={GroupsPage} />
            <Route path="/projects" component={ProjectsPage} />
            <Route path="/:namespace/projects/:project">{(params) => <ProjectPage key={path} {...params} />}</Route>
            <Route path="/volumes" component={VolumesPage} />
            <Route path="/hosts" component={HostsPage} />
            <Route path="/events" component={EventsPage} />
            <Route path="/cluster" component={ClusterPage} />
            <Route path="/:namespace/groups/:group/:tab?">
              {({ namespace, group, tab }) => {
                const name = `namespaces/${encodeURIComponent(namespace)}/groups/${encodeURIComponent(group)}`;
                return <GroupPage key={name} name={name} tab={tab} />;
              }}
            </Route>
            <Route>
              <Headline title="No such page">There is no such page</Headline>
              <Link href="/">Show the groups</Link>
            </Route>
          </Switch>
        </Guard>
      </main>
      <ActionDialog />
    </>
  );
}

/** Guard shows a fault of the console in place of the page, until another page is opened. */
class Guard extends Component<{ path: string; children: ReactNode }, { error?: Error }> {
  state: { error?: Error } = {};

  static getDerivedStateFromError(error: Error) {
    return { error };
  }

  componentDidUpdate(before: { path: string }) {
    if (this.state.error && before.path !== this.props.path) this.setState({ error: undefined });
  }

  render() {
    if (!this.state.error) return this.props.children;
    return (
      <p className="error" role="alert">
        The console cannot show this page, which is a bug: {this.state.error.message}
      </p>
    );
  }
}
