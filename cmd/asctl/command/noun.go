package command

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/resource"
)

// noun is a command that has verbs.
type noun struct {
	name    string
	aliases []string
	short   string
	verbs   []verb
	nouns   []noun // below it
}

// ownVerbs returns the verbs of kinds beside those that every kind has.
func ownVerbs() map[*resource.Kind][]verb {
	return map[*resource.Kind][]verb{
		resource.Configurations:      configurationVerbs(),
		resource.Groups:              groupVerbs(),
		resource.Rules:               ruleVerbs(),
		resource.AlarmTasks:          alarmTaskVerbs(),
		resource.Hooks:               hookVerbs(),
		resource.Instances:           instanceVerbs(),
		resource.Jobs:                jobVerbs(),
		resource.Hosts:               append(hostVerbs(), hostAddVerb()),
		resource.Notifications:       {testTargetVerb("notification")},
		resource.NotificationTargets: notificationTargetVerbs(),
		resource.MetricSources:       {testSourceVerb()},
		resource.Secrets:             {setSecretVerb()},
		resource.PushedImages:        {pushImageVerb()},
	}
}

// nouns returns all nouns. Help sorts them.
func nouns() []noun {
	var all []noun
	own := ownVerbs()
	for _, k := range resource.Kinds {
		all = append(all, nounOf(k, own[k]))
	}
	return append(all, []noun{
		{name: "event", aliases: []string{"events"}, short: "Everything that happened, in order", verbs: []verb{
			listEventsVerb(), watchEventsVerb(),
		}},
		{name: "metric", aliases: []string{"metrics"}, short: "The samples that alarm tasks evaluate", verbs: metricVerbs()},
		{name: "cluster", short: "The cluster of servers", verbs: clusterVerbs(), nouns: []noun{
			{name: "autopilot", short: "What the leader decides about nodes by itself", verbs: autopilotVerbs()},
		}},
		{name: "token", aliases: []string{"tokens"}, short: "Secrets that identify callers and permit them something", verbs: tokenVerbs()},
		{name: "access-key", aliases: []string{"access-keys"}, short: "Keys for clients of AWS, Alibaba and Huawei", verbs: accessKeyVerbs()},
		{name: "auth", short: "Who you are, and the first token", verbs: authVerbs()},
		{name: "node", short: "The servers of the cluster", verbs: nodeVerbs()},
		{name: "audit", short: "The record of changes and denied calls that a server keeps", verbs: auditVerbs()},
		{name: "snapshot", short: "Backups of the cluster's state", verbs: snapshotVerbs()},
		{name: "offering", aliases: []string{"offerings"}, short: "How many more instances of a configuration fit on the hosts", verbs: []verb{
			listAs("list", resource.Offerings, "List how many more instances of a configuration fit, by host", "offering list --configuration web"),
		}},
		{name: "volume", aliases: []string{"volumes"}, short: "Volumes and their backups: list, back up, restore, move", verbs: volumeVerbs()},
		{name: "provider", short: "The providers that the servers' configuration has", verbs: []verb{forgetMachinesVerb(), removeMachineVerb(), conformVerb()}},
		{name: "explain", short: "Explain the state of a group or an instance", verbs: explainVerbs()},
		{name: "export", short: "Write manifests of existing resources", verbs: exportVerbs()},
		certificateNoun(), tlsNoun(), contextNoun(),
		{name: "debug", short: "Help for those who look for faults", verbs: []verb{bundleVerb()}},
	}...)
}

// verbsWithoutNoun returns the verbs that have no noun.
func verbsWithoutNoun() []verb {
	return []verb{
		costVerb(),
		doctorVerb(), applyVerb(), diffVerb(), deleteManifestsVerb(), forecastVerb(), simulateVerb(), completionVerb(), versionVerb(),
		schemaVerb(),
		exampleVerb(), topVerb(), convertVerb(),
	}
}

// nounOf returns the noun of a kind: the verbs that its API has, and its own.
func nounOf(k *resource.Kind, own []verb) noun {
	var verbs []verb
	hasOwnVerbs := k == resource.Hosts // add and remove
	if k.Can("Create") && !hasOwnVerbs {
		verbs = append(verbs, createVerb(k))
	}
	verbs = append(verbs, getVerb(k), listVerb(k), describeVerb(k))
	if k.Can("Update") {
		verbs = append(verbs, updateVerb(k))
	}
	if k.Can("Delete") && !hasOwnVerbs {
		verbs = append(verbs, deleteVerb(k))
	}
	plural := strings.ReplaceAll(k.Plural(), " ", "-")
	return noun{name: k.Noun, aliases: []string{plural}, short: k.Short, verbs: append(verbs, own...)}
}

func (n noun) build(a *app.App) *cobra.Command {
	c := &cobra.Command{
		Use: n.name, Aliases: n.aliases, Short: n.short, Args: refuseUnknown, SuggestionsMinimumDistance: 2,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	for _, v := range n.verbs {
		c.AddCommand(v.build(a))
	}
	for _, below := range n.nouns {
		c.AddCommand(below.build(a))
	}
	return c
}
