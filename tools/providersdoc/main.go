// Command providersdoc writes docs/reference/provider-features.md into a directory. It runs at the root of the repository.
// It opens a provider of each type, and asks it the questions that the server asks.
package main

import (
	_ "embed"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/server"
)

var (
	//go:embed provider-features.md.tmpl
	layout string
	//go:embed samples.yaml
	samples []byte
)

const cloudsFile = `clouds: {sample: {region_name: r, auth: {auth_url: "http://127.0.0.1:1", user_id: u, password: p}}}`

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: providersdoc DIRECTORY")
		os.Exit(2)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// feature is a row of the table.
type feature struct {
	name string
	cell func(providers.Compute) string
}

var features = []feature{
	{"`userData`", uses("user_data")},
	{"`instanceTypes`", uses("instance_types")},
	{"[Prices](../scaling/cost.md)", implements[providers.Vendor]},
	{"Warm pools", parkModes},
	{"[Spreading](../providers/clouds.md#spread-machines-over-physical-hosts), by `providerConfig`", spreadKey},
	{"Attach and detach", implements[providers.Adopter]},
	{"`instance logs`", logs},
	{"`instance logs --follow`", func(c providers.Compute) string { return yesIf(providers.FollowsLogs(c)) }},
	{"`instance exec`", implements[providers.Executor]},
	{"Jobs", implements[providers.JobRunner]},
	{"The signal of a [busy check](../scaling/busy.md)", implements[providers.Signaller]},
	metric(autoscaling.MetricCPU),
	metric(autoscaling.MetricMemory),
	metric(autoscaling.MetricNetworkIn),
	metric(autoscaling.MetricNetworkOut),
	metric(autoscaling.MetricCPUPressure),
	metric(autoscaling.MetricCPUThrottled),
}

const lacking = "–"

func yesIf(has bool) string {
	if has {
		return "yes"
	}
	return lacking
}

func implements[Interface any](c providers.Compute) string {
	_, ok := c.(Interface)
	return yesIf(ok)
}

func uses(field string) func(providers.Compute) string {
	return func(c providers.Compute) string {
		user, isChoosy := c.(providers.FieldUser)
		return yesIf(!isChoosy || slices.Contains(user.UsedFields(), field))
	}
}

func parkModes(c providers.Compute) string {
	var modes []string
	for _, mode := range plan.ParkModes(c) {
		modes = append(modes, fmt.Sprintf("`%s`", mode))
	}
	if len(modes) == 0 {
		return lacking
	}
	return strings.Join(modes, ", ")
}

func spreadKey(c providers.Compute) string {
	if spreader, ok := c.(providers.Spreader); ok && spreader.SpreadKey() != "" {
		return "`" + spreader.SpreadKey() + "`"
	}
	return lacking
}

func logs(c providers.Compute) string {
	if reader, ok := c.(providers.ConsoleReader); ok && reader.HasConsoles() {
		return "[console](../providers/clouds.md#read-the-console)"
	}
	return yesIf(providers.KeepsLogs(c))
}

func metric(name string) feature {
	return feature{"`" + name + "`", func(c providers.Compute) string {
		lister, ok := c.(providers.MetricLister)
		return yesIf(ok && slices.Contains(lister.Metrics(), name))
	}}
}

func write(directory string) error {
	scratch, err := os.MkdirTemp("", "providersdoc")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	settings, err := readSamples(scratch)
	if err != nil {
		return err
	}
	rows := []string{"| Feature |", "|---|"}
	for _, f := range features {
		rows = append(rows, "| "+f.name+" |")
	}
	for _, t := range server.ProviderTypes() {
		if t.Kind != "compute" || t.Name == "plugin" {
			continue
		}
		cells, err := column(t.Name, settings.Compute[t.Name])
		if err != nil {
			return fmt.Errorf("type %s: %w", t.Name, err)
		}
		for n := range rows {
			rows[n] += cells[n] + "|"
		}
	}
	page := fmt.Appendf(nil, layout, strings.Join(rows, "\n")+"\n")
	return os.WriteFile(filepath.Join(directory, "provider-features.md"), page, 0o644)
}

func readSamples(scratch string) (settings server.Providers, _ error) {
	commands, err := os.ReadFile("examples/commands/aws.yaml")
	if err != nil {
		return settings, err
	}
	for name, content := range map[string][]byte{"clouds.yaml": []byte(cloudsFile), "commands.yaml": commands} {
		if err := os.WriteFile(filepath.Join(scratch, name), content, 0o600); err != nil {
			return settings, err
		}
	}
	var document yaml.Node
	if err := yaml.Unmarshal(samples, &document); err != nil {
		return settings, err
	}
	err = settings.Read(document.Content[0], scratch)
	return settings, err
}

// column returns the heading, the rule and the cells of a type.
func column(name string, settings providers.Settings[providers.Compute]) ([]string, error) {
	if settings == nil {
		return nil, fmt.Errorf("tools/providersdoc/samples.yaml has no provider named %s", name)
	}
	compute, err := settings.Open(providers.Dependencies{Name: name, Logger: hclog.NewNullLogger()})
	if err != nil {
		return nil, err
	}
	if closer, ok := compute.(io.Closer); ok {
		defer closer.Close()
	}
	cells := []string{fmt.Sprintf(" [`%s`](../providers/%[1]s.md) ", name), "---"}
	for _, f := range features {
		cells = append(cells, " "+f.cell(compute)+" ")
	}
	return cells, nil
}
