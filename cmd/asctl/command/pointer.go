package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

const alertPointer = "use asctl notification-target create NAME --url URL --findings error to be told of problems, " +
	"or asctl alarm-task create to scale by a metric"

// pointers say what does the job of commands that other tools have.
var pointers = map[string]string{
	"logs":             "use asctl instance logs GROUP",
	"ps":               "use asctl instance list",
	"scale":            "use asctl group set-desired GROUP NUMBER",
	"ls":               "use asctl group list",
	"stop":             "use asctl group set-desired GROUP 0 if the group's minimum is 0, or replicas: 0 in a Compose file",
	"restart":          "use asctl group refresh GROUP --all",
	"deploy":           "use asctl apply -f FILE --wait",
	"up":               "use asctl apply -f compose.yaml --wait for a project, or asctl cluster up USER@HOST... for a cluster",
	"down":             "use asctl delete -f compose.yaml --force for a project; its volumes stay",
	"compose":          "asctl apply, diff, convert and delete take -f compose.yaml",
	"build":            "asctl apply -f compose.yaml builds the images of a project",
	"project":          "a project is a namespace: use asctl namespace list, or asctl group list -n PROJECT",
	"policy":           "a scaling policy is a rule: use asctl rule",
	"launch-template":  "a launch template is a configuration: use asctl configuration",
	"lifecycle-hook":   "use asctl hook",
	"rollback":         "use asctl group rollback GROUP",
	"backup":           "use asctl volume backup VOLUME for data, or asctl snapshot save FILE for the cluster's state",
	"backups":          "use asctl volume backups",
	"restore":          "use asctl volume restore VOLUME for data, or asctl snapshot restore FILE for the cluster's state",
	"exec":             "use asctl instance exec GROUP -- COMMAND",
	"run":              "use asctl job run GROUP -- COMMAND",
	"status":           "use asctl group list for groups, asctl cluster status for nodes, or asctl doctor for problems",
	"alert":            alertPointer,
	"alerts":           alertPointer,
	"group logs":       "use asctl instance logs GROUP",
	"group scale":      "use asctl group set-desired GROUP NUMBER",
	"group restart":    "use asctl group refresh GROUP --all",
	"instance restart": "asctl instance remove GROUP/INSTANCE has it replaced",
	"provider list":    "providers are in the nodes' configuration file; asctl host list shows the hosts of compute providers",

	// These are the names of EC2's calls.
	"group set-desired-capacity": "use asctl group set-desired GROUP NUMBER",
	"instance terminate":         "use asctl instance remove GROUP/INSTANCE; with --decrement, it is not replaced",
}

// pointer returns what to do instead of an unknown command, or "". It also knows a verb before its noun: get groups.
func pointer(c *cobra.Command, words []string) string {
	typed := strings.Join(append(strings.Fields(c.CommandPath())[1:], words[0]), " ")
	if len(words) > 1 && !c.HasParent() {
		swapped := slices.Concat([]string{words[1], words[0]}, words[2:])
		if words[0] == "get" && len(words) == 2 {
			swapped[1] = "list"
		}
		if found, rest, err := c.Find(swapped); err == nil && !found.HasSubCommands() && found.Parent() != c {
			return "the noun comes first: " + strings.Join(append([]string{found.CommandPath()}, rest...), " ")
		}
	}
	return pointers[typed]
}
