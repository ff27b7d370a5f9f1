package command

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const ruleKindsHelp = `The flags determine the kind of rule:
  --target        target_tracking: keeps a metric of each instance below the target
  --latency       latency: keeps requests within a time, and learns how many an instance carries
  --per-instance  load: keeps one instance for each share of a total, such as the length of a queue
  --cron          window: keeps at least --capacity for --duration from each start
  --adjustment    simple: makes one change when it is executed
  --step          step: makes the change of the step that an alarm's metric is in
The first four are continuous: they need no task, and take --spare, --max-scale-in, --when-blind and --mode.`

var ruleExamples = []string{
	"rule create web/cpu --source provider --metric cpu_utilization --target 80",
	"rule create shop/fast --latency 300ms",
	"rule create worker/queue --metric jobs --per-instance 20",
	"rule create web/office --cron '0 8 * * 1-5' --duration 10h --capacity 6",
	"rule create web/surge --step 0:10=1 --step 10:=3",
}

// ruleKinds returns the kinds of rule that have the flags which are given or cleared.
func (c *call) ruleKinds(cleared []string) ([]string, error) {
	return resource.RuleKinds(slices.DeleteFunc(slices.Clone(c.values), func(v *resource.Value) bool {
		return !v.Given() && !slices.ContainsFunc(cleared, func(flag string) bool { return strings.TrimPrefix(flag, "--") == v.Field.Flag })
	}))
}

// checkNewRule gives a new rule the kind that its flags have. Without such flags, the server says what is missing.
func checkNewRule(c *call) error {
	kinds, err := c.ruleKinds(nil)
	switch {
	case err != nil || len(kinds) == 0:
		return err
	case len(kinds) > 1 && kinds[0] != "simple":
		return errors.New("add --target for a metric of each instance, or --per-instance for a total")
	}
	if err := resource.SetRuleKind(c.request.(*pb.Rule), kinds[0], c.values); err != nil {
		return err
	}
	return c.storePresets()
}

// chooseRuleKind points the update at the kind that its flags have. If several kinds have them, it reads the rule, which
// then keeps its kind.
func (u *update) chooseRuleKind(ctx context.Context, c *call) error {
	kinds, err := c.ruleKinds(u.cleared)
	if err != nil {
		return app.Usage(err)
	}
	if len(kinds) == 0 {
		return nil
	}
	kind := kinds[0]
	if len(kinds) > 1 {
		current, err := readAll(ctx, c, resource.Rules, []string{u.name})
		if err != nil {
			return err
		}
		if kind = resource.RuleKind(current[0].(*pb.Rule)); !slices.Contains(kinds, kind) {
			return app.Usagef("%s is a %s rule, and these flags are for %s rules", resource.ShortName(u.name), kind, strings.Join(kinds, " or "))
		}
	}
	if err := resource.SetRuleKind(c.request.(*pb.Rule), kind, c.values); err != nil {
		return app.Usage(err)
	}
	u.merged = nil
	return u.check(c) // the paths have changed
}
