package command

import (
	"slices"

	"github.com/spf13/cobra"
)

// sections divide the commands in the help of asctl. A command that none names is listed as an additional one.
var sections = []struct {
	title    string
	commands []string
}{
	{"Everyday commands:", []string{"apply", "diff", "doctor", "example", "explain", "group", "instance", "top"}},
	{"Applications:", []string{"certificate", "configuration", "convert", "delete", "export", "hook", "image", "job", "secret"}},
	{"Data and backups:", []string{"snapshot", "volume"}},
	{"Scaling:", []string{"alarm-task", "forecast", "metric", "metric-source", "rule", "scheduled-task", "simulate"}},
	{"History and notifications:", []string{"activity", "audit", "cost", "event", "notification", "notification-target"}},
	{"Cluster and hosts:", []string{"cluster", "debug", "host", "node", "offering", "provider"}},
	{"Access:", []string{"access-key", "auth", "context", "namespace", "tls", "token"}},
}

// divideHelp puts the commands below root into their sections.
func divideHelp(root *cobra.Command) {
	for _, s := range sections {
		root.AddGroup(&cobra.Group{ID: s.title, Title: s.title})
		for _, c := range root.Commands() {
			if slices.Contains(s.commands, c.Name()) {
				c.GroupID = s.title
			}
		}
	}
}
