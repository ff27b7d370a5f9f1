import { useList } from "../api/queries";
import type { Configuration, Group } from "../api/types";
import { duration, last, list, number, pairs, seconds, version, words } from "../format";
import { Command, Data, Facts, Headline, Section } from "../parts/basics";
import { scopeOf } from "../routes";
import { Sources } from "./sources";
import { Triggers } from "./triggers";
import { Volumes } from "./volumes";

function poolOf(b: NonNullable<Group["balancers"]>[number]): string {
  return list([
    `${b.provider}/${b.pool}`,
    b.port && `port ${b.port}`,
    ...(b.hostnames ?? []),
    ...(b.redirectHostnames ?? []).map((name) => `redirect from ${name}`),
    b.healthPath && `health path ${b.healthPath}`,
    seconds(b.healthTimeout) > 0 && `health timeout ${duration(b.healthTimeout)}`,
    seconds(b.slowStart) > 0 && `slow start ${duration(b.slowStart)}`,
    b.concurrency !== undefined && `concurrency ${b.concurrency}`,
    seconds(b.queueTimeout) > 0 && `queue timeout ${duration(b.queueTimeout)}`,
    b.affinity && `affinity ${words(b.affinity)}`,
    b.requestHeaders && "request headers",
  ]);
}

function busyCheckOf({ command, http, port, metric, maxBusyTime }: NonNullable<Group["busyCheck"]>): string {
  return list([
    command?.join(" ").replace(/^(.{100}).+/s, "$1…"), // it may be a whole script
    http,
    port && `port ${port}`,
    metric && `metric ${metric}`,
    `for at most ${duration(maxBusyTime ?? "3600s")}`,
  ]);
}

function settingsOf(g: Group) {
  const { healthCheck: check = {}, maintenance = {}, rollout = {}, warmPool, scaleToZero } = g;
  const idle = seconds(scaleToZero?.idleTime) > 0;
  return {
    Size: `min ${g.minSize ?? 0}, desired ${g.desiredCapacity ?? 0}, max ${g.maxSize ?? 0}`,
    Zones: g.zones?.length ? `${list(g.zones.map((z) => z.zone))} (${words(g.zonePolicy)})` : "",
    Placement: list([words(g.placement), g.antiAffinity === "HOST" && "one for each host"]),
    Pools: list(g.balancers?.map(poolOf) ?? [], "; "),
    "Service names": list(g.serviceNames ?? []),
    "Access lists": list(g.accessLists?.map((l) => `${l.provider}/${l.list}`) ?? []),
    "Health checks": list([
      ...(check.types ?? []).map(words),
      check.probe?.http,
      seconds(check.gracePeriod) > 0 && `grace period ${duration(check.gracePeriod)}`,
    ]),
    "Busy check": g.busyCheck && busyCheckOf(g.busyCheck),
    "Single use": g.singleUse && "one task for each instance",
    Launches: g.maxLaunchesPerHour ? `at most ${number(g.maxLaunchesPerHour)} an hour` : "",
    "Launch timeout": duration(g.launchTimeout),
    Cooldown: duration(g.defaultCooldown),
    Termination: list(g.terminationPolicies?.map(words) ?? []),
    Replacements: `between ${maintenance.minHealthyPercent ?? 0} % and ${maintenance.maxHealthyPercent ?? 100} % of desired`,
    "New versions": list([
      rollout.onChange === "REFRESH" ? "start a refresh" : "wait for a refresh",
      rollout.checkpoints?.length && `checkpoints at ${rollout.checkpoints.join(", ")} %`,
      rollout.requireApproval && "with approval",
    ]),
    "Before a deploy": rollout.preDeploy?.command?.join(" "),
    Exclusive: g.exclusive && list(["never two at a time", pairs(g.volumeHosts)]),
    "Shared volumes": list(g.sharedVolumes ?? []),
    "Memory need": g.memoryNeed && `${number(g.memoryNeed.memoryMib ?? 0)} MiB for each instance, as measured`,
    "Memory reservation": g.memoryReservationMib ? `${number(g.memoryReservationMib)} MiB for each instance` : "",
    Lifetime: seconds(g.maxInstanceLifetime) > 0 && duration(g.maxInstanceLifetime),
    "Warm pool": warmPool?.size ? `${warmPool.size}, ${words(warmPool.mode)}` : "",
    "Scale to zero": idle && `after ${duration(scaleToZero?.idleTime)} without requests`,
    Suspended: list(g.suspendedProcesses?.map(words) ?? []),
    Labels: pairs(g.labels),
  };
}

function templateOf(c: Configuration, imageDigest?: string) {
  const code = (text?: string) => text && <code>{text}</code>;
  return {
    Provider: c.provider,
    Image: code(c.image),
    "Image digest": code(imageDigest),
    Command: code([...(c.command ?? []), ...(c.args ?? [])].join(" ")),
    Types: list(c.instanceTypes?.map((t) => t.type) ?? []),
    CPU: c.cpuMillis ? `${number(c.cpuMillis / 1000)} cores` : "no limit",
    Memory: c.memoryMib ? `${number(c.memoryMib)} MiB` : "no limit",
    Ports: c.ports?.join(", "),
    // Values are left out: a console stays open on screens that others see.
    Variables: code(list(Object.keys(c.env ?? {}))),
    Secrets: code(pairs(c.secretEnv)),
    Hosts: pairs(c.hostSelector),
    "Stop timeout": duration(c.stopTimeout),
  };
}

function Launched({ group }: { group: Group }) {
  const { name, version: number } = group.launchConfiguration ?? {};
  const path = `namespaces/${scopeOf(group.name).namespace}/configurations/${last(name)}/versions`;
  const versions = useList<Configuration>(path, { filter: `version = ${number}` });
  return (
    <Data of={versions}>{({ rows: [found] }) => found && <Facts of={templateOf(found, group.imageDigest)} />}</Data>
  );
}

export function Definition({ group }: { group: Group }) {
  const { namespace, group: id } = scopeOf(group.name);
  const launched = version(group.launchConfiguration);
  return (
    <>
      <Headline title={`Definition of ${id}`}>
        {id} keeps {group.minSize ?? 0} to {group.maxSize ?? 0} instances{launched && ` of ${launched}`}
      </Headline>
      <p className="muted">Definitions are changed in manifests. This prints the group's:</p>
      <Command>{list([`asctl export group ${id}`, namespace !== "default" && `-n ${namespace}`], " ")}</Command>
      <div className="beside">
        <Section title="Settings">
          <Facts of={settingsOf(group)} />
        </Section>
        <Section title={`Configuration ${launched}`}>
          {launched ? <Launched group={group} /> : <p className="empty">The group has none.</p>}
        </Section>
      </div>
      <Volumes group={group} />
      <Triggers group={group.name ?? ""} />
      <Sources group={group} />
    </>
  );
}
