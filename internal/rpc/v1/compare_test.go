package v1

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func changesText(changes []control.FieldChange) string {
	var texts []string
	for _, c := range changes {
		texts = append(texts, strings.TrimSpace(fmt.Sprint(c.Path, " ", c.From, " ", c.To)))
	}
	return strings.Join(texts, "; ")
}

func TestChangedFieldsShowOnlyValuesThatAreNoSecrets(t *testing.T) {
	for _, c := range []struct {
		kind          proto.Message
		was, is, want string
	}{
		{&pb.Group{}, `max_size: 8`, `max_size: 8`, ""},
		{&pb.Group{}, `max_size: 8`, `max_size: 0`, "max_size 8 0"},
		{&pb.Group{}, ``, `exclusive: true`, "exclusive false true"},
		{&pb.Group{}, `default_warmup {seconds: 90}`, ``, "default_warmup 1m30s unset"},
		{&pb.Group{}, `placement: SPREAD`, `placement: PACK`, "placement SPREAD PACK"},
		{&pb.Group{}, ``, `placement: PACK`, "placement unset PACK"},
		{&pb.AlarmTask{}, `rules: ["a"]`, `rules: ["a", "b"]`, "rules [a] [a b]"},
		{&pb.AlarmTask{}, `metric {name: "x"}`, `metric {name: "y"}`, "metric.name"},
		{&pb.Group{}, `service_names: ["x"]`, `service_names: ["y"]`, "service_names"},
		{&pb.Group{}, ``, `warm_pool {}`, "warm_pool"},
		{&pb.Group{}, `configuration {name: "a" version {string_value: "LATEST"}}`, `configuration {name: "b" version {number_value: 3}}`,
			"configuration.name a b; configuration.version LATEST 3"},
		{&pb.Group{}, `balancers {pool: "a" weight: 1}`, `balancers {pool: "a" weight: 2} balancers {pool: "b"}`,
			"balancers[0].weight 1 2; balancers[1].pool unset b"},
		{&pb.Configuration{}, `env {key: "B" value: "x"} env {key: "C" value: "x"}`, `env {key: "A" value: ""} env {key: "C" value: "y"}`,
			"env.A; env.B; env.C"},
		{&pb.Configuration{}, `args: ["x"]`, `args: ["y"]`, "args"},
		{&pb.Configuration{}, ``, `files {content: "x"}`, "files[0].content"},
		{&pb.Configuration{}, ``, `provider_config {fields {key: "name" value {number_value: 1234}}}`, "provider_config"},
		{&pb.Configuration{}, ``, `image_pull_secret: "login"`, "image_pull_secret unset login"},
		{&pb.NotificationTarget{}, `webhook {secret: "x"}`, `webhook {secret: "y"}`, "webhook.secret"},
		{&pb.AlarmTask{}, `threshold: 0.5`, `threshold: 3000000`, "threshold 0.5 3000000"},
		{&pb.ScheduledTask{}, ``, `end_time {seconds: 1800000000}`, "end_time unset 2027-01-15T08:00:00Z"},
	} {
		parse := func(text string) protoreflect.Value {
			m := proto.Clone(c.kind)
			if err := prototext.Unmarshal([]byte(text), m); err != nil {
				t.Fatal(err)
			}
			return protoreflect.ValueOfMessage(m.ProtoReflect())
		}
		if got := changesText(changedFields("", c.kind.ProtoReflect().Descriptor(), parse(c.was), parse(c.is))); got != c.want {
			t.Errorf("from {%s} to {%s}: got %q, want %q", c.was, c.is, got, c.want)
		}
	}
}

func TestAHostsSettingsAreCompared(t *testing.T) {
	is := &autoscaling.Host{Settings: &autoscaling.HostSettings{Overcommit: autoscaling.Overcommit{CPU: 1.5}}}
	if got := changesText(Compare(&autoscaling.Host{}, is)); got != "overcommit.cpu unset 1.5" {
		t.Error(got)
	}
}
