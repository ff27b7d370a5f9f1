package resource

import (
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Configurations are what instances are launched from.
var Configurations = &Kind{
	Noun:       "configuration",
	Manifest:   "Configuration",
	Collection: "configurations",
	Message:    &pb.Configuration{},
	Short:      "Versioned templates from which instances are launched",
	Example: Example{
		Name: "web", Create: "--provider local --port 8080 -- asserver example-app", Update: "--env WORK=10ms",
	},
	Fields: []Field{
		{Flag: "provider", Path: "provider", Usage: "compute `provider` that creates the instances"},
		{Flag: "command", Path: "command", Verbatim: true, Words: true,
			Usage: "`program` to run with its arguments; if repeated, each value is one word; alternatively follows --"},
		{Flag: "arg", Path: "args", Usage: "`argument` appended to the command; may be repeated", Verbatim: true},
		{Flag: "image", Path: "image", Usage: "`image` in the provider's terms"},
		{Flag: "image-pull-secret", Path: "image_pull_secret", Usage: "`secret` with USER:PASSWORD for the image's registry"},
		{Flag: "instance-type", Path: "instance_types", Parse: parseInstanceType,
			Usage: "machine `type`, as TYPE[=WEIGHT], the preferred one first; may be repeated"},
		{Flag: "env", Path: "env", Usage: "environment variable; may be repeated"},
		{Flag: "secret-env", Path: "secret_env", Usage: "environment variable and the id of the secret that is its value; may be repeated"},
		{Flag: "cpu-millis", Path: "cpu_millis", Usage: "thousandths of a CPU core, or cores such as 0.5 (default: no limit)"},
		{Flag: "memory-mib", Path: "memory_mib", Usage: "memory in MiB, or with a unit such as 2Gi (default: no limit)"},
		{Flag: "bandwidth-mbps", Path: "bandwidth_mbps", Usage: "bandwidth in Mbit/s (default: no limit)"},
		{Flag: "disk", Path: "disks", Usage: "`disk`, as GIB[:TYPE]; may be repeated", Parse: parseDisk},
		{Flag: "port", Path: "ports", Usage: "`port` on which instances listen, the main one first; may be repeated"},
		{Flag: "host-selector", Path: "host_selector", Usage: "label that hosts must have; may be repeated"},
		{Flag: "user-data", Path: "user_data", Verbatim: true, FromFile: true,
			Usage: "`text` that the machine receives at its first start; @FILE reads it from a file, and unpacks gzip"},
		{Flag: "stop-timeout", Path: "stop_timeout", Usage: "time that an instance has to stop (default 30s)"},
		{Flag: "provider-config", Path: "provider_config", Parse: parseStruct,
			Usage: "the provider's own settings as `JSON`"},
		labelsField,
	},
	Columns: configurationColumns,
}

// ConfigurationVersions are listed by "configuration versions".
var ConfigurationVersions = &Kind{
	Noun:       "configuration",
	Parent:     Configurations,
	Message:    &pb.Configuration{},
	Columns:    versionColumns(),
	listMethod: "ListConfigurationVersions",
}

var configurationColumns = append([]output.Column{
	output.Col("NAME", func(c *pb.Configuration) string { return ShortName(c.Name) }),
	output.Col("VERSION", func(c *pb.Configuration) string { return count(c.Version) }),
	output.Col("PROVIDER", func(c *pb.Configuration) string { return c.Provider }),
	output.Col("RUNS", imageOrCommand),
	output.ColAt("AGE", func(c *pb.Configuration, now time.Time) string { return output.Age(c.CreateTime, now) }),
}, output.InWide(
	output.Col("DEFAULT", func(c *pb.Configuration) string { return count(c.DefaultVersion) }),
	output.Col("CPU", func(c *pb.Configuration) string { return limit(c.CpuMillis, "m") }),
	output.Col("MEMORY", func(c *pb.Configuration) string { return limit(c.MemoryMib, "MiB") }),
	output.Col("PORTS", func(c *pb.Configuration) string { return join(c.Ports, count[int32]) }),
	output.Col("DIGEST", func(c *pb.Configuration) string { return c.Digest[:min(12, len(c.Digest))] }),
)...)

// versionColumns returns the columns of a configuration's versions. The age is that of the version: it never changes, so
// that its last update is when it was made.
func versionColumns() []output.Column {
	columns := slices.Clone(configurationColumns)
	for i := range columns {
		if columns[i].Title == "AGE" {
			columns[i] = output.ColAt("AGE", func(c *pb.Configuration, now time.Time) string { return output.Age(c.UpdateTime, now) })
		}
	}
	return columns
}

func imageOrCommand(c *pb.Configuration) string {
	if c.Image != "" {
		return c.Image
	}
	return output.Cut(strings.Join(append(append([]string{}, c.Command...), c.Args...), " "), 40, true)
}

func limit(n int32, unit string) string {
	if n == 0 {
		return ""
	}
	return count(n) + unit
}
