// Package resource has what asctl knows about each kind of resource: its names, the flags that set its fields, its
// columns in tables, and its description. The API's methods follow from the kind's message and collection, so that
// the commands which all kinds have are written once. The package knows nothing about commands.
package resource

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/output"
)

// Kind is a kind of resource.
type Kind struct {
	// Noun is the kind on the command line, such as alarm-task.
	Noun string
	// Collection is the kind in names, such as alarmTasks.
	Collection string
	// Parent is the kind of resource that this one belongs to, or nil if it belongs to a namespace.
	Parent *Kind
	// OfCluster is set if the kind belongs to the cluster, and OfProvider if its names also have the provider.
	OfCluster, OfProvider bool
	// Manifest is the kind in manifests, or "" if manifests cannot describe it.
	Manifest string
	// Message is an empty resource.
	Message proto.Message
	// Short describes the kind in help.
	Short   string
	Example Example
	// Fields are the fields that flags of create and update set.
	Fields  []Field
	Columns []output.Column
	// Check finds mistakes in a new resource that the servers would report in terms of the API. It may be nil.
	Check func(proto.Message) error
	// ListLimit is how many resources a list shows by default. 0: all.
	ListLimit int
	// describe writes a resource for people. nil: its fields are written as they are.
	describe func(*output.Description, proto.Message)
	// describeWithImages takes the place of describe for the kinds that run an image.
	describeWithImages func(*output.Description, proto.Message, Images)
	// listMethod is the API's method if it is not List and the collection.
	listMethod string
}

// Example has what the examples in help are made of: the name of a resource, and flags.
type Example struct{ Name, Create, Update string }

// Can reports whether the API has a method of the kind: Create, Get, Update or Delete.
func (k *Kind) Can(verb string) bool { return client.HasMethod(verb + k.messageName()) }

func (k *Kind) messageName() string { return string(k.Message.ProtoReflect().Descriptor().Name()) }

// Placeholder returns the kind's id in usage lines: ALARM_TASK.
func (k *Kind) Placeholder() string { return strings.ToUpper(strings.ReplaceAll(k.Noun, "-", "_")) }

// NameForm returns the kind's name in usage lines: GROUP/ALARM_TASK.
func (k *Kind) NameForm() string {
	if k.OfProvider {
		return "PROVIDER/" + k.Placeholder()
	}
	if k.Parent != nil {
		return k.Parent.Placeholder() + "/" + k.Placeholder()
	}
	return k.Placeholder()
}

// Singular returns the kind with its article: an alarm task.
func (k *Kind) Singular() string {
	article := "a "
	if strings.ContainsRune("aeiou", rune(k.Noun[0])) {
		article = "an "
	}
	return article + k.words()
}

// Plural returns the kind's plural: alarm tasks.
func (k *Kind) Plural() string {
	if stem, ok := strings.CutSuffix(k.words(), "y"); ok {
		return stem + "ies"
	}
	return k.words() + "s"
}

func (k *Kind) words() string { return strings.ReplaceAll(k.Noun, "-", " ") }
