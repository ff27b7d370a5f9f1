package command

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// honorCooldown is the flag of the verbs that change capacity.
var honorCooldown = resource.Field{
	Flag: "honor-cooldown", Path: "honor_cooldown", Usage: "refuse the change during a cooldown, as for alarms",
}

// choicesInHelp is the number of values up to which the help of a flag lists all of them. Completion offers more.
const choicesInHelp = 12

// addFields adds flags that set fields of the request.
func (c *call) addFields(fields []resource.Field) {
	for _, field := range fields {
		value := resource.NewValue(field, c.request, c.ReadFile)
		c.values = append(c.values, value)
		flag := c.command.Flags().VarPF(value, field.Flag, "", field.Usage)
		if value.IsBool() {
			flag.NoOptDefVal = "true"
		}
		if choices := value.Choices(); choices != nil {
			if len(choices) <= choicesInHelp {
				flag.Usage += ": " + strings.Join(choices, ", ")
			}
			c.completeChoices(field.Flag, choices)
		}
		if field.Of != nil {
			c.completeFlag(field.Flag, completeNames(field.Of))
		}
	}
}

// paths returns the paths of the fields that flags set.
func (c *call) paths() []string {
	var paths []string
	for _, value := range c.values {
		if value.Given() {
			paths = append(paths, value.Field.Path)
		}
	}
	return paths
}

// clearsBusyCheck are the values of --clear that remove a group's busy check, which cannot be without a form.
var clearsBusyCheck = []string{"busy-check", "busy-command", "busy-http", "busy-metric"}

// pathOf returns the path of the field that a flag sets.
func (c *call) pathOf(flag string) (string, error) {
	_, isGroup := c.request.(*pb.Group)
	if isGroup && slices.Contains(clearsBusyCheck, strings.TrimPrefix(flag, "--")) {
		return "busy_check", nil
	}
	if isGroup && strings.TrimPrefix(flag, "--") == "maintenance-window" { // a window goes with its cron
		return "maintenance_window", nil
	}
	for _, value := range c.values {
		if value.Field.Flag == strings.TrimPrefix(flag, "--") {
			return strings.TrimSuffix(value.Field.Path, ".command"), nil // a job goes with its command
		}
	}
	return "", fmt.Errorf("--clear %s: this flag does not exist", flag)
}

// storePresets sets the fields that have a preset, if a flag sets another field of the same message.
func (c *call) storePresets() error {
	for _, value := range c.values {
		holder := value.Field.Path[:strings.LastIndexByte(value.Field.Path, '.')+1]
		if value.Field.Preset == "" || value.Given() || holder == "" {
			continue
		}
		for _, path := range c.paths() {
			if strings.HasPrefix(path, holder) {
				if err := value.StorePreset(c.request); err != nil {
					return err
				}
				break
			}
		}
	}
	return nil
}
