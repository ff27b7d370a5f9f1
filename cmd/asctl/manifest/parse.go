package manifest

import (
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Parse reads all documents of a file. The error is of type Problems and has all mistakes.
func Parse(name string, content []byte, kinds []Kind) ([]*Document, error) {
	return ParseWith(name, content, kinds, nil)
}

// ParseWith is Parse for a manifest that may take the content of files from others.
func ParseWith(name string, content []byte, kinds []Kind, read ReadFrom) ([]*Document, error) {
	f := &file{name: name, readFrom: read, places: map[[2]int]bool{}}
	if !f.load(content) {
		return nil, f.problems
	}
	var documents []*Document
	for c := range f.chunks() {
		for _, tree := range f.trees(c) {
			for _, root := range f.items(tree, kinds) {
				if d := f.document(root, c, kinds); f.found == 0 {
					documents = append(documents, d)
				}
			}
		}
		if f.stopped {
			break
		}
	}
	if f.found > 0 {
		return nil, f.sortedProblems()
	}
	return documents, nil
}

var apiVersion = regexp.MustCompile(`(^|[./])v1$`)

// document reads one document. It returns nil only after a problem.
func (f *file) document(root *yaml.Node, c chunk, kinds []Kind) *Document {
	if f.stopped {
		return nil
	}
	if root.Kind != yaml.MappingNode {
		f.problem(root, "a document must be a mapping with kind, metadata and spec")
		return nil
	}
	root = f.fromPrinted(root, kinds)
	d := &Document{File: f.name, Line: root.Line, root: root, nodes: map[string]*yaml.Node{}}
	for key, value := range pairs(root) {
		switch {
		case key.Value == "kind", key.Value == "metadata", key.Value == "spec":
		case key.Value == "apiVersion":
			if !apiVersion.MatchString(value.Value) {
				f.problem(value, "unknown apiVersion %.80q: write autoscaling/v1, or leave it out", value.Value)
			}
		case strings.HasPrefix(key.Value, "x-") && value.Anchor != "": // a place for an anchor, as in Compose files
		case key.Value == "services":
			f.problem(key, `unknown field "services": a document has kind, metadata and spec; `+
				"asctl convert prints those for each service of a Compose file")
		default:
			f.problem(key, "unknown field %.80q: a document has kind, metadata and spec", key.Value)
		}
	}
	if !f.kind(d, kinds) {
		return nil
	}
	d.Spec = d.Kind.Empty.ProtoReflect().New().Interface()
	w := walker{file: f, document: d, isJSON: c.isJSON}
	w.spec(w.metadata())
	d.Notes, d.root, f.notes = f.notes, nil, nil
	return d
}

func (f *file) kind(d *Document, kinds []Kind) bool {
	node := child(d.root, "kind")
	if node == nil {
		f.problem(d.root, "kind is missing")
		return false
	}
	var names []string
	for _, k := range kinds {
		if strings.EqualFold(k.Name, node.Value) {
			d.Kind = k
			return true
		}
		names = append(names, k.Name)
	}
	f.problem(node, "unknown kind %.80q: expected one of %s%s", node.Value, strings.Join(names, ", "), Suggest(node.Value, names))
	return false
}

// spec reads the spec into the kind's message. labels is the node of the labels in the metadata, or nil.
func (w walker) spec(labels *yaml.Node) {
	d := w.document
	node := child(d.root, "spec")
	if node == nil || isNull(node) {
		node = placed(mapping(), d.root)
	}
	if node.Kind != yaml.MappingNode {
		w.problem(node, "spec: expected a mapping with the fields of the %s", d.Kind.Name)
		return
	}
	before := w.found
	w.message(d.Spec.ProtoReflect(), node, "")
	d.defaultAdjustment()
	d.replaceMetric()
	if !w.stopped {
		w.validate(d, node, labels)
	}
	if w.found > before {
		return
	}
	w.sizes(d)
	if warning := SourceWarning(d.Spec); warning != "" {
		w.note(node, "%s", warning)
	}
	for _, path := range d.Paths {
		if at := d.nodes[path]; at != nil && PercentWarning(d.Spec, path, at.Value) != "" {
			w.note(at, "%s", PercentWarning(d.Spec, path, at.Value))
		}
	}
	if labels != nil {
		d.Paths = append(d.Paths, "labels")
	}
	d.completePaths()
}

// wholes are the messages whose fields depend on each other, so that a document replaces all of them.
var wholes = []string{"metric", "target_tracking.metric", "load.metric", "max_scale_in", "when_blind"}

// completePaths adds the fields that a document changes by leaving them out: a scheduled task without cron runs once,
// the name and the query of a metric belong to its source, and a triggered rule has no fields of continuous ones.
func (d *Document) completePaths() {
	var paths []string
	add := func(path string) {
		if !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}
	for _, path := range d.Paths {
		for _, whole := range wholes {
			if strings.HasPrefix(path, whole+".") {
				path = whole
			}
		}
		add(path)
	}
	if r, ok := d.Spec.(*pb.Rule); ok && isTriggered(r) {
		for _, path := range []string{"spare", "max_scale_in", "when_blind", "mode"} {
			add(path)
		}
	}
	if r, ok := d.Spec.(*pb.Rule); ok && lacksFromQueue(r) {
		add("from_queue")
	}
	if slices.Contains(paths, "webhook.url_secret") { // it takes the place of the URL
		add("webhook.url")
	}
	if d.Kind.Name == "ScheduledTask" {
		for _, path := range []string{"start_time", "cron", "time_zone", "end_time"} {
			add(path)
		}
	}
	d.Paths = WithOtherBusyForms(paths)
}
