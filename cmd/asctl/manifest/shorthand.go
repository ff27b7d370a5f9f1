package manifest

import (
	"cmp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	referenceType = "autoscaling.v1.Group.ConfigurationReference"
	zoneType      = "autoscaling.v1.Group.Zone"
	fileType      = "autoscaling.v1.File"
)

// spelledOut returns the mapping that a name stands for, or the node itself.
func spelledOut(field protoreflect.FieldDescriptor, node *yaml.Node) *yaml.Node {
	if node.Kind != yaml.ScalarNode {
		return node
	}
	switch messageType(field) {
	case referenceType:
		// The version is always set, so that a name alone removes a pin.
		name, version, pinned := strings.Cut(node.Value, "@")
		if !pinned {
			version = "LATEST"
		}
		number := text(version)
		if strings.Trim(version, "0123456789") == "" {
			number.Tag = "!!int"
		}
		return placed(mapping("name", text(name), "version", number), node)
	case zoneType:
		return placed(mapping("zone", text(node.Value)), node)
	}
	return node
}

// assignments returns the mapping that a list of NAME=value stands for.
func (w walker) assignments(field protoreflect.FieldDescriptor, list *yaml.Node) *yaml.Node {
	node := placed(mapping(), list)
	for _, item := range list.Content {
		name, value, ok := strings.Cut(item.Value, "=")
		if !ok {
			w.problem(item, "%s: expected {NAME: value}, or a list of NAME=value", field.JSONName())
			continue
		}
		node.Content = append(node.Content, placed(text(name), item), placed(text(value), item))
	}
	return node
}

// defaultAdjustment gives a triggered rule the type of adjustment that the flags have as their default.
func (d *Document) defaultAdjustment() {
	r, _ := d.Spec.(*pb.Rule)
	if simple := r.GetSimple(); simple != nil && d.nodes["simple.adjustment_type"] == nil {
		simple.AdjustmentType = pb.Rule_CHANGE_IN_CAPACITY
		d.Paths = append(d.Paths, "simple.adjustment_type")
	}
	// Steps alone may update a rule that has another type, which stays.
	if step := r.GetStep(); step != nil {
		step.AdjustmentType = cmp.Or(step.AdjustmentType, pb.Rule_CHANGE_IN_CAPACITY)
	}
}

// measured has the names of metrics that are rarely pushed, by the source that measures them.
var measured = map[string][]string{
	autoscaling.MetricSourceProvider: {
		autoscaling.MetricCPU, autoscaling.MetricMemory, autoscaling.MetricNetworkIn, autoscaling.MetricNetworkOut,
		autoscaling.MetricCPUPressure, autoscaling.MetricCPUThrottled,
	},
	autoscaling.MetricSourceBalancer: {autoscaling.MetricRequestsPerTarget, autoscaling.MetricOpenRequests},
}

// SourceWarning returns a warning if a rule or an alarm names a metric that AS measures and no source, which means push.
// It returns "" otherwise.
func SourceWarning(resource protoreflect.ProtoMessage) string {
	m := convert.MetricOf(resource)
	for _, input := range convert.InputsOf(resource) {
		hasSource := cmp.Or(m.Source, m.Inputs[input.ID].GetSource()) != ""
		for source, names := range measured {
			if !hasSource && slices.Contains(names, input.Name) {
				return "the metric " + input.Name + " has no source, so only pushed samples count: set the source to " + source +
					" for what AS measures, or to push"
			}
		}
	}
	return ""
}

// PercentWarning returns a warning if a level is typed as a percentage and its metric may not be one, or else "".
func PercentWarning(resource protoreflect.ProtoMessage, path, typed string) string {
	number, hasSign := strings.CutSuffix(typed, "%")
	isLevel := path == "threshold" || path == "target_tracking.target" || path == "target_tracking.ceiling"
	if !hasSign || !isLevel || strings.HasSuffix(convert.MetricOf(resource).GetName(), "_utilization") {
		return ""
	}
	return typed + " is read as " + number + ", which is right only for a metric from 0 to 100"
}

// replaceMetric lets a formula replace the series that the server's resource reads, and a series its formula.
func (d *Document) replaceMetric() {
	for _, metric := range []string{"metric.", "load.metric.", "target_tracking.metric."} {
		isSet := func(field string) bool { return d.nodes[metric+field] != nil }
		var cleared []string
		switch {
		case isSet("formula"):
			cleared = []string{"source", "name", "query", "statistic"}
		case isSet("source"), isSet("name"):
			cleared = []string{"formula", "inputs"}
		}
		for _, field := range slices.DeleteFunc(cleared, isSet) {
			d.Paths = append(d.Paths, metric+field)
		}
	}
}

// ReadFrom returns the text of the file that `from` names.
type ReadFrom func(name string) (string, error)

// withContent returns an entry of files with content in the place of from.
func (w walker) withContent(entry *yaml.Node) *yaml.Node {
	from, content := child(entry, "from"), child(entry, "content")
	if content != nil && content.Tag == "!!binary" {
		w.problem(content, "content must be text: put binary files into the image")
	}
	if from == nil {
		return entry
	}
	replaced := placed(mapping(), entry)
	for key, value := range pairs(entry) {
		if key.Value != "from" {
			replaced.Content = append(replaced.Content, key, value)
		}
	}
	switch {
	case content != nil, child(entry, "secret") != nil:
		w.problem(from, "from, content and secret exclude each other")
	case from.Value == "":
		w.problem(from, "from: expected the name of a file, such as ./nginx.conf")
	case w.readFrom == nil:
		w.problem(from, "from needs a manifest in a directory: use -f FILE, or write content")
	default:
		read, err := w.readFrom(from.Value)
		if err != nil {
			w.problem(from, "from: %v", err)
		}
		replaced.Content = append(replaced.Content, placed(text("content"), from), placed(text(read), from))
	}
	return replaced
}
