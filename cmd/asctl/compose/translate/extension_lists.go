package translate

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// readList reads a list of x-as whose items are resources, each with a name.
func (s *service) readList(list string, kind manifest.Kind, noun string, value any, add func(string, proto.Message) error) {
	isTaken := map[string]bool{}
	for i, item := range listOf(value) {
		key := at("x-as", list, strconv.Itoa(i))
		spec, isMapping := item.(map[string]any)
		if !isMapping {
			s.refuse(key, "x-as.%s must be a list of mappings, each with name and the fields of a %s", list, noun)
			continue
		}
		spec = maps.Clone(spec)
		id := fmt.Sprintf("%s-%d", noun, i+1)
		if name, isNamed := spec["name"]; isNamed {
			id = fmt.Sprint(name)
			delete(spec, "name")
		}
		if !autoscaling.ValidID(id) || isTaken[id] {
			s.refuse(append(key, "name"), "the %s's name %.80q must be unique, and have %s", noun, id, autoscaling.IDSyntax)
			continue
		}
		d := s.parseSpec(key, kind, spec)
		if d == nil {
			continue
		}
		isTaken[id] = true
		if err := add(id, d.Spec); err != nil {
			s.refuse(key, "x-as.%s: %v", list, err)
		}
	}
}

func (s *service) addRule(id string, m proto.Message) error {
	spec, _ := m.(*pb.Rule)
	spec.Labels = s.labels()
	for _, input := range convert.MetricOf(spec).GetInputs() {
		input.Group = serviceID(input.Group)
	}
	s.Rules = append(s.Rules, Rule{ID: id, Spec: spec})
	var rule autoscaling.Rule
	if err := convert.Rule(spec, &rule); err != nil {
		return err
	}
	return autoscaling.ValidateRule(&rule)
}

func (s *service) addTask(id string, m proto.Message) error {
	spec, _ := m.(*pb.ScheduledTask)
	spec.Labels = s.labels()
	s.Tasks = append(s.Tasks, Task{ID: id, Spec: spec})
	var task autoscaling.ScheduledTask
	if err := convert.ScheduledTask(spec, s.t.project.Namespace, s.ID, &task); err != nil {
		return err
	}
	if task.Rule != "" && !slices.ContainsFunc(s.Rules, func(r Rule) bool { return r.ID == task.Rule }) {
		return fmt.Errorf("x-as.rules has no rule %s", task.Rule)
	}
	variables := s.origin.Find("x-as", "scheduledTasks").variables()
	for _, name := range sortedKeys(variables) {
		if credentialName.MatchString(name) {
			return fmt.Errorf("each viewer could read the value of %s: set it in environment, and let a shell read $$%[1]s", name)
		}
	}
	return autoscaling.ValidateSchedule(&task)
}
