package resource

import (
	"strings"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Kinds are the kinds that are nouns of the command line.
var Kinds = []*Kind{
	Namespaces, Configurations, Groups, Rules, ScheduledTasks, AlarmTasks, Hooks, Instances, Activities, Notifications, NotificationTargets, Hosts,
	Secrets, Jobs, PushedImages, MetricSources,
}

// OfManifest returns the kind with a name in manifests, or nil.
func OfManifest(name string) *Kind {
	for _, k := range Kinds {
		if k.Manifest == name {
			return k
		}
	}
	return nil
}

// KindOf returns the kind of a resource, or nil if the message is not a resource.
func KindOf(m proto.Message) *Kind {
	for _, k := range Kinds {
		if k.Message.ProtoReflect().Descriptor() == m.ProtoReflect().Descriptor() {
			return k
		}
	}
	return nil
}

// NounAndName returns a full name as results show it: rule/web/add-two.
func NounAndName(name string) string {
	segments := strings.Split(name, "/")
	for _, k := range Kinds {
		if len(segments) > 1 && segments[len(segments)-2] == k.Collection {
			return k.Noun + "/" + ShortName(name)
		}
	}
	return name
}

// Findings are what "doctor" lists.
var Findings = &Kind{Noun: "finding", Collection: "findings", Message: &pb.Finding{}}
