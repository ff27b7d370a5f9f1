package translate

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/internal/autoscaling"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Hook is a lifecycle hook from post_start, pre_stop or x-as. It names each of its own secrets by its Secret.ID.
type Hook struct {
	ID   string
	Spec *pb.LifecycleHook
}

// keyHookID has two digits, since the jobs of an instance run in the order of their hooks' ids.
var keyHookID = regexp.MustCompile(`^(post-start|pre-stop)-\d\d$`)

// IsKeyHook reports whether an id is that of an entry of post_start or pre_stop.
func IsKeyHook(id string) bool { return keyHookID.MatchString(id) }

// longestID stands for the id of a secret, which only the cluster knows, and which counts for the size of a job.
var longestID = strings.Repeat("s", 63)

// translateHooks warns of an entry that cannot run, and leaves it out.
func (s *service) translateHooks() {
	if s.Once && len(s.Hooks) > 0 {
		s.refuse(at("x-as", "hooks"), "it runs once, so it has no instance that a hook could hold")
	}
	if slices.ContainsFunc(s.x.group.GetHooks(), func(h *pb.LifecycleHook) bool { return h.Job != nil }) {
		s.refuse(at("x-as", "group", "hooks"), "a hook with a job belongs in x-as.hooks")
	}
	s.translateHookKey("post_start", s.compose.PostStart, pb.LifecycleHook_LAUNCHING)
	s.translateHookKey("pre_stop", s.compose.PreStop, pb.LifecycleHook_TERMINATING)
}

func (s *service) translateHookKey(key string, entries []types.ServiceHook, transition pb.LifecycleHook_Transition) {
	if s.Once && len(entries) > 0 {
		s.warn(at(key), "%s is ignored in a service that runs once: put it into the command", key)
		return
	}
	if room := autoscaling.MaxHooks - len(s.Hooks); len(entries) > room {
		s.warn(at(key), "%s is ignored from entry %d on: a service has at most %d hooks", key, room+1, autoscaling.MaxHooks)
		entries = entries[:room]
	}
	for n, entry := range entries {
		job := &pb.JobSpec{
			InInstance: true, Command: entry.Command, User: entry.User, WorkingDir: entry.WorkingDir, Env: map[string]string{},
		}
		for name, value := range entry.Environment {
			if value == nil {
				s.warn(at(key), "%s: a variable without a value is ignored: write NAME=${NAME} to pass one on", key)
				continue
			}
			job.Env[name] = *value
		}
		h := Hook{ID: fmt.Sprintf("%s-%02d", slug(key), n+1), Spec: &pb.LifecycleHook{Transition: transition, Job: job}}
		if transition == pb.LifecycleHook_TERMINATING {
			h.Spec.DefaultResult = pb.LifecycleHook_CONTINUE
		}
		if err := s.keepHook(h, s.origin.Find(key), at("environment")); err != nil {
			s.warn(at(key), "entry %d of %s is ignored: %v", n+1, key, err)
			s.InvalidHooks = append(s.InvalidHooks, h.ID)
		}
	}
}

// addHook takes an item of x-as.hooks, whose jobGroup may be the name of a service.
func (s *service) addHook(id string, m proto.Message) error {
	spec, _ := m.(*pb.LifecycleHook)
	switch {
	case IsKeyHook(id):
		return fmt.Errorf("the name %s is reserved for post_start and pre_stop", id)
	case len(s.Hooks) == autoscaling.MaxHooks:
		return fmt.Errorf("a service has at most %d hooks", autoscaling.MaxHooks)
	case strings.Contains(spec.JobGroup, "/"):
		return fmt.Errorf("jobGroup must be the name of a service or the id of a group, such as %s", output.Last(spec.JobGroup))
	}
	spec.JobGroup = serviceID(spec.JobGroup)
	return s.keepHook(Hook{ID: id, Spec: spec}, s.origin.Find("x-as", "hooks"), at("job", "env"))
}

// keepHook adds a valid hook. A value of its job stays in the clear only if an item of the list has it as text, at the path.
func (s *service) keepHook(h Hook, list *Origin, path []string) error {
	job := h.Spec.Job
	if err := checkJobTexts(job); err != nil {
		return err
	}
	var secrets []Secret
	for _, name := range sortedKeys(job.GetEnv()) {
		value := job.Env[name]
		isPublic := value == ""
		for _, item := range valueOf(list).Below {
			isPublic = isPublic || item.Find(path...).Find(name).isLiteral(value)
		}
		if isPublic {
			continue
		}
		if job.SecretEnv == nil {
			job.SecretEnv = map[string]string{}
		}
		delete(job.Env, name)
		job.SecretEnv[name] = longestID
		secrets = append(secrets, Secret{Hook: h.ID, Variable: name, Value: Value(value)})
	}
	if err := manifest.CheckHookJob(h.Spec); err != nil {
		return err
	}
	for _, secret := range secrets {
		job.SecretEnv[secret.Variable] = s.addSecret(secret)
	}
	h.Spec.Labels = s.labels()
	s.Hooks = append(s.Hooks, h)
	return nil
}

// checkJobTexts quotes nothing that may be a part of a value. job may be nil.
func checkJobTexts(job *pb.JobSpec) error {
	if !IsText(strings.Join(job.GetCommand(), " ") + job.GetUser() + job.GetWorkingDir()) {
		return errors.New("it is not text in UTF-8")
	}
	for _, name := range sortedKeys(job.GetEnv()) {
		switch value := job.Env[name]; {
		case !variableName.MatchString(name):
			return errors.New("a variable has an invalid name")
		case !IsText(value), len(value) > maxSecretBytes:
			return fmt.Errorf("the value of %s must be text in UTF-8, of at most %d bytes", name, maxSecretBytes)
		case job.SecretEnv[name] != "":
			return fmt.Errorf("%s is in both env and secretEnv", name)
		}
	}
	return nil
}

// hookWith returns a copy of a hook with the ids that its secrets have in the cluster. secretID may be nil.
func (s *Service) hookWith(h Hook, secretID func(Secret) string) *pb.LifecycleHook {
	spec := proto.CloneOf(h.Spec)
	for _, secret := range s.Secrets {
		if secret.Hook == h.ID && secretID != nil {
			spec.Job.SecretEnv[secret.Variable] = secretID(secret)
		}
	}
	return spec
}
