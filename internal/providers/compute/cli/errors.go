package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers"
)

// errorRule is a row of the file's table of errors. A failure must fit each condition that is set.
type errorRule struct {
	class   providers.Class
	exit    int
	message *regexp.Regexp
}

// ruleClasses lacks NotFound, which only the command get can tell.
var ruleClasses = []providers.Class{
	providers.OutOfCapacity, providers.QuotaExceeded, providers.Throttled, providers.InvalidConfiguration,
	providers.Unauthorized, providers.Conflict, providers.Unavailable, providers.Failed,
}

func (r *fileReader) errorRules(node *yaml.Node) (rules []errorRule) {
	if node == nil {
		return nil
	}
	if node.Kind != yaml.SequenceNode {
		r.Errorf(node, "errors", "must be a list of mappings with the keys class, exit, message")
		return nil
	}
	for n, row := range node.Content {
		rules = append(rules, r.errorRule(row, fmt.Sprintf("errors[%d]", n)))
	}
	return rules
}

func (r *fileReader) errorRule(node *yaml.Node, place string) errorRule {
	values := r.keys(node, place, []string{"class", "exit", "message"})
	rule := errorRule{
		class:   providers.Class(r.text(values["class"], place+".class")),
		message: r.pattern(values["message"], place+".message"),
	}
	if !slices.Contains(ruleClasses, rule.class) {
		r.Errorf(node, place+".class", "%q must be one of %s", rule.class, ruleClasses)
	}
	if values["exit"] == nil {
		r.require(node, place, values, "message")
		return rule
	}
	var err error
	rule.exit, err = strconv.Atoi(values["exit"].Value)
	if err != nil || rule.exit < 1 || rule.exit > 255 {
		r.Errorf(values["exit"], place+".exit", "must be an exit code from 1 to 255")
	}
	return rule
}

// classOf returns the class of the first rule that fits, or else the fallback.
func (f *file) classOf(exit int, message string, fallback providers.Class) providers.Class {
	for _, rule := range f.errors {
		fitsExit := rule.exit == 0 || rule.exit == exit
		fitsMessage := rule.message == nil || rule.message.MatchString(message)
		if fitsExit && fitsMessage {
			return rule.class
		}
	}
	return fallback
}
