package internal_test

import (
	"go/ast"
	"maps"
	"slices"
	"strings"
	"testing"
)

// callbacks are the exported types and fields of core through which code of the leader can run within a decision. A new
// decision gets plain data, and returns its questions, as package judge does.
var callbacks = map[string][]string{
	"they only read the leader's memory or its configuration": {
		"assess.Platform", "assess.MetricSource.CheckQuery",
		"control.Floor", "control.Operations.CheckKey", "control.Operations.Compare", "control.Operations.HasPrivatePorts",
		"control.Operations.NeedsReadiness", "control.Operations.Revives", "control.Operations.TakesHosts", "control.Operations.WindsDown",
		"control.Operations.CheckJQ", "control.Operations.CheckRedisQuery", "redact.Opener",
		"plan.AlarmInputs.CountsTraffic", "plan.AlarmInputs.SourceFailure", "plan.AlarmInputs.UsageAnswers", "plan.Samples",
		"plan.Outside.Load", "plan.Outside.NeedsReadiness", "plan.Outside.ParkModes", "plan.RuleInputs.LastTask",
		"upkeep.Forecast", "upkeep.Parking.Modes", "upkeep.Parking.NeedsReadiness", "upkeep.Workers.Progress",
	},
	"reading them makes the leader ask or count anew": {"disruption.Answers", "plan.RuleInputs.TakeResponses", "upkeep.Images"},
	"they call a host, outside of a pass":             {"inspect.Engines.ImageVolumes", "inspect.Engines.Machines", "inspect.Engines.Volumes"},
	"core makes them itself":                          {"moves.Report", "plan.Decision.Apply", "plan.Fact", "plan.PoolStatus.Drains", "upkeep.Adaptation"},
}

func TestCoreCallsBackOnlyWhereItIsListed(t *testing.T) {
	var found []string
	for _, f := range sources(t) {
		if within(f.pkg, "internal/core") && !within(f.pkg, "internal/core/control/controltest") {
			found = append(found, callbacksOf(f.file)...)
		}
	}
	listed := slices.Concat(slices.Collect(maps.Values(callbacks))...)
	for _, name := range found {
		if !slices.Contains(listed, name) {
			t.Errorf("%s lets core call back; gather the data before the decision, and return what is to be asked", name)
		}
	}
	for _, name := range listed {
		if !slices.Contains(found, name) {
			t.Errorf("%s is gone; remove it from the list", name)
		}
	}
}

// The types of other packages could bring a callback in, too.
func TestTheJudgeUsesNoCallback(t *testing.T) {
	listed := slices.Concat(slices.Collect(maps.Values(callbacks))...)
	for _, f := range sources(t) {
		if f.pkg != "internal/core/judge" {
			continue
		}
		ast.Inspect(f.file, func(n ast.Node) bool {
			selector, isSelector := n.(*ast.SelectorExpr)
			if !isSelector {
				return true
			}
			pkg, isName := selector.X.(*ast.Ident)
			isUsed := func(name string) bool { return strings.HasPrefix(name+".", pkg.Name+"."+selector.Sel.Name+".") }
			if isName && slices.ContainsFunc(listed, isUsed) {
				t.Errorf("%s: the judge uses %s.%s, which calls back", f.fset.Position(n.Pos()), pkg.Name, selector.Sel.Name)
			}
			return true
		})
	}
}

// callbacksOf returns the file's exported function types and interfaces, and the exported fields that have such a type.
func callbacksOf(file *ast.File) (names []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		spec, isType := n.(*ast.TypeSpec)
		if !isType || !spec.Name.IsExported() {
			return true
		}
		name := file.Name.Name + "." + spec.Name.Name
		if isCallable(spec.Type) {
			names = append(names, name)
		}
		if fields, isStruct := spec.Type.(*ast.StructType); isStruct {
			for _, field := range fields.Fields.List {
				for _, id := range field.Names {
					if id.IsExported() && isCallable(field.Type) {
						names = append(names, name+"."+id.Name)
					}
				}
			}
		}
		return true
	})
	return names
}

func isCallable(t ast.Expr) bool {
	switch t.(type) {
	case *ast.FuncType, *ast.InterfaceType:
		return true
	}
	return false
}
