package explain

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// constantsOf are the values of a type's constants in the vocabulary.
func constantsOf(t *testing.T, typ string) []string {
	t.Helper()
	f, err := parser.ParseFile(token.NewFileSet(), "../autoscaling/group.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var values []string
	ast.Inspect(f, func(n ast.Node) bool {
		v, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		if name, ok := v.Type.(*ast.Ident); ok && name.Name == typ && len(v.Values) == 1 {
			s, err := strconv.Unquote(v.Values[0].(*ast.BasicLit).Value)
			if err != nil {
				t.Fatal(err)
			}
			values = append(values, s)
		}
		return true
	})
	if len(values) == 0 {
		t.Fatalf("there are no constants of type %s", typ)
	}
	return values
}

func TestNoConditionIsWithoutWords(t *testing.T) {
	var all strings.Builder
	for _, c := range constantsOf(t, "ConditionType") {
		st := newState(t)
		g := webGroup()
		g.Conditions = []autoscaling.Condition{{Type: autoscaling.ConditionType(c), Reason: "R", Message: "what is wrong", Time: start}}
		st.do(t, func(tx *fsm.Tx) {
			tx.PutGroup(g)
			tx.PutInstance(anInstance(autoscaling.InService, autoscaling.StepNone))
		})
		w := wordsOfCondition(st.reader(), g, g.Conditions[0])
		if w.severity == 0 || w.next == "" {
			t.Errorf("%s: %+v", c, w)
		}
		if w.severity == Error && w.command == "" {
			t.Errorf("%s does not end by itself, and its text names no command that ends it", c)
		}
		e := Group(st.reader(), g, start)
		sound(t, e)
		if !has(e, Problem) || !has(e, Next) {
			t.Errorf("%s: %s", c, text(e))
		}
		found := Findings(st.reader(), "default", start)
		elsewhere := []autoscaling.ConditionType{autoscaling.ConditionInstanceOverdue, autoscaling.ConditionRestored}
		if single := !slices.Contains(elsewhere, autoscaling.ConditionType(c)); (len(found) == 1) != single {
			t.Errorf("%s: %s", c, findingsText(found))
		}
		all.WriteString(findingsText(found))
	}
	golden(t, "conditions.txt", all.String())
}

// The same condition has different texts for different reasons.
func TestWordsFollowTheReason(t *testing.T) {
	st, g := newState(t), webGroup()
	protected := anInstance(autoscaling.InService, autoscaling.StepNone)
	protected.Protected = true
	st.do(t, func(tx *fsm.Tx) {
		tx.PutGroup(g)
		tx.PutInstance(protected)
	})
	for _, c := range []struct {
		condition autoscaling.ConditionType
		reason    string
		severity  Severity
		command   string
	}{
		{autoscaling.ConditionBelowDesired, "LAUNCH_SUSPENDED_BY_REQUEST", Error, "group resume-processes GROUP LAUNCH"},
		{autoscaling.ConditionBelowDesired, "PROVIDER_UNREACHABLE", Warning, ""},
		{autoscaling.ConditionBelowDesired, "TOO_HEAVY", Error, "group describe GROUP"},
		{autoscaling.ConditionBelowDesired, "CRASH_LOOP", Warning, "instance logs GROUP --tail 20"},
		{autoscaling.ConditionBelowDesired, "UNHEALTHY_LOOP", Warning, "instance logs GROUP --tail 20"},
		{autoscaling.ConditionBelowDesired, "BACK_OFF", Warning, "activity list GROUP"},
		{autoscaling.ConditionAboveDesired, "TERMINATE_SUSPENDED", Error, "group resume-processes GROUP TERMINATE"},
	} {
		w := wordsOfCondition(st.reader(), g, autoscaling.Condition{Type: c.condition, Reason: c.reason})
		if w.severity != c.severity || w.command != c.command || w.next == "" {
			t.Errorf("%s, %s: %+v", c.condition, c.reason, w)
		}
	}
	f := &finder{Reader: st.reader()}
	found := f.condition(g, autoscaling.Condition{Type: autoscaling.ConditionAboveDesired, Reason: "PROTECTED"})
	if found.Severity != Warning || found.Command != "asctl instance unprotect web/i-00000000000000001" {
		t.Errorf("a protected surplus: %+v", found)
	}
}

func TestNoProcessIsWithoutItsEffect(t *testing.T) {
	for _, p := range constantsOf(t, "Process") {
		if suspendedEffects[autoscaling.Process(p)] == "" {
			t.Errorf("what does not happen while %s is suspended is not said", p)
		}
	}
}
