package command

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/driver"
	"github.com/asctl/as/cmd/asctl/resource"
)

// logSources is whose output instance logs prints: one instance, groups, or the services of a Compose project.
type logSources struct {
	words   []string
	files   []string
	compose driver.Flags
	// groups has full names. It is empty for one instance, which the request names.
	groups []string
	// tasks has the groups of a project whose output is that of a job.
	tasks map[string]bool
}

// isFileName reports whether a word names a Compose file. The name of a group has no dot.
func isFileName(word string) bool {
	hasExtension := slices.Contains([]string{".yaml", ".yml", ".json"}, strings.ToLower(filepath.Ext(word)))
	return hasExtension && !strings.HasPrefix(word, "-")
}

// expandFileFlags spells out each -f before the name of a file, for a command whose -f is otherwise --follow.
func expandFileFlags(root *cobra.Command, args []string) []string {
	c, _, _ := root.Find(args) // an unknown command is reported later
	if c.Flag("follow") == nil || c.Flag("filename") == nil {
		return args
	}
	args = slices.Clone(args)
	for i := 1; i < len(args); i++ {
		if args[i-1] == "-f" && isFileName(args[i]) {
			args[i-1] = "--filename"
		}
	}
	return args
}

func (s *logSources) argument() argument {
	return argument{
		label: "GROUP[/INSTANCE]", optional: true, many: true, complete: completeNames(resource.Instances),
		read: func(_ *call, words []string) error {
			s.words = words
			return nil
		},
	}
}

func (s *logSources) addFlags(c *call) {
	flags := c.command.Flags()
	flags.StringSliceVar(&s.files, "filename", nil, "Compose `file`, or - for standard input; may be repeated")
	addComposeFlags(c, &s.compose)
	for _, name := range []string{"hostname", "port", "image", "volume", "provider", "balancer", "pool"} {
		_ = flags.MarkHidden(name) // accepted, so that the flags of an apply can be repeated
	}
}

func (s *logSources) isProject() bool { return len(s.files) > 0 }

// check reads the arguments, unless they are services.
func (s *logSources) check(c *call) error {
	switch {
	case s.isProject():
		return nil
	case len(s.words) == 0:
		return errors.New("expected GROUP[/INSTANCE] or -f FILE, got nothing")
	case slices.ContainsFunc(s.words, isFileName):
		return errors.New("expected -f directly before the name of a Compose file")
	case givenComposeFlag(c) != "":
		return fmt.Errorf("--%s is only for Compose files: add -f FILE", givenComposeFlag(c))
	}
	for _, word := range s.words {
		group := ""
		if err := groupOrInstance(&group).read(c, []string{word}); err != nil {
			return err
		}
		if group != "" {
			s.add(group)
		} else if len(s.words) > 1 {
			return fmt.Errorf("%s is an instance: name one instance, or only groups", word)
		}
	}
	return nil
}

func (s *logSources) add(group string) {
	if !slices.Contains(s.groups, group) {
		s.groups = append(s.groups, group)
	}
}

// readProject adds the groups of the services that the arguments name, or else of all.
func (s *logSources) readProject(ctx context.Context, c *call) error {
	if !s.isProject() {
		return nil
	}
	in, err := driver.ReadFiles(c.App, s.files)
	if err != nil {
		return err
	}
	for n, f := range in.Files { // who reads logs need not have the passwords
		in.Files[n].Content = driver.WithoutRequirements(f.Content)
	}
	model, err := in.Outline(ctx, c.App, &s.compose)
	if err != nil {
		return err
	}
	if len(model.Services) == 0 {
		return app.Usagef("project %s has no active service: add one, or --profile", model.Name)
	}
	var names []string
	groups := map[string]string{}
	s.tasks = map[string]bool{}
	for _, service := range model.Services {
		names = append(names, service.Name)
		groups[service.ID] = resource.NamespaceName(model.Namespace) + "/groups/" + service.ID
		groups[service.Name] = groups[service.ID]
		s.tasks[groups[service.ID]] = service.Once
	}
	if len(s.words) == 0 {
		s.words = names
	}
	for _, word := range s.words {
		if groups[word] == "" {
			return app.Usagef("%s is no active service of project %s, which has %s", word, model.Name, strings.Join(names, ", "))
		}
		s.add(groups[word])
	}
	return nil
}

// label returns what each line of an instance begins with.
func (s *logSources) label(instance string) string {
	if s.isProject() || len(s.groups) > 1 {
		return resource.ShortName(instance)
	}
	_, id := resource.SplitName(instance)
	return id
}
