package command

import (
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// minHiddenValue keeps values such as 1 and true from hiding every command that has them.
const minHiddenValue = 6

// masked returns a resource as it may be printed. A variable in a command cannot become a secret, so the configuration
// has its value. Nothing tells where an earlier version has it, so a command that differs is hidden whole.
func masked(service *translate.Service, m proto.Message) proto.Message {
	c, ok := m.(*pb.Configuration)
	if !ok {
		return m
	}
	wanted := service.Configuration
	safe := service.Masked().Configuration
	mask := func(have, want, shown []string) []string {
		switch {
		case slices.Equal(have, want):
			return shown
		case len(have) > 0 && mayHaveSecret(service, have):
			return []string{"(not shown)"}
		}
		return have
	}
	c = proto.CloneOf(c)
	c.Command = mask(c.Command, wanted.Command, safe.Command)
	c.Args = mask(c.Args, wanted.Args, safe.Args)
	if test := healthTest(c); test != nil {
		words := mask(wordsOf(test), wordsOf(healthTest(wanted)), wordsOf(healthTest(safe)))
		test.Values = nil
		for _, word := range words {
			test.Values = append(test.Values, structpb.NewStringValue(word))
		}
	}
	return c
}

// mayHaveSecret also finds a password that the file has moved from the command to the environment.
func mayHaveSecret(service *translate.Service, words []string) bool {
	return len(service.Credentials) > 0 || slices.ContainsFunc(service.Secrets, func(s translate.Secret) bool {
		return len(s.Value) >= minHiddenValue && strings.Contains(strings.Join(words, " "), string(s.Value))
	})
}

func healthTest(c *pb.Configuration) *structpb.ListValue {
	return c.GetProviderConfig().GetFields()["healthCommand"].GetStructValue().GetFields()["test"].GetListValue()
}

func wordsOf(list *structpb.ListValue) (words []string) {
	for _, v := range list.GetValues() {
		words = append(words, v.GetStringValue())
	}
	return words
}

// withoutValues hides the project's secrets where an error, which may be nil, quotes the output of a job. Other lines
// stay, since a value may also be the name of a service, and so a part of a command.
func (p *project) withoutValues(err error) error {
	const quote = "  | "
	if err == nil || !strings.Contains(err.Error(), quote) {
		return err
	}
	var mask providers.Mask
	for _, service := range p.model.Services {
		for _, s := range service.Secrets {
			if len(s.Value) >= minHiddenValue {
				mask.Add(string(s.Value))
			}
		}
		for _, value := range service.Credentials {
			mask.Add(string(value))
		}
	}
	lines := strings.Split(err.Error(), "\n")
	for n, line := range lines {
		if output, isQuoted := strings.CutPrefix(line, quote); isQuoted {
			lines[n] = quote + mask.Apply(output)
		}
	}
	return app.Exit{Code: app.ExitCode(err), Err: errors.New(strings.Join(lines, "\n"))}
}

// maskedSteps returns copies of the steps for a diff.
func (p *project) maskedSteps(steps []*step) (copies []*step) {
	for _, s := range steps {
		service := p.service(serviceOf(s))
		shown := *s
		shown.current = masked(service, s.current)
		if s.document != nil {
			shown.document = new(*s.document)
			shown.document.Spec = masked(service, s.document.Spec)
		}
		copies = append(copies, &shown)
	}
	return copies
}
